using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Lifecycle;

/// <summary>An orphan whose offsets other objects have may be the only copy of records that a rollback has lost.</summary>
public sealed class OrphanRetentionTests
{
    private static readonly TimeSpan Later = TimeSpan.FromHours(2);

    [Fact]
    public async Task Replaced_orphan_stays_for_a_month_and_its_offsets_are_logged_once()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync(new LifecycleOptions());
        SegmentObject orphan = await rig.OrphanAsync(await rig.LedAsync(), 0, 10);

        await rig.PassAfterAsync(Later);
        await rig.PassAfterAsync(TimeSpan.FromDays(29));
        await rig.PassAfterAsync(Later);
        (rig.Stored(orphan), rig.Collector.RetainedObjects, rig.Collector.PendingObjects).ShouldBe((true, 1, 0));
        string warning = rig.Log.Lines.Where(l => l.Level == LogLevel.Warning).ShouldHaveSingleItem().Text;
        warning.ShouldContain(orphan.Key);
        warning.ShouldContain("t/0 0 to 9");

        await rig.PassAfterAsync(TimeSpan.FromDays(1));
        await rig.PassAfterAsync(Later);
        (rig.Stored(orphan), rig.Collector.RetainedObjects).ShouldBe((false, 0));
    }

    [Theory]
    [InlineData(100)]
    [InlineData(4)]
    public async Task Retained_orphans_do_not_halt_the_collector(int examined)
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync(new LifecycleOptions { OrphanAlertObjects = 2, OrphansPerScanMax = examined });
        Lease lease = await rig.LedAsync();
        for (int i = 0; i < 10; i++)
        {
            await rig.OrphanAsync(lease, i, i + 1);
        }

        await rig.PassAfterAsync(Later);

        (rig.Collector.Halted, rig.Collector.UnreferencedObjects, rig.Collector.RetainedObjects).ShouldBe((false, 10, 10));
    }

    [Fact]
    public async Task Orphan_goes_early_only_if_all_its_topics_are_deleted()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync(new LifecycleOptions());
        (Lease gone, Lease kept) = (await rig.LedAsync("gone"), await rig.LedAsync("kept"));
        SegmentObject own = await rig.UploadAsync(gone, 0, 10);
        SegmentObject mixed = await rig.UploadAsync((gone.Partition, gone.Epoch, 0, 10), (kept.Partition, kept.Epoch, 0, 10));
        await rig.CommitAsync(kept, 0, 10);
        await rig.Metadata.DeleteTopicAsync(gone.Partition.Topic, LifecycleRig.Ct);

        await rig.PassAfterAsync(Later);
        await rig.PassAfterAsync(Later);

        (rig.Stored(own), rig.Stored(mixed)).ShouldBe((false, true));
    }

    [Theory]
    [InlineData(0, -1, false)]
    [InlineData(0, 3, true)]
    [InlineData(0, 11, true)]
    [InlineData(4, 3, false)]
    [InlineData(4, 4, true)]
    [InlineData(12, 11, false)]
    public async Task Orphan_goes_early_if_each_batch_is_deleted_or_in_the_log(long logStart, long changed, bool stays)
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync(new LifecycleOptions());
        Lease lease = await rig.LedAsync();
        SegmentObject orphan = await rig.UploadSameAsync(lease, 2, 12, changed);
        foreach ((long from, long to) in new[] { (0, 5), (5, 8), (8, 20) })
        {
            await rig.Metadata.CommitAsync((await rig.UploadSameAsync(lease, from, to)).ToCommit(LifecycleRig.Me), LifecycleRig.Ct);
        }
        await rig.Metadata.AdvanceLogStartAsync(lease.Partition, LifecycleRig.Me, lease.Epoch, logStart, LifecycleRig.Ct);

        await rig.PassAfterAsync(Later);
        await rig.PassAfterAsync(Later);

        rig.Stored(orphan).ShouldBe(stays);
    }

    [Fact]
    public async Task Orphan_stays_if_the_committed_copy_is_lost()
    {
        await using LifecycleRig rig = await LifecycleRig.StartAsync(new LifecycleOptions());
        Lease lease = await rig.LedAsync();
        (SegmentObject orphan, SegmentObject committed) = (await rig.UploadSameAsync(lease, 0, 5), await rig.UploadSameAsync(lease, 0, 5));
        await rig.Metadata.CommitAsync(committed.ToCommit(LifecycleRig.Me), LifecycleRig.Ct);
        await rig.Objects.DeleteAsync(committed.Key, LifecycleRig.Ct);

        await rig.PassAfterAsync(Later);

        (rig.Stored(orphan), rig.Collector.RetainedObjects).ShouldBe((true, 1));
    }

    [Fact]
    public async Task Writer_tombstones_an_upload_that_was_fenced()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(durability: Durability.Object);
        await rig.AppendAsync(topic, "a");
        await rig.Store.TakeFromHolderAsync(new TopicPartition(topic.Id, 0), Guid.NewGuid(), LifecycleRig.Ct);

        await rig.Append(topic, EngineRig.Batch(["zombie"]));

        await Eventually.TrueAsync(async () => await rig.Store.CountPendingDeletesAsync(LifecycleRig.Ct) == 1);
    }

    [Fact]
    public async Task Writer_tombstones_an_upload_that_has_failed()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(durability: Durability.Object);
        rig.Objects.Failing = (new ObjectStoreException("503, says the test"), false);

        Task<long> append = rig.AppendAsync(topic, "a");
        await Eventually.TrueAsync(async () => await rig.Store.CountPendingDeletesAsync(LifecycleRig.Ct) > 0);
        rig.Objects.Failing = null;
        await append;

        IReadOnlyList<PendingObject> pending = await rig.Store.ListPendingDeletesAsync(-Later, 1000, LifecycleRig.Ct);
        pending.Select(o => o.Key).ShouldNotContain(rig.Segments().ShouldHaveSingleItem());
    }
}
