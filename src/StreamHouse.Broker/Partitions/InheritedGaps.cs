using StreamHouse.Broker.Producers;

namespace StreamHouse.Broker.Partitions;

/// <summary>Finds the gaps in sequences that a former leader may have left. Not safe for concurrent use: the partition's lock guards it.</summary>
/// <remarks>
/// <see cref="RefusedSequences"/> knows only the refusals of this process. librdkafka can send its next batch to a new leader before it has queued
/// the one that the old leader refused. After any retriable refusal it sends both in order. So one refusal for each producer is enough.
/// </remarks>
internal sealed class InheritedGaps(int producersMax)
{
    private HashSet<long>? _refused;

    /// <summary>Whether the batch is the first of its producer that does not continue what the partition has.</summary>
    public bool MustRefuse(in ProducerStamp stamp, SequenceCheck check)
    {
        if (stamp.FirstSequence <= 0 || check is not (SequenceCheck.Unknown or SequenceCheck.OutOfOrder)
            || _refused?.Contains(stamp.ProducerId) == true)
        {
            return false;
        }
        if (_refused is null || _refused.Count >= producersMax)
        {
            _refused = [];
        }
        return _refused.Add(stamp.ProducerId);
    }
}
