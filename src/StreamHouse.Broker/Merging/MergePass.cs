using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Merging;

/// <summary>One pass over some partitions. It merges their slices of the level below <paramref name="level"/>, one object after the other.</summary>
/// <param name="expectedRows">See <see cref="SmallSlices"/>.</param>
internal sealed class MergePass(MergeLevel level, MergeOptions options, MergeServices services, int expectedRows = 0)
{
    // Plans stay open, so that the next partitions can join them. These limits bound their memory and the age of their rows.
    private const int PlannedRowsMax = 100_000;
    private const long PlannedFullObjectsMax = 4;

    private readonly MergeWriter _writer = new(services);
    private readonly SmallSlices _small = new(level, expectedRows, options, services.Ports);
    private readonly Queue<MergePlan> _plans = [];
    private bool _hasCommitted;

    /// <summary>Whether the pass made progress, but a partition had more slices than one pass takes.</summary>
    public bool HasMore => _small.HasFullPage && _hasCommitted;

    private bool HasPlannedTooMuch =>
        _plans.Sum(p => p.Rows) > PlannedRowsMax || _plans.Sum(p => (long)p.Bytes) > PlannedFullObjectsMax * options.ObjectBytesMax;

    /// <summary>Merges the partitions that have at least <paramref name="slicesMin"/> slices to merge.</summary>
    public async Task RunAsync(IEnumerable<MergedPartition> partitions, int slicesMin, CancellationToken ct)
    {
        await foreach ((MergedPartition partition, List<SegmentRow> rows) in _small.ListAsync(partitions, ct))
        {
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

    private void Plan(MergedPartition partition, IEnumerable<SegmentRow> rows)
    {
        foreach (SliceRun run in SliceRun.Cut(partition, rows, options.OwnObjectBytes))
        {
            run.IsLarge = run.Bytes >= _small.LargeBytesOf(partition);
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

        // What comes from the tails must keep up with the uploads, which limit its rate.
        long pacedBytes = plan.Bytes - plan.Runs.Sum(run => run.BytesFromTail);
        TimeSpan pause = TimeSpan.FromSeconds((double)pacedBytes / options.BytesPerSecondMax) - clock.GetElapsedTime(began);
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
        else if (!run.IsLarge)
        {
            partition.MergedOnce++;
        }
    }
}
