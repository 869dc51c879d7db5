using StreamHouse.Contracts.Elasticity;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.FrontEnds.Kafka.Clients;

/// <summary>
/// The partitions in which a connection has asked for an offset. Some clients ask for both ends, so only the next fetch shows where they begin to
/// read. Thread-safe.
/// </summary>
internal sealed class AskedOffsets
{
    private const int PartitionsMax = 4096;

    private readonly Lock _lock = new();
    private volatile HashSet<TopicPartition>? _asked;

    public void Add(TopicPartition partition)
    {
        lock (_lock)
        {
            HashSet<TopicPartition> asked = _asked ??= [];
            if (asked.Count < PartitionsMax)
            {
                asked.Add(partition);
            }
        }
    }

    /// <summary>Reports the offsets of a fetch that follow a question. See <see cref="ISplitClients.NoteStart"/>.</summary>
    public void NoteFetch(List<FetchPartition> fetched, string? clientId, ISplitClients? splits)
    {
        if (_asked is null)
        {
            return;
        }
        lock (_lock)
        {
            foreach (FetchPartition wanted in fetched)
            {
                if (_asked?.Remove(wanted.Partition) == true)
                {
                    splits?.NoteStart(wanted.Partition, clientId ?? "", wanted.Offset);
                }
            }
            if (_asked is { Count: 0 })
            {
                _asked = null;
            }
        }
    }
}
