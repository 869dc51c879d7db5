using StreamHouse.Contracts.Topics;

namespace StreamHouse.FrontEnds.Kafka.Clients;

/// <summary>Finds the partitions that one connection keeps asking for, although another server leads them. Thread-safe.</summary>
/// <remarks>
/// If librdkafka hears the leaders A, B and A within a moment, it stays at B for good. It believes that it is at A, so metadata that names A changes
/// nothing. Only metadata with another leader or with none frees it.
/// </remarks>
internal sealed class StrayPartitions(TimeProvider clock)
{
    private const int PartitionsMax = 1024;

    /// <summary>A sound client has found the leader long before this.</summary>
    private static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(3);

    /// <summary>A refusal after this time begins a new series.</summary>
    private static readonly TimeSpan GapMax = TimeSpan.FromSeconds(15);

    private readonly Dictionary<TopicPartition, (long First, long Last)> _refused = [];

    /// <summary>Notes a refusal because this server is not the leader.</summary>
    public void NoteRefusal(TopicPartition partition)
    {
        lock (_refused)
        {
            long now = clock.GetTimestamp();
            bool isKnown = _refused.TryGetValue(partition, out (long First, long Last) known);
            if (isKnown || _refused.Count < PartitionsMax)
            {
                _refused[partition] = (isKnown && clock.GetElapsedTime(known.Last, now) < GapMax ? known.First : now, now);
            }
        }
    }

    /// <summary>Returns the partitions at which the client is stuck, and forgets them. The next metadata must show them without a leader.</summary>
    public List<TopicPartition> TakeStuck(Func<TopicId, bool> isAsked)
    {
        List<TopicPartition> stuck = [];
        lock (_refused)
        {
            foreach ((TopicPartition partition, (long first, long last)) in _refused)
            {
                if (clock.GetElapsedTime(last) >= GapMax)
                {
                    _refused.Remove(partition);
                }
                else if (clock.GetElapsedTime(first, last) >= StuckAfter && isAsked(partition.Topic))
                {
                    _refused.Remove(partition);
                    stuck.Add(partition);
                }
            }
        }
        return stuck;
    }
}
