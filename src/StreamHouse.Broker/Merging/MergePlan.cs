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
    private int _rows;

    public MergeLevel Level => level;

    public IReadOnlyList<SliceRun> Runs => _runs;

    /// <summary>Length of all runs together.</summary>
    public int Bytes { get; private set; }

    /// <summary>Adds a run if it fits. The first run always does. Runs must come partition by partition.</summary>
    public bool TryAdd(SliceRun run)
    {
        if (_runs.Count > 0 && !Fits(run))
        {
            return false;
        }
        _runs.Add(run);
        _rows += run.Rows.Count;
        Bytes += run.Bytes;
        return true;
    }

    // An object has at most one slice of a partition. It stays until all its slices have expired, so the last level mixes only equal retention times.
    private bool Fits(SliceRun run) =>
        run.Partition != _runs[^1].Partition
        && Bytes + run.Bytes <= options.ObjectBytesMax && _rows + run.Rows.Count <= RowsMax && _runs.Count < RunsMax
        && (level != MergeLevel.Last || run.Partition.AgeMax == _runs[0].Partition.AgeMax);
}
