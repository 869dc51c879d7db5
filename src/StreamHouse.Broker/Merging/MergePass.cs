using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Merging;

/// <summary>One pass over some partitions. It merges their slices of the level below <paramref name="level"/>, one object after the other.</summary>
internal sealed class MergePass(MergeLevel level, MergeOptions options, MergeServices services)
{
    private const int PageRows = 1000;

    // Plans stay open, so that the next partitions can join them. These limits bound their memory and the age of their rows.
    private const int PlannedRowsMax = 100_000;
    private const long PlannedFullObjectsMax = 4;

    private readonly MergeWriter _writer = new(services);
    private readonly Queue<MergePlan> _plans = [];
    private bool _hasFullPage;
    private bool _hasCommitted;

    /// <summary>Whether the pass made progress, but a partition had more slices than one pass takes.</summary>
    public bool HasMore => _hasFullPage && _hasCommitted;

    private bool HasPlannedTooMuch =>
        _plans.Sum(p => p.Rows) > PlannedRowsMax || _plans.Sum(p => (long)p.Bytes) > PlannedFullObjectsMax * options.ObjectBytesMax;

    /// <summary>Merges the partitions that have at least <paramref name="slicesMin"/> slices to merge.</summary>
    public async Task RunAsync(IEnumerable<MergedPartition> partitions, int slicesMin, CancellationToken ct)
    {
        foreach (MergedPartition partition in partitions.Where(p => p.Writer.IsOpen))
        {
            List<SegmentRow> rows = await ListAsync(partition, ct);
            if (rows.Count < slicesMin)
            {
                continue;
            }
            Plan(partition, rows);
            while (HasPlannedTooMuch)
            {
                await MergeAsync(_plans.Dequeue(), ct);
            }
        }
        while (_plans.TryDequeue(out MergePlan? plan))
        {
            await MergeAsync(plan, ct);
        }
    }

    // Slices with producer state stay as they are, because the lease row and the leader's next slices refer to them by their base offsets.
    private async Task<List<SegmentRow>> ListAsync(MergedPartition partition, CancellationToken ct)
    {
        long end = partition.Writer.Describe().TieredEndOffset;
        IReadOnlyList<SmallSlice> page = await services.Ports.Metadata.ListSmallSlicesAsync(
            partition.Writer.Partition, partition.Cursor, LargeSliceBytesOf(partition), PageRows, ct);
        SmallSlice[] free = [.. page.Where(s => !s.HasProducerState)];
        partition.Cursor = page.Count > 0 ? page[0].Row.BaseOffset : end;
        partition.MergedOnce = free.Count(s => s.Level == MergeLevel.First);
        if (level == MergeLevel.First)
        {
            partition.ListedEnd = end;
            partition.MayBeBehind = page.Count == PageRows && free.Length > 0;
            _hasFullPage |= partition.MayBeBehind;
        }
        return [.. free.Where(s => s.Level == level - 1).Select(s => s.Row)];
    }

    // The uploads of quorum topics are small, to save the replicas' memory. Busy partitions would otherwise write every record once more.
    private int LargeSliceBytesOf(MergedPartition partition) => options.LargeSliceBytes / (partition.Writer.Durability.IsReplicated ? 8 : 1);

    private void Plan(MergedPartition partition, IEnumerable<SegmentRow> rows)
    {
        foreach (SliceRun run in SliceRun.Cut(partition, rows, options.OwnObjectBytes))
        {
            if (_plans.FirstOrDefault(p => p.Fits(run)) is not { } plan)
            {
                plan = new MergePlan(level, options);
                _plans.Enqueue(plan);
            }
            plan.Add(run);
        }
    }

    private async Task MergeAsync(MergePlan plan, CancellationToken ct)
    {
        TimeProvider clock = services.Ports.Clock;
        long began = clock.GetTimestamp();
        bool isCommitted = await _writer.MergeAsync(plan, ct);
        _hasCommitted |= isCommitted;
        foreach (SliceRun run in plan.Runs)
        {
            NoteResult(run, isCommitted);
        }
        TimeSpan pause = TimeSpan.FromSeconds((double)plan.Bytes / options.BytesPerSecondMax) - clock.GetElapsedTime(began);
        if (pause > TimeSpan.Zero)
        {
            await Task.Delay(pause, clock, ct);
        }
    }

    private void NoteResult(SliceRun run, bool isCommitted)
    {
        MergedPartition partition = run.Partition;
        if (!run.IsReadable)
        {
            // This pass merges the rest of the run. Later passes begin after a damaged slice, but try a refused one again.
            Plan(partition, run.ReadableRows);
            partition.Cursor = Math.Max(partition.Cursor, run.DamagedUntil);
            partition.MayBeBehind = true;
        }
        else if (!isCommitted)
        {
            partition.MayBeBehind = true;
        }
        else if (level == MergeLevel.Last)
        {
            partition.MergedOnce -= run.Rows.Count;
        }
        else if (run.Bytes < LargeSliceBytesOf(partition))
        {
            partition.MergedOnce++;
        }
    }
}
