using StreamHouse.Broker;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Segments;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>Retention, collection and topic deletion in the running engine.</summary>
public class LifecycleTests
{
    private static readonly BrokerOptions Fast = EngineRig.Options with
    {
        Lifecycle = new LifecycleOptions { RetentionInterval = TimeSpan.FromMilliseconds(20), CollectInterval = TimeSpan.FromMilliseconds(20) },
    };

    [Theory]
    [InlineData(Durability.Local)]
    [InlineData(Durability.Object)]
    public async Task Records_go_when_their_time_has_come_and_their_objects_after_the_delay(Durability durability)
    {
        JumpingClock clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(Fast, clock);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, durability, ("retention.ms", "3600000"));
        long now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        await AppendAsync(rig, topic, now, "old");
        await AppendAsync(rig, topic, now, "old too");
        clock.Advance(TimeSpan.FromMinutes(40));

        // A copy with an old timestamp lives for the whole retention too.
        await AppendAsync(rig, topic, now - 86_400_000, "young");
        clock.Advance(TimeSpan.FromMinutes(21));

        await Eventually.TrueAsync(() => rig.Status(topic).LogStartOffset == 2);
        await UntilSegmentsAsync(rig, topic, 1);
        using (FetchResult below = await rig.FetchAsync(topic, 1))
        {
            below.Partitions[0].Error.ShouldBe(BrokerErrorCode.OffsetOutOfRange);
        }
        (await rig.ReadAllAsync(topic, 2)).ShouldBe(["2:young"]);

        rig.Segments().Count.ShouldBe(3, "a reader with an older manifest may still need them");
        clock.Shift(TimeSpan.FromMinutes(6));
        await Eventually.TrueAsync(() => rig.Segments().Count == 1);
        (await rig.ReadAllAsync(topic, 2)).ShouldBe(["2:young"]);

        await rig.CrashAsync();
        rig.Status(topic).LogStartOffset.ShouldBe(2);
        (await rig.AppendAsync(topic, "next")).ShouldBe(3);
    }

    [Fact]
    public async Task A_stop_ends_in_order_while_the_metadata_does_not_answer()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicWithRecordAsync("a");

        rig.Metadata.Unavailable = true;
        await rig.Broker.StopAsync(CancellationToken.None).WaitAsync(Eventually.Limit);
        rig.Metadata.Unavailable = false;

        await rig.CrashAsync();
        (await rig.ReadAllAsync(topic)).ShouldBe(["0:a"]);
    }

    [Fact]
    public void Log_that_is_too_large_loses_its_oldest_slices() => OneThread.Simulate(async () =>
    {
        ManualTimeProvider clock = OneThread.Clock!;
        await using EngineRig rig = await EngineRig.StartAsync(Fast, clock);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Local, ("retention.ms", "-1"), ("retention.bytes", "2500"));
        for (int i = 0; i < 6; i++)
        {
            await AppendAsync(rig, topic, 1000, new string('x', 1000));
        }

        await OneThread.UntilAsync(() => rig.Status(topic).LogStartOffset == 3);
        await OneThread.PassAsync(100);
        rig.Status(topic).LogStartOffset.ShouldBe(3, "two slices of a little over 1,000 bytes would be less than the limit");
    });

    [Fact]
    public async Task Whole_log_may_expire_and_goes_on_where_it_was()
    {
        JumpingClock clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(Fast, clock);
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Local, ("retention.ms", "1000"));
        await AppendAsync(rig, topic, clock.GetUtcNow().ToUnixTimeMilliseconds(), "a");
        clock.Shift(TimeSpan.FromSeconds(5));

        await Eventually.TrueAsync(() => rig.Status(topic).LogStartOffset == 1);
        using (FetchResult empty = await rig.FetchAsync(topic, 1))
        {
            empty.Partitions[0].Error.ShouldBe(BrokerErrorCode.None);
            empty.Partitions[0].Bytes.ShouldBe(0);
        }
        (await rig.AppendAsync(topic, "b")).ShouldBe(1);
    }

    [Fact]
    public async Task Topic_whose_creator_gives_up_waiting_is_served_all_the_same()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TaskCompletionSource reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
        rig.Metadata.AfterCreate = () => reply.Task;
        using CancellationTokenSource caller = new();
        Task<TopicDescription> creation = rig.Broker.TopicAdmin.CreateAsync("t", 1, Durability.Local, TopicConfig.Default, caller.Token);

        await caller.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(creation);
        reply.SetResult();

        await Eventually.TrueAsync(() => rig.Broker.Topics.Find("t") is not null);
        (await rig.AppendAsync(rig.Broker.Topics.Find("t")!, "a")).ShouldBe(0);
    }

    [Fact]
    public async Task Deleted_topics_objects_go_and_another_topics_stay()
    {
        JumpingClock clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(Fast, clock);
        TopicDescription gone = await rig.CreateTopicAsync("gone");
        TopicDescription kept = await rig.CreateTopicAsync("kept");
        await AppendAsync(rig, gone, 1000, "a");
        await AppendAsync(rig, kept, clock.GetUtcNow().ToUnixTimeMilliseconds(), "b");

        await rig.Broker.TopicAdmin.DeleteAsync(gone.Id, Ct);
        clock.Shift(TimeSpan.FromMinutes(1));
        await Eventually.TrueAsync(() => rig.Store.CountPendingDeletesAsync(Ct).Result == 1);
        rig.Segments().Count.ShouldBe(2);
        await Eventually.TrueAsync(() => rig.Read("streamhouse.collector.pending") == 1);
        clock.Shift(TimeSpan.FromMinutes(6));
        await Eventually.TrueAsync(() => rig.Segments().Count == 1);

        (await rig.ReadAllAsync(kept)).ShouldBe(["0:b"]);
        await rig.CrashAsync();
        (await rig.ReadAllAsync(kept)).ShouldBe(["0:b"]);
    }

    [Fact]
    public void Object_of_newer_metadata_stops_collection_in_sight_of_the_operator() => OneThread.Simulate(async () =>
    {
        ManualTimeProvider clock = OneThread.Clock!;
        // The pause between searches uses the timestamp, which the test does not shift. So the first search may run before the object exists.
        BrokerOptions searching = Fast with { Lifecycle = Fast.Lifecycle with { OrphanScanInterval = TimeSpan.FromMilliseconds(20) } };
        await using EngineRig rig = await EngineRig.StartAsync(searching, clock);
        TopicDescription gone = await rig.CreateTopicAsync("gone");
        await AppendAsync(rig, gone, 1000, "a");
        await OneThread.UntilAsync(() => rig.Read("streamhouse.collector.halted") == 0);
        using SegmentWorld other = new();
        SegmentBuilder newer = new(Guid.NewGuid(), rig.Broker.Server.Status.ClusterId, Guid.NewGuid(), clock.GetUtcNow());
        newer.AddSlice(other.Slice(0, 1, null, SegmentWorld.Batch(0, 5, 1000)));
        SegmentObject built = newer.Build();
        await rig.Objects.PutAsync(built.Key, built.Content, Ct);

        clock.JumpWallClock(TimeSpan.FromHours(2));
        await OneThread.UntilAsync(() => rig.Read("streamhouse.collector.halted") == 1);
        await rig.Broker.TopicAdmin.DeleteAsync(gone.Id, Ct);
        await OneThread.UntilAsync(() => rig.Read("streamhouse.collector.pending") == 1);
        clock.JumpWallClock(TimeSpan.FromMinutes(6));
        await OneThread.PassAsync(200);

        rig.Segments().Count.ShouldBe(2);
        rig.Segments().ShouldContain(built.Key);
    });

    [Fact]
    public async Task Object_claimed_before_its_commit_is_uploaded_again_under_a_new_id()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object);
        int claims = 2;
        rig.Metadata.BeforeCommit = async commit =>
        {
            if (claims-- > 0)
            {
                (await rig.Store.TombstoneAsync(commit.ObjectId, commit.Key, commit.Bytes, CancellationToken.None)).ShouldBeTrue();
            }
        };

        (await rig.AppendAsync(topic, "a")).ShouldBe(0);

        rig.Metadata.Commits.Select(c => c.ObjectId).ShouldBeUnique();
        rig.Metadata.Commits.Count.ShouldBe(3);
        SegmentRow row = (await rig.Broker.Partitions.ListSegmentsAsync(new(topic.Id, 0), 0, 9, Ct)).ShouldHaveSingleItem();
        row.ObjectId.ShouldBe(rig.Metadata.Commits[2].ObjectId);
        (await rig.ReadAllAsync(topic)).ShouldBe(["0:a"]);
    }

    private static async Task AppendAsync(EngineRig rig, TopicDescription topic, long timestamp, string value)
    {
        (await rig.Append(topic, EngineRig.Batch([value], timestamp: timestamp))).Error.ShouldBe(BrokerErrorCode.None);
        await rig.TierAsync(topic);
    }

    private static async Task UntilSegmentsAsync(EngineRig rig, TopicDescription topic, int count) =>
        await Eventually.TrueAsync(() => rig.Broker.Partitions.ListSegmentsAsync(new(topic.Id, 0), 0, 9, Ct).Result.Count == count);
}
