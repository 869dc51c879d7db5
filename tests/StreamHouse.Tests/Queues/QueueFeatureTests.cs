using StreamHouse.Broker.Topics;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Records.Partitioning;
using StreamHouse.Storage.Checkpoints;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;
using static StreamHouse.Contracts.Queues.AcknowledgeType;

namespace StreamHouse.Tests.Queues;

/// <summary>Queues beside the other features.</summary>
public sealed class QueueFeatureTests
{
    [Theory]
    [InlineData(BranchKind.Restore, "a#2 d")]
    [InlineData(BranchKind.Undelete, "d")]
    public async Task Topic_comes_back_with_its_queue(BranchKind kind, string open)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        rig.NextExports = new TableExports((work, ct) => ((SqlMetadataStore)rig.Store).Executor.ReadAsync(work, ct), null, TimeProvider.System);
        await rig.RestartAsync();
        QueueRig q = await QueueRig.CreateAsync(rig, "");
        await q.SendAsync("a b c d");
        List<Delivery> taken = await q.ExpectAsync("a b c", max: 3);
        await q.SettleAsync(Release, taken[0]);
        await q.SettleAsync(Accept, taken[1]);
        await q.SettleAsync(Reject, taken[2]);
        CheckpointInfo checkpoint = await rig.Broker.Recovery!.CreateCheckpointAsync(Ct);
        await q.SettleAsync(Accept, await q.ExpectAsync("a#2", max: 1));
        await (kind == BranchKind.Undelete ? rig.Broker.TopicAdmin.DeleteAsync(q.Topic.Id, Ct) : q.Queues.DeleteAsync("g", null, Ct));

        await rig.Broker.Recovery.BranchAsync(new(kind, "t", "t") { At = kind == BranchKind.Restore ? checkpoint.TakenAt : null }, Ct);

        await q.ExpectAsync(open);
        (await q.DescribeAsync()).Counts.Dead.ShouldBe(1);
        await q.Queues.DeleteAsync("g", null, Ct);
    }

    [Fact]
    public void Sealed_topic_delivers_until_a_mirror_takes_it_over() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a b");
        await ClaimAsync(SealStep.Hold);
        List<Delivery> held = await q.ExpectAsync("a", max: 1);

        await ClaimAsync(SealStep.TakeOver);

        (await Assert.ThrowsAsync<BrokerException>(() => q.TakeAsync(waitMs: 1000))).Code.ShouldBe(BrokerErrorCode.TopicReadOnly);
        await q.SettleAsync(Accept, held);
        await ClaimAsync(SealStep.Release);
        await q.ExpectAsync("b");

        Task ClaimAsync(SealStep step) => q.ConfigureAsync("t", SealClaims.Name, SealClaims.Format("west", SealClaims.TurnOf(1, step)));
    });

    [Fact]
    public void Scheduled_record_outlives_the_retention_but_an_abandoned_one_expires() => QueueRig.Run("streamhouse.delay.max.ms=60000", async q =>
    {
        await q.ConfigureAsync("t", "retention.ms", "5000");
        await q.SendAsync($"a@{q.NowMs + 50_000} b@{q.NowMs + 55_000}");
        await q.Engine.TierAsync(q.Topic);

        await q.SettleAsync(Accept, await q.ExpectAsync("a", waitMs: 51_000));

        await q.UntilAsync(new() { Expired = 1 });
    }, EngineRig.Options with { Lifecycle = new() { RetentionInterval = TimeSpan.FromSeconds(1) } });

    [Fact]
    public void Trim_wins_but_a_worker_can_finish_what_it_holds() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a b");
        await q.SendAsync("c d");
        List<Delivery> held = await q.ExpectAsync("a", max: 1);

        await q.Engine.Broker.Partitions.DeleteRecordsAsync(new(q.Topic.Id, 0), 3, Ct);

        await q.SettleAsync(Accept, held);
        await q.ExpectAsync("d");
        (await q.DescribeAsync()).Counts.ShouldBe(new() { Held = 1, Expired = 2 });
    });

    [Fact]
    public void Records_that_compaction_removes_are_finished() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a1 b1 c1");
        await q.SettleAsync(Release, await q.TakeAsync());
        await q.SendAsync("a2 c2 a3");
        await q.ConfigureAsync("t", "cleanup.policy", "compact");
        await q.ConfigureAsync("t", "max.compaction.lag.ms", "1");
        await q.Engine.TierAsync(q.Topic);
        await OneThread.UntilAsync(async () => (await q.Engine.Store.ListSegmentsAsync(new(q.Topic.Id, 0), 0, 9, Ct)).Sum(s => s.Records) == 3, 1000);
        await q.Engine.RestartAsync();

        await q.SettleAsync(Accept, await q.ExpectAsync("b1#2 c2 a3"));

        (await q.DescribeAsync()).Counts.ShouldBe(default);
    });

    [Fact]
    public void Child_of_a_split_waits_for_its_parent_with_key_order() => QueueRig.Run("streamhouse.order=key", async q =>
    {
        char key = "abcdefgh".First(letter => KeyPartitioner.PartitionOf([(byte)letter], 2) == 1);
        await q.SendAsync($"{key}1");
        await q.Engine.Broker.Splits.SplitAsync(q.Topic.Id, KeyHash.Murmur2, dryRun: false, Ct);
        await OneThread.UntilAsync(() => q.Topic.Splits is { IsSplitting: false });
        await q.SendAsync($"{key}2", partition: 1);
        List<Delivery> older = await q.ExpectAsync($"{key}1");
        await q.ExpectAsync("", waitMs: 3000);

        await q.SettleAsync(Accept, older);

        await q.ExpectAsync($"{key}2", waitMs: 1000);
        await q.SetAsync("streamhouse.delay.max.ms=1");
        (await Assert.ThrowsAsync<BrokerException>(() => q.Engine.Broker.Splits.SplitAsync(q.Topic.Id, null, dryRun: true, Ct)))
            .Message.ShouldContain("key order and schedules");
    });

    [Fact]
    public void Recreated_topic_has_no_queue() => QueueRig.Run("", async q =>
    {
        await q.Engine.Broker.TopicAdmin.DeleteAsync(q.Topic.Id, Ct);
        await q.Engine.CreateTopicAsync();

        (await q.Queues.ListAsync(null, null, Ct)).ShouldBeEmpty();
        (await Assert.ThrowsAsync<BrokerException>(() => q.TakeAsync())).Code.ShouldBe(BrokerErrorCode.UnknownQueue);
    });
}
