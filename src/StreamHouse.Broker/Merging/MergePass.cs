using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Merging;

/// <summary>One pass over some partitions. It merges their slices of the level below <paramref name="level"/>, one object after the other.</summary>
internal sealed class MergePass(MergeLevel level, MergeOptions options, MergeServices services)
{
    private const int PageRows = 1000;

    /// <summary>Objects that are planned at the same time. A partition with several runs needs several objects, which others can share.</summary>
    private const int PlansMax = 4;

    private readonly MergeWriter _writer = new(services);
    private readonly List<MergePlan> _plans = [];

    /// <summary>Whether a partition had more slices than one pass takes.</summary>
    public bool HasMore { get; private set; }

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
            foreach (SliceRun run in SliceRun.Cut(partition, rows, options.OwnObjectBytes))
            {
                await PlanAsync(run, ct);
            }
        }
        foreach (MergePlan plan in _plans)
        {
            await MergeAsync(plan, ct);
        }
    }

    // Slices with producer state stay as they are, because the lease row and the leader's next slices refer to them by their base offsets.
    private async Task<List<SegmentRow>> ListAsync(MergedPartition partition, CancellationToken ct)
    {
        long end = partition.Writer.Describe().TieredEndOffset;
        IReadOnlyList<SmallSlice> page = await services.Ports.Metadata.ListSmallSlicesAsync(
            partition.Writer.Partition, partition.Cursor, options.LargeSliceBytes, PageRows, ct);
        SmallSlice[] free = [.. page.Where(s => !s.HasProducerState || services.Break == EngineBreak.MergeProducerState)];
        partition.Cursor = page.Count > 0 ? page[0].Row.BaseOffset : end;
        partition.MergedOnce = free.Count(s => s.Level == MergeLevel.First);
        if (level == MergeLevel.First)
        {
            partition.ListedEnd = end;
            partition.MayBeBehind = page.Count == PageRows && free.Length > 0;
            HasMore |= partition.MayBeBehind;
        }
        return [.. free.Where(s => s.Level == level - 1).Select(s => s.Row)];
    }

    private async Task PlanAsync(SliceRun run, CancellationToken ct)
    {
        bool isLarge = run.Bytes >= options.OwnObjectBytes;
        if (!isLarge && _plans.Exists(p => p.TryAdd(run)))
        {
            return;
        }
        MergePlan plan = new(level, options);
        plan.TryAdd(run);
        if (isLarge)
        {
            await MergeAsync(plan, ct);
            return;
        }
        if (_plans.Count == PlansMax)
        {
            await MergeAsync(_plans[0], ct);
            _plans.RemoveAt(0);
        }
        _plans.Add(plan);
    }

    private async Task MergeAsync(MergePlan plan, CancellationToken ct)
    {
        TimeProvider clock = services.Ports.Clock;
        long began = clock.GetTimestamp();
        bool isCommitted = await _writer.MergeAsync(plan, ct);
        foreach (SliceRun run in plan.Runs)
        {
            if (isCommitted && run.DamagedUntil is null)
            {
                run.Partition.MergedOnce += level == MergeLevel.Last ? -run.Rows.Count : run.Bytes < options.LargeSliceBytes ? 1 : 0;
                continue;
            }

            // Continue behind damage. The slices before it stay small until the partition gets a new leader.
            run.Partition.Cursor = Math.Max(run.Partition.Cursor, run.DamagedUntil ?? 0);
            run.Partition.MayBeBehind = true;
        }
        TimeSpan pause = TimeSpan.FromSeconds((double)plan.Bytes / options.BytesPerSecondMax) - clock.GetElapsedTime(began);
        if (pause > TimeSpan.Zero)
        {
            await Task.Delay(pause, clock, ct);
        }
    }
}
