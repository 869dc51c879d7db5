using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Mirrors;
using StreamHouse.Broker.Mirroring.Regions;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Linking;

/// <summary>
/// Applies the stored mirrors, seals and regions to the partitions that this process leads. It never waits for a source. A process without links
/// and without such partitions costs nothing.
/// </summary>
/// <param name="noteMirrors">Called while the cluster has mirrors.</param>
internal sealed class LinkKeeper(
    LinkServices services, LedPartitions led, AsyncSignal wake, Copiers copiers, GateKeeper gates, RegionTopics regions, Stewards stewards,
    Action noteMirrors) : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PromotingInterval = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _stop = new();
    private readonly ReportKeeper _reports = new(services);

    /// <summary>The number of things that it remembers only while mirrors are copied or promoted.</summary>
    public int Notes => copiers.Readings + stewards.Notes;

    public void Start()
    {
        led.NeedsKeeper += wake.Set;
        services.Book.Changed += wake.Set;
        stewards.Start(_stop.Token);
        _ = services.Start(RunAsync, _stop.Token);
    }

    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        wake.Set();
        await services.Tasks.WaitAsync();
        _stop.Dispose();
    }

    private async Task RunAsync(CancellationToken ct)
    {
        while (!ct.IsCancellationRequested)
        {
            List<PartitionWriter> writers = [.. led.Visible.Where(w => !w.IsPlain && w.IsOpen).OrderBy(w => w.Partition, TopicPartition.KeyOrder)];
            bool isIdle = services.Ports.Links.Count + writers.Count + copiers.All.Count == 0 && regions.IsEmpty;
            await (isIdle ? Task.CompletedTask : FollowAsync(writers, ct));
            bool isPromoting = copiers.All.Any(c => c.Mirror.Phase == MirrorPhase.Sealing);
            TimeSpan interval = isPromoting ? PromotingInterval : Interval;
            await wake.WaitAsync(
                isIdle ? Timeout.InfiniteTimeSpan : services.Options.SyncInterval < interval ? services.Options.SyncInterval : interval);
        }
    }

    private async Task FollowAsync(List<PartitionWriter> writers, CancellationToken ct)
    {
        // The rows are read after the gates, so they are never older.
        List<PartitionWriter> copying = writers.FindAll(w => w.Gate.IsCopying);
        await services.Book.ReadAsync(ct);
        if (services.Book.Rows.Mirrors.Count > 0)
        {
            noteMirrors();
        }
        regions.Follow(writers.FindAll(w => w.Config.Merge != MergeKind.None), ct);
        await copiers.FollowAsync(copying, ct);
        gates.Follow(writers, ct);
        stewards.Follow();
        await _reports.StoreAsync([.. copiers.All, .. regions.All], ct);
    }
}
