using StreamHouse.Broker;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Queues.Serving;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Kafka.Messages;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Support;
using static StreamHouse.Contracts.Queues.AcknowledgeType;

namespace StreamHouse.Tests.Queues;

/// <summary>Queues at their limits, and after changes of their settings.</summary>
public sealed class QueueEdgeTests
{
    private static BrokerOptions LittleMemory => EngineRig.Options with { Queues = new() { StateBytesMax = 65_536 } };

    [Fact]
    public void Dead_records_leave_room_for_open_ones() => QueueRig.Run("streamhouse.delay.max.ms=86400000", async q =>
    {
        for (int round = 0; round < 3; round++)
        {
            await q.SendAsync(string.Join(' ', Enumerable.Repeat("a", 1000)));
            List<Delivery> taken = await q.TakeAsync(max: 1000);
            await q.SettleAsync(Accept, taken.Where(d => d.Offset % 2 == 0));
            await q.SettleAsync(Reject, taken.Where(d => d.Offset % 2 == 1));
        }
        await q.SendAsync(string.Join(' ', Enumerable.Range(0, 70).Select(i => $"later@{q.NowMs + 3_600_000 + i}")));
        await q.SendAsync("now");

        await q.ExpectAsync("now", waitMs: 20_000);
    }, LittleMemory);

    [Fact]
    public void Waiting_record_is_delivered_after_schedules_are_switched_off() => QueueRig.Run("streamhouse.delay.max.ms=60000", async q =>
    {
        await q.ConfigureAsync("t", "retention.ms", "20000");
        await q.SendAsync($"a@{q.NowMs + 50_000}");
        await q.Engine.TierAsync(q.Topic);
        await q.ExpectAsync("");

        await q.SetAsync("streamhouse.delay.max.ms=0");

        await q.ExpectAsync("a", waitMs: 60_000);
    }, EngineRig.Options with { Lifecycle = new() { RetentionInterval = TimeSpan.FromSeconds(1) } });

    [Fact]
    public void First_take_ends_the_following_of_a_source() => QueueRig.Run("", async q =>
    {
        List<QueueRow> written = [];
        await q.SendAsync("a");
        q.Engine.Metadata.OnQueueWrites = writes => written.AddRange(writes.Select(write => write.Row));

        Delivery held = (await q.ExpectAsync("a"))[0];
        written[^1].IsCopied.ShouldBeFalse();
        await q.SettleAsync(Renew, held);
        written[^1].IsCopied.ShouldBeTrue();
    });

    [Fact]
    public void Compacted_target_gets_its_letter() => QueueRig.Run("errors.deadletterqueue.topic.name=dead", async q =>
    {
        await q.ConfigureAsync("dead", "cleanup.policy", "compact");
        await q.SendAsync("a");
        await q.SettleAsync(Reject, await q.ExpectAsync("a"));

        await OneThread.PassAsync(20_000);

        (await q.ReadLettersAsync()).ShouldHaveSingleItem();
    });

    [Fact]
    public void Record_with_a_future_timestamp_is_delivered_or_dead_but_does_not_expire() => QueueRig.Run("streamhouse.delay.max.ms=10000", async q =>
    {
        await q.ConfigureAsync("t", "retention.ms", "5000");
        long due = q.NowMs + 50_000;
        using RecordBatchBuilder batch = new();
        byte[] value = [(byte)'a'];
        batch.Add(due, value, value, [RecordHeader.FromText("streamhouse.deliver-at", $"{due}")]);
        (await q.Engine.Append(q.Topic, batch.Build(new()).ToArray(), 0)).Error.ShouldBe(BrokerErrorCode.None);
        await q.Engine.TierAsync(q.Topic);

        await q.SettleAsync(Accept, await q.TakeAsync(waitMs: 60_000));

        (await q.DescribeAsync()).Counts.Expired.ShouldBe(0);
    }, EngineRig.Options with { Lifecycle = new() { RetentionInterval = TimeSpan.FromSeconds(1) } });

    [Fact]
    public void Acknowledgement_does_not_wait_for_the_memory_of_its_take() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a");
        Delivery held = (await q.ExpectAsync("a"))[0];
        await OneThread.PassAsync(20_000);
        Settlement accept = new(new(q.Topic.Id, 0), held.Holder, SettlementKind.Receipt, [new(0, 0, Accept)]);

        using TakeResult result = await q.Queues.TakeAsync(
            q.Request(waitMs: 20_000) with { Settlements = [accept], Budget = new SpentBudget(q.Engine.Broker.Clock) }, Ct);

        result.Settled[0].ShouldBe(BrokerErrorCode.None);
    });

    [Fact]
    public async Task Closed_session_releases_the_records_of_a_forgotten_partition()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        QueueRig q = await QueueRig.CreateAsync(rig.Engine, "");
        await q.SendAsync("a");
        (RawClient client, ShareFetchRequest fetch) = (await rig.ConnectAsync(), RawClient.ShareFetchOf(q.Topic.Id.Value));
        (await client.FetchAsync(fetch)).Responses[0].Partitions[0].AcquiredRecords.ShouldHaveSingleItem();
        (fetch.ShareSessionEpoch, fetch.Topics, fetch.ForgottenTopicsData) = (1, [], [new() { TopicId = q.Topic.Id.Value, Partitions = [0] }]);
        await client.FetchAsync(fetch);

        (fetch.ShareSessionEpoch, fetch.ForgottenTopicsData) = (-1, []);
        await client.FetchAsync(fetch);

        (await q.DescribeAsync()).Counts.Held.ShouldBe(0);
    }

    [Theory]
    [InlineData(0, 10_000)]
    [InlineData(30, 50)]
    public void Busy_workers_share_a_partition_for_a_moment_and_starve_none(int pauseMs, int takes)
    {
        ManualTimeProvider clock = new();
        TakeRotation rotation = new(clock);
        TakeRequest request = new("g", [new(default, 0), new(default, 1), new(default, 2)], new(1, 1, 1), TimeSpan.Zero)
        {
            FindsLeaders = true,
            Settlements = [new(default, 1, SettlementKind.Session, [])],
        };
        List<int> firsts = [];

        for (int i = 0; i < takes; i++, clock.Advance(TimeSpan.FromMilliseconds(pauseMs)))
        {
            firsts.Add(rotation.Apply(request).Partitions[0].Partition);
        }

        firsts.Distinct().Count().ShouldBe(3);
        firsts.Zip(firsts.Skip(1)).Count(pair => pair.First != pair.Second).ShouldBeLessThan(50);
    }

    private sealed class SpentBudget(TimeProvider clock) : IFetchBudget
    {
        public async ValueTask<int> ReserveAsync(int bytesMax, TimeSpan wait, CancellationToken ct)
        {
            await Task.Delay(wait, clock, ct);
            return 0;
        }

        public void Release(long bytes)
        {
        }
    }
}
