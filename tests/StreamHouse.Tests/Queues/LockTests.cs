using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.Tests.Support;
using static StreamHouse.Contracts.Queues.AcknowledgeType;

namespace StreamHouse.Tests.Queues;

/// <summary>What becomes of held records when their leader changes, or their session ends.</summary>
public sealed class LockTests
{
    [Fact]
    public void Lock_keeps_its_deadline_through_restarts() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a");
        await q.ExpectAsync("a");
        long taken = q.NowMs;
        for (int i = 0; i < 3; i++)
        {
            await q.ExpectAsync("", waitMs: 8000);
            await q.Engine.CrashAsync();
        }

        await q.ExpectAsync("a#2", waitMs: 40_000);

        (q.NowMs - taken).ShouldBeInRange(30_000, 30_100);
    });

    [Fact]
    public void Worker_can_still_accept_right_after_an_outage_beyond_its_lock() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a b");
        List<Delivery> taken = await q.ExpectAsync("a b");

        await q.Engine.RestartAsync(() => OneThread.PassAsync(60_000));

        await q.SettleAsync(Accept, taken[0]);
        await q.ExpectAsync("b#2", waitMs: 2100);
    });

    [Theory]
    [InlineData("none", 1)]
    [InlineData("key", 0)]
    public void Records_of_Kafka_clients_return_at_a_new_leader_unless_keys_are_ordered(string order, int returned) =>
        QueueRig.Run($"streamhouse.order={order} streamhouse.retry.backoff.ms=5000", async q =>
        {
            await q.SendAsync("a b");
            await q.TakeAsync(q.Request(max: 1) with { FindsLeaders = true });
            await q.ExpectAsync("b");

            await q.Engine.RestartAsync();

            (await q.TakeAsync()).Select(d => d.Value).ShouldBe(Enumerable.Repeat("a", returned));
        });

    [Fact]
    public void Changes_of_the_leader_kill_no_record_of_a_Kafka_client() => QueueRig.Run("share.delivery.count.limit=2", async q =>
    {
        await q.SendAsync("a");
        foreach (int count in (int[])[1, 2, 2, 2])
        {
            (await q.TakeAsync(q.Request() with { FindsLeaders = true })).ShouldHaveSingleItem().Count.ShouldBe(count);
            await q.Engine.RestartAsync();
        }
    });

    [Fact]
    public void Load_by_the_same_leader_keeps_the_records_of_Kafka_clients() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a");
        List<Delivery> taken = await q.TakeAsync(q.Request() with { FindsLeaders = true });
        q.Engine.Metadata.Unavailable = true;
        (await q.TrySettleAsync(Renew, taken)).ShouldBe(BrokerErrorCode.TimedOut);
        q.Engine.Metadata.Unavailable = false;

        await q.ExpectAsync("");
        await q.SettleAsync(Accept, taken);
    });

    [Theory]
    [InlineData("none")]
    [InlineData("key")]
    public void Crash_kills_no_job_that_was_fetched_ahead(string order) => QueueRig.Run($"streamhouse.order={order}", async q =>
    {
        await q.SetAsync("share.delivery.count.limit=2");
        await q.SendAsync("poison healthy");
        await q.SettleAsync(Release, await q.ExpectAsync("poison healthy"));
        TakeRequest member = q.Request();
        (await q.TakeAsync(member)).ShouldHaveSingleItem().Value.ShouldBe("poison");
        (await q.TakeAsync(member)).ShouldHaveSingleItem().Value.ShouldBe("healthy");

        await q.Queues.SettleAsync("g", [new(new(q.Topic.Id, 0), member.Terms.Holder, SettlementKind.Disconnected, [])], Ct);

        await q.SettleAsync(Accept, await q.ExpectAsync("healthy#2", waitMs: 31_000));
        await q.UntilAsync(new() { Dead = 1 });
    });

    [Theory]
    [InlineData(SettlementKind.Closed, "a#2")]
    [InlineData(SettlementKind.Disconnected, "")]
    public void Only_a_broken_session_backs_off(SettlementKind end, string next) => QueueRig.Run("streamhouse.retry.backoff.ms=5000", async q =>
    {
        await q.SendAsync("a");
        Delivery held = (await q.ExpectAsync("a"))[0];

        await q.Queues.SettleAsync("g", [new(new(q.Topic.Id, 0), held.Holder, end, [])], Ct);

        await q.ExpectAsync(next);
    });
}
