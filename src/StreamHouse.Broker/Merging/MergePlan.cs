using StreamHouse.Broker.Metadata;

namespace StreamHouse.Broker.Merging;

/// <summary>The runs that go into one merged object.</summary>
/// <param name="level">The level of the new slices.</param>
/// <param name="options">The limits.</param>
internal sealed class MergePlan(MergeLevel level, MergeOptions options)
{
    // These limits keep the transaction short.
    private const int RowsMax = 25_000;
    private const int RunsMax = 1000;

    private readonly List<SliceRun> _runs = [];
    private readonly HashSet<MergedPartition> _partitions = [];

    public MergeLevel Level => level;

    public IReadOnlyList<SliceRun> Runs => _runs;

    /// <summary>Length of all runs together.</summary>
    public int Bytes { get; private set; }

    /// <summary>Number of manifest rows in all runs together.</summary>
    public int Rows { get; private set; }

    /// <summary>Adds the first run, or one that <see cref="Fits"/>.</summary>
    public void Add(SliceRun run)
    {
        _runs.Add(run);
        _partitions.Add(run.Partition);
        Rows += run.Rows.Count;
        Bytes += run.Bytes;
    }

    /// <summary>Whether a run can join the others. An object has at most one slice of a partition.</summary>
    public bool Fits(SliceRun run) =>
        !_partitions.Contains(run.Partition)
        && Math.Max(run.Bytes, _runs[0].Bytes) < options.OwnObjectBytes
        && Bytes + run.Bytes <= options.ObjectBytesMax && Rows + run.Rows.Count <= RowsMax && _runs.Count < RunsMax
        && LifetimeOf(run) == LifetimeOf(_runs[0]);

    // An object stays until its last slice is gone, so its slices should live equally long. Null means that the slice lives until its second merge.
    private long? LifetimeOf(SliceRun run) => level == MergeLevel.Last || run.IsLarge ? run.Partition.AgeMax : null;
}
