using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Diagnostics;

/// <summary>Counts the requests and the traffic that each topic causes in this process. Thread-safe.</summary>
internal sealed class UsageLedger
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TopicId, TopicUsage> _totals = [];
    private Dictionary<TopicId, TopicUsage> _unreported = [];

    /// <summary>Counts the PUTs that stored one object. Its topics share them in proportion to their bytes.</summary>
    public void CountPut(IEnumerable<(TopicId Topic, long Bytes)> slices, int requests = 1)
    {
        (TopicId Topic, long Bytes)[] parts = [.. slices];
        double all = Math.Max(1, parts.Sum(static p => p.Bytes));
        foreach ((TopicId topic, long bytes) in parts)
        {
            Add(topic, new TopicUsage(requests * bytes / all, 0, 0));
        }
    }

    /// <summary>Counts one GET.</summary>
    public void CountGet(TopicId topic) => Add(topic, new TopicUsage(0, 1, 0));

    /// <summary>Counts bytes that crossed zones.</summary>
    public void CountCrossZone(TopicId topic, long bytes) => Add(topic, new TopicUsage(0, 0, bytes));

    /// <summary>Returns the counts since the start of the process.</summary>
    public KeyValuePair<TopicId, TopicUsage>[] ReadTotals()
    {
        lock (_lock)
        {
            return [.. _totals];
        }
    }

    /// <summary>Returns the counts since the last call, and forgets the totals of topics that no longer exist.</summary>
    public Dictionary<TopicId, TopicUsage> TakeUnreported(Func<TopicId, bool> exists)
    {
        lock (_lock)
        {
            foreach (TopicId gone in _totals.Keys.Where(t => !exists(t)).ToList())
            {
                _totals.Remove(gone);
            }
            Dictionary<TopicId, TopicUsage> taken = _unreported;
            _unreported = [];
            return taken;
        }
    }

    private void Add(TopicId topic, TopicUsage usage)
    {
        lock (_lock)
        {
            _totals[topic] = _totals.GetValueOrDefault(topic).Add(usage);
            _unreported[topic] = _unreported.GetValueOrDefault(topic).Add(usage);
        }
    }
}
