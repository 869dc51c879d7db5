using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Monitoring;

/// <summary>The lag of a group in a partition at one moment.</summary>
internal readonly record struct MeasuredLag(string Group, TopicPartition Partition, long Lag)
{
    /// <summary>The position that was measured.</summary>
    public GroupPosition Position { get; init; }
}

/// <summary>
/// The last samples of the lag of all groups, by topic and by partition. If there are too many series of a kind, it keeps those with the highest
/// peaks. One caller adds samples, and any number may read. See ADR 0027.
/// </summary>
/// <param name="seriesMax">The most series of each of the two kinds.</param>
internal sealed class LagHistory(int seriesMax)
{
    /// <summary>The samples in a series: an hour at the default interval.</summary>
    public const int SamplesMax = 240;

    private const int WholeTopic = -1;

    private readonly Lock _lock = new();
    private readonly long[] _timesMs = new long[SamplesMax];
    private Dictionary<Key, long[]> _partitions = [];
    private Dictionary<Key, long[]> _topics = [];
    private long _added;

    /// <summary>Adds the lags of further whole groups to a sample. It keeps only the series that the history would.</summary>
    public Sample Extend(Sample sample, IReadOnlyList<MeasuredLag> measured)
    {
        IEnumerable<KeyValuePair<Key, long>> partitions = measured.Select(m => KeyValuePair.Create(new Key(m.Group, m.Partition), m.Lag));
        IEnumerable<KeyValuePair<Key, long>> topics =
            measured.AggregateBy(m => new Key(m.Group, new(m.Partition.Topic, WholeTopic)), 0L, (sum, m) => sum + m.Lag);
        return new Sample(Choose(sample.Partitions.Concat(partitions), _partitions), Choose(sample.Topics.Concat(topics), _topics));
    }

    /// <summary>Adds a sample. The series of groups and partitions that it lacks end.</summary>
    public void Add(DateTimeOffset time, Sample sample)
    {
        lock (_lock)
        {
            int slot = (int)(_added++ % SamplesMax);
            _timesMs[slot] = time.ToUnixTimeMilliseconds();
            _partitions = Continue(_partitions, sample.Partitions, slot);
            _topics = Continue(_topics, sample.Topics, slot);
        }
    }

    /// <summary>See <see cref="Contracts.IServerInfo.ReadLagHistory"/>. The samples begin with the first one that has the group.</summary>
    public LagSamples Read(string group, IReadOnlyList<TopicPartition> partitions, Predicate<TopicId> counts)
    {
        lock (_lock)
        {
            List<long[]> topics = [.. _topics.Where(t => t.Key.Group == group && counts(t.Key.Partition.Topic)).Select(t => t.Value)];
            int count = (int)Math.Min(_added, SamplesMax);
            int[] slots =
            [
                .. Enumerable.Range(0, count).Select(i => (int)((_added - count + i) % SamplesMax))
                    .SkipWhile(slot => topics.TrueForAll(t => t[slot] == LagSamples.Unknown)),
            ];
            return new LagSamples(
                Array.ConvertAll(slots, slot => _timesMs[slot]),
                Array.ConvertAll(slots, slot => topics.Sum(t => Math.Max(0, t[slot]))),
                [
                    .. partitions.Select(p => _partitions.GetValueOrDefault(new Key(group, p)))
                        .Select(series => Array.ConvertAll(slots, slot => series?[slot] ?? LagSamples.Unknown)),
                ]);
        }
    }

    private static Dictionary<Key, long[]> Continue(Dictionary<Key, long[]> before, List<KeyValuePair<Key, long>> sample, int slot)
    {
        Dictionary<Key, long[]> after = new(sample.Count);
        foreach ((Key key, long lag) in sample)
        {
            if (!before.TryGetValue(key, out long[]? series))
            {
                series = new long[SamplesMax];
                Array.Fill(series, LagSamples.Unknown);
            }
            series[slot] = lag;
            after[key] = series;
        }
        return after;
    }

    // Among equal peaks a series that exists wins, so that series are not replaced in every sample.
    private List<KeyValuePair<Key, long>> Choose(IEnumerable<KeyValuePair<Key, long>> sample, Dictionary<Key, long[]> kept)
    {
        List<KeyValuePair<Key, long>> all = [.. sample];
        return all.Count <= seriesMax ? all :
        [
            .. all.OrderByDescending(s => kept.TryGetValue(s.Key, out long[]? series) ? (Math.Max(s.Value, series.Max()), 1) : (s.Value, 0))
                .Take(seriesMax),
        ];
    }

    internal readonly record struct Key(string Group, TopicPartition Partition);

    /// <summary>The lags of one moment, by partition and by topic.</summary>
    internal sealed record Sample(List<KeyValuePair<Key, long>> Partitions, List<KeyValuePair<Key, long>> Topics)
    {
        public static Sample Empty => new([], []);
    }
}
