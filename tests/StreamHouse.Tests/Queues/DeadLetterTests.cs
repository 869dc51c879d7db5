using StreamHouse.Contracts.Groups;
using StreamHouse.Tests.Support;
using static StreamHouse.Contracts.Queues.AcknowledgeType;

namespace StreamHouse.Tests.Queues;

/// <summary>Dead letters and redrives.</summary>
public sealed class DeadLetterTests
{
    private const string Copying = "errors.deadletterqueue.topic.name=dead errors.deadletterqueue.copy.record.enable=true";

    [Fact]
    public void Record_that_kills_the_server_reaches_the_dead_letters() => QueueRig.Run(Copying, async q =>
    {
        await q.SetAsync("share.record.lock.duration.ms=15000");
        await q.SendAsync("poison");
        for (int count = 1; count <= 5; count++)
        {
            (await q.TakeAsync(waitMs: 40_000)).ShouldHaveSingleItem().Count.ShouldBe(count);
            await q.Engine.CrashAsync();
        }

        await q.UntilAsync(new() { Dead = 1 });

        (await q.ReadLettersAsync()).ShouldBe(["0:poison"]);
    });

    [Fact]
    public void Rejected_record_waits_until_the_target_takes_letters() => QueueRig.Run(Copying, async q =>
    {
        await q.ConfigureAsync("dead", QueueRules.TakesDeadLettersName, "false");
        await q.SendAsync("a");
        await q.SettleAsync(Reject, await q.ExpectAsync("a"));
        await q.Engine.RestartAsync();
        await OneThread.PassAsync(10_000);
        (await q.DescribeAsync()).Counts.ShouldBe(new() { Rejected = 1 });
        (await q.DescribeAsync()).Warnings.ShouldHaveSingleItem().ShouldContain("group.enable=true");

        await q.ConfigureAsync("dead", QueueRules.TakesDeadLettersName, "true");

        await q.UntilAsync(new() { Dead = 1 });
        (await q.ReadLettersAsync()).ShouldBe(["0:a"]);
    });

    [Fact]
    public void Only_the_copy_that_is_too_large_is_left_out() => QueueRig.Run(Copying, async q =>
    {
        await q.ConfigureAsync("dead", "max.message.bytes", "1000");
        await q.SendAsync($"a {new string('b', 2000)} c d");

        await q.SettleAsync(Reject, await q.TakeAsync());

        await q.UntilAsync(new() { Dead = 4 });
        (await q.ReadLettersAsync()).ShouldBe(["0:a", "1:", "2:c", "3:d"]);
    });

    [Fact]
    public void Redrive_reopens_only_dead_records_and_only_once() => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a b c");
        List<Delivery> taken = await q.TakeAsync();
        await q.SettleAsync(Reject, taken[0], taken[2]);
        await q.SettleAsync(Accept, taken[1]);

        (await q.Queues.RedriveAsync("g", new(q.Topic.Id, 0), 0, 1, Ct)).ShouldBe(1);
        await q.SettleAsync(Accept, await q.ExpectAsync("a"));
        (await q.Queues.RedriveAsync("g", new(q.Topic.Id, 0), 0, long.MaxValue, Ct)).ShouldBe(1);

        await q.ExpectAsync("c");
    });
}
