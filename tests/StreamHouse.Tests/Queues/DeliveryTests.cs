using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;
using static StreamHouse.Contracts.Queues.AcknowledgeType;

namespace StreamHouse.Tests.Queues;

/// <summary>Takes, locks, backoff, key order and schedules on one server.</summary>
public sealed class DeliveryTests
{
    [Fact]
    public void Late_repeated_and_foreign_acknowledgements_change_nothing() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a b");
        List<Delivery> first = await q.ExpectAsync("a b");
        (await q.TrySettleAsync(Accept, first[0] with { Holder = 99 })).ShouldBe(BrokerErrorCode.InvalidRecordState);
        await q.SettleAsync(Accept, first[1], first[1]);
        (await q.TrySettleAsync(Release, first[1])).ShouldBe(BrokerErrorCode.InvalidRecordState);

        await q.ExpectAsync("a#2", waitMs: 31_000);

        (await q.TrySettleAsync(Release, first[0])).ShouldBe(BrokerErrorCode.InvalidRecordState);
        (await q.DescribeAsync()).Counts.ShouldBe(new() { Held = 1 });
    });

    [Fact]
    public void Locks_counts_and_accepts_survive_a_crash() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a b c");
        List<Delivery> taken = await q.ExpectAsync("a b c");
        await q.SettleAsync(Accept, taken[1]);

        await q.Engine.CrashAsync();

        await q.ExpectAsync("");
        await q.SettleAsync(Accept, taken[2]);
        await q.ExpectAsync("a#2", waitMs: 31_000);
    });

    [Fact]
    public void Queue_pauses_while_the_metadata_is_away_and_loses_nothing() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a b");
        List<Delivery> taken = await q.ExpectAsync("a", max: 1);
        q.Engine.Metadata.Unavailable = true;
        (await q.TrySettleAsync(Accept, taken)).ShouldBe(BrokerErrorCode.TimedOut);
        (await q.Queues.TakeAsync(q.Request(), Ct)).Partitions.ShouldHaveSingleItem().Error.ShouldBe(BrokerErrorCode.TimedOut);

        q.Engine.Metadata.Unavailable = false;

        await q.SettleAsync(Release, taken);
        await q.ExpectAsync("a#2 b");
    });

    [Fact]
    public void Backoff_doubles_up_to_its_limit() => QueueRig.Run("streamhouse.retry.backoff.ms=1000", async q =>
    {
        await q.SetAsync("streamhouse.retry.backoff.max.ms=3000");
        await q.SendAsync("a");
        List<long> times = [];
        for (long began = q.NowMs; times.Count < 5; times.Add((q.NowMs - began) / 100))
        {
            await q.SettleAsync(Release, await q.TakeAsync(waitMs: 60_000));
        }

        times.ShouldBe([0, 10, 30, 60, 90]);
        (await q.DescribeAsync()).Counts.ShouldBe(new() { Dead = 1 });
    });

    [Fact]
    public void Key_waits_for_its_retry_while_others_go_on() => QueueRig.Run("streamhouse.order=key", async q =>
    {
        await q.SetAsync("streamhouse.retry.backoff.ms=1000");
        await q.SendAsync("a1 a2 b1 b2");
        List<Delivery> taken = await q.ExpectAsync("a1 b1");
        await q.SettleAsync(Release, taken[0]);
        await q.SettleAsync(Accept, taken[1]);
        await q.ExpectAsync("b2");
        await q.Engine.RestartAsync();

        await q.SettleAsync(Accept, await q.ExpectAsync("a1#2", waitMs: 2000));
        await q.ExpectAsync("a2");
    });

    [Fact]
    public void Scheduled_record_joins_the_end_of_its_key_when_it_is_due() => QueueRig.Run("streamhouse.order=key", async q =>
    {
        await q.SetAsync("streamhouse.delay.max.ms=60000");
        await q.SendAsync($"a-timeout@{q.NowMs + 5000} a1 a2");
        List<Delivery> first = await q.ExpectAsync("a1");
        await q.ExpectAsync("", waitMs: 6000);
        await q.SendAsync("a3");
        await q.ExpectAsync("");
        await q.Engine.RestartAsync();

        await q.SettleAsync(Release, first);

        foreach (string next in (string[])["a1#2", "a2", "a-timeout", "a3"])
        {
            await q.SettleAsync(Accept, await q.ExpectAsync(next));
        }
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Scheduled_record_keeps_its_place_by_time_while_no_worker_runs(bool wasReached) => QueueRig.Run("streamhouse.order=key", async q =>
    {
        await q.SetAsync("streamhouse.delay.max.ms=60000");
        await q.SendAsync($"a-late@{q.NowMs + 20_000} a-timeout@{q.NowMs + 5000}");
        if (wasReached)
        {
            await q.ExpectAsync("");
        }
        await q.SendAsync("a-payment");
        await OneThread.PassAsync(10_000);
        await q.SendAsync("a-refund");
        await OneThread.PassAsync(20_000);

        foreach (string next in (string[])["a-payment", "a-timeout", "a-refund", "a-late"])
        {
            await q.SettleAsync(Accept, await q.ExpectAsync(next));
            await q.Engine.RestartAsync();
        }
    });

    [Fact]
    public void Records_that_are_due_together_keep_the_order_of_their_times_through_a_restart() => QueueRig.Run("streamhouse.order=key", async q =>
    {
        await q.SetAsync("streamhouse.delay.max.ms=60000");
        await q.SendAsync($"a3@{q.NowMs + 3000} a2@{q.NowMs + 2000} a1@{q.NowMs + 1000}");
        await OneThread.PassAsync(4000);

        foreach (string next in (string[])["a1", "a2", "a3"])
        {
            await q.SettleAsync(Accept, await q.ExpectAsync(next));
            await q.Engine.RestartAsync();
        }
    });

    [Fact]
    public void Overdue_record_with_a_key_comes_in_the_first_take() => QueueRig.Run("streamhouse.order=key", async q =>
    {
        await q.SetAsync("streamhouse.delay.max.ms=60000");
        await q.SendAsync($"a@{q.NowMs + 1000}");
        await q.SendAsync($"b@{q.NowMs + 50_000}");
        await OneThread.PassAsync(2000);

        await q.ExpectAsync("a");
    });

    [Fact]
    public void Order_that_is_switched_on_covers_the_open_records() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a1 a2 a3 b1");
        List<Delivery> taken = await q.ExpectAsync("a1 a2", max: 2);
        await q.SettleAsync(Release, taken[0]);

        await q.SetAsync("streamhouse.order=key");

        await q.ExpectAsync("b1");
        await q.SettleAsync(Accept, taken[1]);
        await q.ExpectAsync("a1#2");
        await q.SetAsync("streamhouse.order=none");
        await q.ExpectAsync("a3");
    });

    [Fact]
    public void Record_waits_for_its_time_and_a_bad_time_is_rejected() => QueueRig.Run("streamhouse.delay.max.ms=60000", async q =>
    {
        long due = q.NowMs + 20_000;
        await q.SendAsync($"later@{due} past@5 word@soon empty@ negative@-1 far@{due + 60_000} huge@{long.MaxValue}0 plain");
        await q.ExpectAsync("past plain");
        (await q.DescribeAsync()).Counts.ShouldBe(new() { Held = 2, Waiting = 1, Dead = 5 });

        await q.ExpectAsync("later", waitMs: 25_000);

        q.NowMs.ShouldBeInRange(due, due + 10);
    });

    [Fact]
    public void Take_without_a_wait_passes_many_waiting_records() => QueueRig.Run("streamhouse.delay.max.ms=60000", async q =>
    {
        for (int i = 0; i < 8; i++)
        {
            await q.SendAsync(string.Join(' ', Enumerable.Repeat($"w@{q.NowMs + 50_000}", 5000)));
        }
        await q.SendAsync("now");

        await q.ExpectAsync("now");
    });

    [Fact]
    public void Last_delivery_is_alone_among_all_partitions() => QueueRig.Run("share.delivery.count.limit=2", async q =>
    {
        await q.Engine.Broker.TopicAdmin.AddPartitionsAsync(q.Topic.Id, 2, Ct);
        await q.SendAsync("a b");
        await q.SendAsync("c", partition: 1);
        await q.SettleAsync(Release, await q.ExpectAsync("a b c"));

        List<Delivery>[] takes = [await q.TakeAsync(), await q.TakeAsync(), await q.TakeAsync()];

        takes.Select(take => take.ShouldHaveSingleItem().Value).Order().ShouldBe(["a", "b", "c"]);
    });

    [Fact]
    public void Few_records_of_a_large_batch_travel_without_the_others() => QueueRig.Run("", async q =>
    {
        await q.SendAsync(string.Join(' ', Enumerable.Range(0, 2000)), codec: CompressionCodec.Zstd);
        await q.Engine.TierAsync(q.Topic);
        await q.Engine.RestartAsync();

        using TakeResult one = await q.Queues.TakeAsync(q.Request(max: 1), Ct);

        one.Partitions.ShouldHaveSingleItem().Batches.Length.ShouldBeLessThan(80);
        await q.ExpectAsync("1 2 3", max: 3);
    });

    [Fact]
    public void Idle_polls_write_nothing_and_each_new_record_wakes_one() => QueueRig.Run("", async q =>
    {
        await q.ExpectAsync("");
        List<Task<List<Delivery>>> polls = [.. Enumerable.Range(0, 1000).Select(_ => q.TakeAsync(max: 1, waitMs: 14_000))];
        int writes = 0;
        q.Engine.Metadata.OnCall = name => writes += name is nameof(IQueueStore.WriteQueuesAsync) or nameof(IQueueStore.LoadQueueAsync) ? 1 : 0;
        await OneThread.PassAsync(12_000);
        writes.ShouldBe(0);

        await q.SendAsync("a b c");
        await OneThread.PassAsync(1);

        polls.Count(poll => poll.IsCompleted).ShouldBe(3);
        (await TaskWaits.AllAsync(polls)).Sum(taken => taken.Count).ShouldBe(3);
    });

    [Fact]
    public void Take_shares_one_commit_with_its_acknowledgements() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a b");
        Delivery a = (await q.ExpectAsync("a", max: 1))[0];
        int writes = 0;
        q.Engine.Metadata.OnCall = name => writes += name == nameof(IQueueStore.WriteQueuesAsync) ? 1 : 0;

        using TakeResult next = await q.Queues.TakeAsync(
            q.Request() with { Settlements = [new(new(q.Topic.Id, 0), a.Holder, SettlementKind.Session, [new(0, 0, Accept)])] }, Ct);

        (next.Settled[0], next.Partitions[0].Ranges[0], writes).ShouldBe((BrokerErrorCode.None, new TakenRange(1, 1, 1), 1));
    });

    [Fact]
    public void Full_queue_stops_says_so_and_loses_nothing() => QueueRig.Run("streamhouse.delay.max.ms=60000", async q =>
    {
        long due = q.NowMs + 20_000;
        await q.SendAsync(string.Join(' ', Enumerable.Range(0, 3000).Select(i => $"{i}@{due + (i % 2)}")) + " now");

        await q.ExpectAsync("", waitMs: 10_000);

        (await q.DescribeAsync()).Warnings.ShouldHaveSingleItem().ShouldContain("limit of open records");
        q.Engine.Read("streamhouse.queue.full_partitions").ShouldBe(1);
        q.Engine.Read("streamhouse.queue.state").ShouldBeInRange(65_536, 66_000);
        List<Delivery> all = [];
        while (await q.TakeAsync(max: 500, waitMs: 20_000) is [_, ..] taken)
        {
            all.AddRange(taken);
            await q.SettleAsync(Accept, taken);
        }
        all.Select(d => d.Offset).Order().ShouldBe(Enumerable.Sequence(0L, 3000, 1));
        (await q.DescribeAsync()).Warnings.ShouldBeEmpty();
    }, EngineRig.Options with { Queues = new() { StateBytesMax = 65_536 } });

    [Fact]
    public void Reset_voids_receipts_and_wakes_a_poll_and_a_deletion_ends_it() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a b");
        List<Delivery> taken = await q.ExpectAsync("a b");
        Task poll = q.ExpectAsync("b", waitMs: 1000);

        await q.Queues.ResetAsync("g", q.Topic.Id, new Dictionary<int, long> { [0] = 1 }, Ct);

        await poll;
        (await q.TrySettleAsync(Accept, taken[1])).ShouldBe(BrokerErrorCode.InvalidRecordState);
        Task<TakeResult> ended = q.Queues.TakeAsync(q.Request(waitMs: 20_000), Ct);
        await q.Queues.DeleteAsync("g", q.Topic.Id, Ct);
        (await ended).Partitions.ShouldHaveSingleItem().Error.ShouldBe(BrokerErrorCode.UnknownQueue);
    });
}
