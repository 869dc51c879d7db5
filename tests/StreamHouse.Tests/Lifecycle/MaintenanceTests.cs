using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Lifecycle;

public sealed class MaintenanceTests
{
    private static readonly string[] Work =
        [nameof(IManifestStore.PruneAsync), nameof(IManifestStore.ListPendingDeletesAsync), nameof(IClusterStore.RaiseMilestoneAsync)];

    [Fact]
    public async Task One_process_prunes_collects_and_stores_milestones_and_another_follows_it()
    {
        // The store's clock stands still, so the lease does not expire on a busy machine.
        TimeSpan often = TimeSpan.FromMilliseconds(20);
        await using ClusterRig rig = new()
        {
            Store = await SqlMetadataStore.OpenInMemoryAsync(new ManualTimeProvider(), LifecycleRig.Ct),
            Lifecycle = new LifecycleOptions { RetentionInterval = often, CollectInterval = often, MilestoneInterval = often },
        };
        ConcurrentQueue<(string Agent, string Call)> calls = [];
        foreach (string agent in (string[])["a", "b"])
        {
            (await rig.AddAsync(agent)).Metadata.OnCall = call => calls.Enqueue((agent, call));
        }

        await Eventually.TrueAsync(() => calls.Count(c => c == ("b", nameof(IClusterStore.HoldMaintenanceAsync))) > 20 && Done("a") + Done("b") >= 3);
        (string holder, string other) = Done("a") > 0 ? ("a", "b") : ("b", "a");
        Done(other).ShouldBe(0);

        await rig.KillAsync(rig.Find(holder));
        await Eventually.TrueAsync(() => Done(other) == Work.Length);

        int Done(string agent) => Work.Count(work => calls.Contains((agent, work)));
    }

    [Fact]
    public async Task A_process_that_cannot_write_maintains_only_until_a_healthy_one_does()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Guid other = Guid.NewGuid();
        await rig.Metadata.RegisterSessionAsync(new Session(other, "other", new Dictionary<string, string>()), null, LifecycleRig.Ct);
        StoreHealth health = new("bucket", "upload", rig.Clock, NullLogger.Instance);
        MaintenanceLease lease = new(rig.Metadata, new Leadership(LifecycleRig.Me), health, rig.Options, NullLogger.Instance);
        health.WriteFailed(new ObjectStoreFullException("full"));

        (await lease.TryHoldAsync(LifecycleRig.Ct)).ShouldBeTrue();
        (await rig.Metadata.HoldMaintenanceAsync(other, TimeSpan.FromMinutes(1), LifecycleRig.Ct)).ShouldBeTrue();
        (await lease.TryHoldAsync(LifecycleRig.Ct)).ShouldBeFalse();
    }

    [Fact]
    public async Task An_object_without_rows_is_deleted_after_an_hour()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync();
        Lease lease = await rig.LedAsync();
        SegmentObject forgotten = await rig.CommitAsync(lease, 0, 10);
        SegmentObject used = await rig.CommitAsync(lease, 10, 20);
        await rig.Metadata.Executor.WriteAsync(s => s.Execute("DELETE FROM segments WHERE base_offset = 0"), LifecycleRig.Ct);

        await rig.PassAfterAsync(TimeSpan.FromMinutes(61));
        await rig.PassAfterAsync(TimeSpan.FromMinutes(6));

        (rig.Stored(forgotten), rig.Stored(used)).ShouldBe((false, true));
    }
}
