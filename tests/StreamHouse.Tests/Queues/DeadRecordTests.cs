using StreamHouse.Broker;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;
using static StreamHouse.Contracts.Queues.AcknowledgeType;

namespace StreamHouse.Tests.Queues;

/// <summary>Dead and expired records after the log has lost them.</summary>
public sealed class DeadRecordTests
{
    private const string Copying = "errors.deadletterqueue.topic.name=dead errors.deadletterqueue.copy.record.enable=true";

    private static BrokerOptions EagerRetention => EngineRig.Options with { Lifecycle = new() { RetentionInterval = TimeSpan.FromSeconds(1) } };

    [Fact]
    public void Dead_record_outlives_the_retention_and_returns_from_its_letter() => QueueRig.Run(Copying, async q =>
    {
        await q.SendAsync("a b c");
        List<Delivery> taken = await q.TakeAsync();
        await q.SettleAsync(Accept, taken[0]);
        await q.SettleAsync(Reject, taken[1], taken[2]);
        await ExpireAsync(q, 3);
        await q.Engine.RestartAsync();
        await q.ExpectAsync("");
        (await q.DescribeAsync()).Counts.ShouldBe(new() { Dead = 2 });

        (await RedriveAsync(q)).ShouldBe(2);
        await q.Engine.RestartAsync();

        taken = await q.ExpectAsync("b c");
        taken.Select(d => d.Offset).ShouldBe([1, 2]);
        await q.SettleAsync(Accept, taken[0]);
        await q.SettleAsync(Reject, taken[1]);
        await q.UntilAsync(new() { Dead = 1 });
        (await RedriveAsync(q)).ShouldBe(1);
        await q.ExpectAsync("c");
        q.Engine.Status(q.Topic).HighWatermark.ShouldBe(3);
    }, EagerRetention);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Record_that_died_without_a_letter_gets_one_before_the_retention(bool isRedriven) => QueueRig.Run("", async q =>
    {
        await q.SendAsync("a b");
        await q.SettleAsync(Reject, await q.ExpectAsync("a", max: 1));
        await (isRedriven ? RedriveAsync(q) : Task.CompletedTask);
        await q.SetAsync(Copying);
        await q.Engine.RestartAsync();

        await ExpireAsync(q, 2);

        (await q.ReadLettersAsync()).Select(letter => letter[2..]).ShouldBe(["a", "b"], ignoreOrder: true);
        (await RedriveAsync(q)).ShouldBe(2);
        await q.ExpectAsync("a b");
    }, EagerRetention);

    [Fact]
    public void Finished_queue_gets_only_the_missing_letters_and_none_that_were_deleted() => QueueRig.Run(Copying, async q =>
    {
        await q.SendAsync("deleted bare");
        await q.SettleAsync(Reject, await q.ExpectAsync("deleted", max: 1));
        await q.UntilAsync(new() { Ready = 1, Dead = 1 });
        await q.Engine.Broker.Partitions.DeleteRecordsAsync(new(q.Engine.Broker.Topics.Find("dead")!.Id, 0), 1, Ct);
        await q.SetAsync($"{QueueRules.DeadLettersName}=");
        await q.SettleAsync(Reject, await q.ExpectAsync("bare"));
        await q.SetAsync(Copying);
        await q.Engine.RestartAsync();

        await ExpireAsync(q, 2);

        (await q.DescribeAsync()).Counts.ShouldBe(new() { Dead = 2 });
        (await RedriveAsync(q)).ShouldBe(1);
        await q.ExpectAsync("bare");
    }, EagerRetention);

    [Fact]
    public void Retention_waits_until_expired_records_have_their_letters() => QueueRig.Run(Copying, async q =>
    {
        await q.ConfigureAsync("dead", QueueRules.TakesDeadLettersName, "false");
        await q.SendAsync("a b");
        await q.SettleAsync(Accept, await q.ExpectAsync("a", max: 1));
        await q.SendAsync("c");
        await q.ConfigureAsync("t", "retention.ms", "1000");
        await q.Engine.TierAsync(q.Topic);
        await q.UntilAsync(new() { Rejected = 2 });
        await OneThread.PassAsync(10_000);
        q.Engine.Status(q.Topic).LogStartOffset.ShouldBe(1);

        await q.ConfigureAsync("dead", QueueRules.TakesDeadLettersName, "true");

        await ExpireAsync(q, 3);
        (await q.DescribeAsync()).Counts.ShouldBe(new() { Expired = 2 });
        (await q.ReadLettersAsync()).ShouldBe(["0:b", "1:c"]);
        (await RedriveAsync(q)).ShouldBe(2);
        await q.SettleAsync(Accept, await q.ExpectAsync("b c"));
        (await q.DescribeAsync()).Counts.ShouldBe(default);
    }, EagerRetention);

    [Fact]
    public void Trimmed_records_get_letters_without_copies_and_stay_until_a_discard() => QueueRig.Run(Copying, async q =>
    {
        await q.SendAsync("a b");
        await q.SettleAsync(Reject, await q.ExpectAsync("a", max: 1));
        await q.SendAsync("c");
        await q.UntilAsync(new() { Ready = 2, Dead = 1 });

        await q.Engine.Broker.Partitions.DeleteRecordsAsync(new(q.Topic.Id, 0), 3, Ct);

        await q.UntilAsync(new() { Dead = 1, Expired = 2 });
        (await q.ReadLettersAsync()).ShouldBe(["0:a", "1:", "2:"]);
        (await RedriveAsync(q)).ShouldBe(1);
        await q.SettleAsync(Accept, await q.ExpectAsync("a"));
        (await q.Queues.DiscardAsync("g", new(q.Topic.Id, 0), 0, 1, Ct)).ShouldBe(1);
        await q.Engine.RestartAsync();
        await q.ExpectAsync("");
        (await q.DescribeAsync()).Counts.ShouldBe(new() { Expired = 1 });
    });

    [Fact]
    public void Redriven_record_whose_letter_is_gone_is_dead_again_and_holds_up_no_other() => QueueRig.Run(Copying, async q =>
    {
        await q.SendAsync("a");
        await q.SettleAsync(Reject, await q.TakeAsync());
        await ExpireAsync(q, 1);
        (await RedriveAsync(q)).ShouldBe(1);
        await q.SendAsync("b");

        await q.Engine.Broker.Partitions.DeleteRecordsAsync(new(q.Engine.Broker.Topics.Find("dead")!.Id, 0), 1, Ct);

        await q.ExpectAsync("b");
        (await q.DescribeAsync()).Counts.ShouldBe(new() { Held = 1, Dead = 1 });
    }, EagerRetention);

    [Fact]
    public void Redrive_waits_for_a_letter_that_is_late_but_not_for_one_that_is_stuck() => QueueRig.Run(Copying, async q =>
    {
        await q.ConfigureAsync("dead", QueueRules.TakesDeadLettersName, "false");
        await q.SendAsync("a");
        await q.SettleAsync(Reject, await q.TakeAsync());
        Task<long> redrive = RedriveAsync(q);
        await OneThread.PassAsync(500);
        await q.ConfigureAsync("dead", QueueRules.TakesDeadLettersName, "true");
        (await redrive).ShouldBe(1);

        await q.ConfigureAsync("dead", QueueRules.TakesDeadLettersName, "false");
        await q.SettleAsync(Reject, await q.ExpectAsync("a"));
        await OneThread.PassAsync(5000);
        long began = q.NowMs;
        (await RedriveAsync(q), q.NowMs - began < 500).ShouldBe((0, true));
    });

    [Fact]
    public void Letters_expire_only_if_somebody_sets_a_retention()
    {
        TopicConfig letters = TopicConfig.Default.With(QueueRules.TakesDeadLettersName, "true");

        (letters.RetentionMs, letters["retention.ms"], letters.With("retention.ms", "5").RetentionMs).ShouldBe((-1, "-1", 5));
    }

    [Theory]
    [InlineData("true", "604800000")]
    [InlineData("false", "-1")]
    public void Mirror_of_letters_gets_the_retention_of_its_source_in_one_step(string takesLetters, string retention)
    {
        TopicConfig local = TopicConfig.Default.With(QueueRules.TakesDeadLettersName, "true");
        Dictionary<string, string> source = new() { [QueueRules.TakesDeadLettersName] = takesLetters, ["retention.ms"] = retention };

        local.Apply(FollowedSettings.Compare(local, source))["retention.ms"].ShouldBe(retention);
    }

    private static Task<long> RedriveAsync(QueueRig q) => q.Queues.RedriveAsync("g", new(q.Topic.Id, 0), 0, long.MaxValue, Ct);

    private static async Task ExpireAsync(QueueRig q, long logStart)
    {
        await q.ConfigureAsync("t", "retention.ms", "1000");
        await q.Engine.TierAsync(q.Topic);
        await OneThread.UntilAsync(() => Task.FromResult(q.Engine.Status(q.Topic).LogStartOffset == logStart), stepMs: 500);
    }
}
