using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Merging;

/// <summary>
/// Decides when to merge the small slices of the object and quorum topics that this process leads.
/// Uploaded slices become slices of the first level, and these
/// become slices of the last level. So a record is written at most three times. An idle process sends no query. See docs/internals/decisions/0014.
/// </summary>
internal sealed class Merger(LedPartitions led, NewUploads uploads, MergeOptions options, MergeServices services) : IAsyncDisposable
{
    /// <summary>Copies of uploads are kept for this many intervals.</summary>
    private const int IntervalsKept = 5;

    private readonly CancellationTokenSource _stop = new();
    private Dictionary<PartitionWriter, MergedPartition> _partitions = [];
    private Task _loop = Task.CompletedTask;

    private IEnumerable<PartitionWriter> Mergeable =>
        led.Visible.Where(w => !w.Durability.UsesNodeLog && w.IsOpen && w.Describe().TieredEndOffset > 0);

    /// <summary>Starts to merge in the background.</summary>
    public void Start(BackgroundLoops loops) => _loop = loops.RunAsync(BackgroundLoop.Merging, RunAsync, _stop.Token);

    /// <summary>Runs the pending merges. One caller at a time.</summary>
    /// <returns>True if more merges are pending.</returns>
    public async Task<bool> RunOnceAsync(CancellationToken ct)
    {
        List<MergedPartition> partitions = ListPartitions();
        int newObjects = uploads.Take();
        bool hasNew = newObjects > 0;
        List<MergedPartition> due = partitions.FindAll(p => p.MayBeBehind || (hasNew && p.Writer.Describe().TieredEndOffset > p.ListedEnd));
        MergePass first = new(MergeLevel.First, options, services, newObjects);
        try
        {
            // After new uploads, even a single slice is merged. Otherwise it would keep its whole object from being deleted.
            await first.RunAsync(due, slicesMin: hasNew ? 1 : options.ObjectsMin, ct);
        }
        catch
        {
            due.ForEach(p => p.MayBeBehind = true);
            throw;
        }
        if (partitions.Exists(p => p.MergedOnce >= options.MergedSlicesMax))
        {
            await new MergePass(MergeLevel.Last, options, services, options.MergedSlicesMax).RunAsync(
                partitions.Where(p => p.MergedOnce > 0).OrderBy(p => p.AgeMax), slicesMin: 1, ct);
        }
        return first.HasMore;
    }

    /// <summary>Cancels the current merge and waits for its end.</summary>
    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        uploads.Due.Set();
        await _loop;
        _stop.Dispose();
        services.Recent.Drop(TimeSpan.Zero);
    }

    private async Task RunAsync(CancellationToken ct)
    {
        TimeProvider clock = services.Ports.Clock;
        long mergedAt = clock.GetTimestamp();
        bool hasMore = false;
        while (true)
        {
            // With a backlog, the pause is 100 ms by default.
            bool isDue = await uploads.Due.WaitAsync(options.Interval / (hasMore ? 600 : 10));
            ct.ThrowIfCancellationRequested();
            services.Recent.Drop(options.Interval * IntervalsKept);

            // A new leader merges soon. Otherwise a partition that moves every minute would never be merged.
            if (isDue || hasMore || clock.GetElapsedTime(mergedAt) >= options.Interval || !Mergeable.All(_partitions.ContainsKey))
            {
                mergedAt = clock.GetTimestamp();
                hasMore = await RunOnceAsync(ct);
            }
        }
    }

    // Uploads sort their slices in this order too. So a merge finds its slices next to each other in each uploaded object.
    private List<MergedPartition> ListPartitions()
    {
        _partitions = Mergeable.ToDictionary(w => w, w => _partitions.GetValueOrDefault(w) ?? new MergedPartition(w));
        return [.. _partitions.Values.OrderBy(p => p.Writer.Partition, TopicPartition.KeyOrder)];
    }
}
