using StreamHouse.Broker;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Security;

namespace StreamHouse.Tests.Engine;

/// <summary>A server that runs for years keeps nothing of what has ended.</summary>
public class LeftoverTests
{
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(20);

    private static readonly BrokerOptions Fast = EngineRig.Options with
    {
        Lifecycle = new LifecycleOptions { RetentionInterval = TimeSpan.FromDays(1), CollectInterval = Soon },
        Merging = EngineRig.Options.Merging with { Interval = Soon },
    };

    [Fact]
    public async Task Group_of_a_deleted_topic_is_forgotten_without_a_restart()
    {
        JumpingClock clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(Fast, clock);
        TopicDescription topic = await rig.CreateTopicWithRecordAsync("a");
        await rig.Broker.TopicAdmin.DeleteAsync(topic.Id, Ct);
        await rig.Store.PruneAsync(100, Ct);
        long group = (await rig.Store.ListDeletedGroupsAsync(Ct)).ShouldHaveSingleItem().GroupId;
        rig.Broker.Engine.Led.FilterAbsentFromLog([group]).ShouldBeEmpty("the node log has its batch");

        await Eventually.TrueAsync(async () =>
        {
            clock.Advance(TimeSpan.FromHours(13));
            return (await rig.Store.ListDeletedGroupsAsync(Ct)).Count == 0;
        });

        await Should.NotThrowAsync(rig.CrashAsync);
    }

    [Fact]
    public async Task Old_probes_and_milestones_are_deleted_and_new_ones_stay()
    {
        JumpingClock clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(Fast, clock);
        for (int start = 0; start < 6; start++)
        {
            await rig.RestartAsync();
        }
        Guid cluster = rig.Broker.Server.Status.ClusterId;
        string young = SegmentKeys.Probe(cluster, Guid.NewGuid());
        string[] strays = [SegmentKeys.Milestone(cluster, 1), SegmentKeys.Probe(cluster, Guid.NewGuid())];
        await PutAsync(strays[0]);
        await PutAsync(strays[1]);
        clock.Shift(TimeSpan.FromHours(2));
        await PutAsync(young);
        clock.Shift(TimeSpan.FromHours(-2));

        clock.Advance(TimeSpan.FromHours(2));

        await Eventually.TrueAsync(() => !rig.Stored.Keys.Intersect(strays).Any());
        rig.Stored.Keys.ShouldContain(young);
        rig.Stored.Keys.Count(key => key.StartsWith(SegmentKeys.MilestonePrefix(cluster), StringComparison.Ordinal)).ShouldBeGreaterThan(4);

        Task PutAsync(string key) => rig.Objects.PutAsync(key, ["{}"u8.ToArray()], Ct);
    }

    [Fact]
    public async Task Refusal_that_comes_after_a_topics_deletion_is_forgotten()
    {
        JumpingClock clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(clock: clock);
        LedPartitions led = rig.Broker.Engine.Led;
        TopicDescription gone = await rig.CreateTopicAsync("gone");
        await rig.CreateTopicAsync("kept");
        await rig.Broker.TopicAdmin.DeleteAsync(gone.Id, Ct);
        SharedBuffer buffer = rig.Broker.Buffers.Rent(1);
        AppendRequest late = new(new TopicPartition(gone.Id, 0), new BufferSlice(buffer, 0, 1), Acks.All);
        await led.Refuse(late, AppendResult.Refused(BrokerErrorCode.NotLeader, "Retry."));
        buffer.Release();
        rig.Broker.FreeIdleMemory();
        led.RefusingCount.ShouldBe(2, "further batches may be in flight");

        clock.Advance(TimeSpan.FromMinutes(2));
        rig.Broker.FreeIdleMemory();

        led.RefusingCount.ShouldBe(1);
    }

    [Fact]
    public async Task What_a_start_has_found_does_not_stay_in_memory()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicWithRecordAsync("a");

        await rig.CrashAsync();

        BrokerStart start = rig.Broker.Engine.Core.Start;
        (start.Topics.Count, start.Leases.Count, start.Recovery.Groups.Count, start.Recovery.GroupsMet.Count).ShouldBe((0, 0, 0, 0));
        (await rig.ReadAllAsync(topic)).ShouldBe(["0:a"]);
    }

    [Fact]
    public async Task Tiny_uploaded_batches_leave_memory_by_their_number()
    {
        const int Round = TailMemory.RetainedBatchesMin / 2;
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Tail = new() { RetainedBytesMax = 8 << 20 } });
        TopicDescription topic = await rig.CreateTopicAsync();
        TailMemory memory = rig.Broker.Engine.Core.Memory;
        byte[] batch = EngineRig.Batch(["a"]);
        for (int round = 0; round < 3; round++)
        {
            foreach (int[] some in Enumerable.Range(0, Round).Chunk(512))
            {
                await Task.WhenAll(some.Select(_ => rig.Append(topic, batch)).ToList());
            }
            await rig.TierAsync(topic);
        }

        rig.Status(topic).TieredEndOffset.ShouldBe(3 * Round);
        memory.RetainedBatchCount.ShouldBeInRange(1, TailMemory.RetainedBatchesMin);
    }
}
