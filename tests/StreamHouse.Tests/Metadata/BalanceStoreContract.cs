using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Tests.Metadata;

/// <summary>What every <see cref="IBalanceStore"/> must do.</summary>
public abstract class BalanceStoreContract : MetadataStoreContract
{
    private static readonly Guid Me = Id(1);

    [Fact]
    public async Task A_report_replaces_the_last_one_raises_no_version_and_ends_with_its_session()
    {
        await RegisterAsync(Me, agent: "a");
        await RegisterAsync(Id(2), agent: "b", group: "other");
        MeasuredPartition hot = new(new(new(Id(7)), 3), 900, new(TimeSpan.FromSeconds(90), TimeSpan.FromSeconds(30), 4, 0.25));
        MeasuredLoad load = new(TimeSpan.FromSeconds(30), long.MinValue, 1000, 50, [hot, new(new(new(Id(7)), 0), 100)]);
        long version = (await Store.ReadChangesAsync(0, Ct)).Version;

        await Store.ReportLoadAsync(Me, load with { LedBytesPerSecond = 1 }, Ct);
        foreach (Guid process in new[] { Me, Id(2), Id(3) })
        {
            await Store.ReportLoadAsync(process, load, Ct);
        }
        DateTimeOffset at = Clock.GetUtcNow();
        Clock.Advance(TimeSpan.FromSeconds(5));

        ReportedLoad report = (await Store.ListLoadsAsync("", Ct)).ShouldHaveSingleItem();
        report.Load.Busiest.ShouldBe(load.Busiest);
        report.ShouldBe(new(Me, "a", load with { Busiest = report.Load.Busiest }, at, TimeSpan.FromSeconds(5)));
        (await Store.ReadChangesAsync(0, Ct)).Version.ShouldBe(version);
        await Store.CloseSessionAsync(Me, Ct);
        (await Store.ListLoadsAsync("", Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_plan_is_stored_once_with_its_reasons_and_other_servers_see_its_rows()
    {
        BalancePlan plan = await PlanAsync();
        long version = (await Store.ReadChangesAsync(0, Ct)).Version;

        (await Store.StorePlanAsync(plan, Ct), await Store.StorePlanAsync(plan, Ct)).ShouldBe((true, false));

        (await Store.ReadChangesAsync(version, Ct)).Leases.Select(l => l.BalancedAgent).ShouldBe(["b", "b"]);
        (await Store.ListStepsAsync("", 10, TimeSpan.Zero, Ct)).ShouldBe(
            [new(2, plan.Steps[1], Clock.GetUtcNow(), TimeSpan.Zero), new StoredStep(1, plan.Steps[0], Clock.GetUtcNow(), TimeSpan.Zero)]);
        (await Store.ListStepsAsync("other", 10, TimeSpan.Zero, Ct)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("the shard has another leader")]
    [InlineData("the shard has come back")]
    [InlineData("the session has ended")]
    [InlineData("the author claims to be alone")]
    [InlineData("the balancer is off")]
    [InlineData("a partition is pinned")]
    [InlineData("a partition has moved")]
    [InlineData("the topic is deleted")]
    public async Task A_late_plan_changes_nothing(string meanwhile)
    {
        BalancePlan plan = await PlanAsync();
        (TopicPartition shard, TopicPartition last) = (plan.Shard!.Value.Partition, plan.Rows[^1].Lease.Partition);
        await (meanwhile switch
        {
            "the shard has another leader" => TakeAsync(shard, Id(2)),
            "the shard has come back" => TakeAsync(shard, Me),
            "the session has ended" => Store.CloseSessionAsync(Me, Ct),
            "the author claims to be alone" => Task.FromResult(plan = plan with { Shard = null }),
            "the balancer is off" => SetAsync("balance", "off"),
            "a partition is pinned" => Store.PreferAgentAsync(last, "c", Ct),
            "a partition has moved" => TakeAsync(last, Id(2)),
            _ => Store.DeleteTopicAsync(last.Topic, Ct),
        });

        (await Store.StorePlanAsync(plan, Ct)).ShouldBeFalse();

        (await Store.ListLeasesAsync(Ct)).ShouldAllBe(l => l.BalancedAgent == null);
        (await Store.ListStepsAsync("", 10, TimeSpan.Zero, Ct)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("off")]
    [InlineData(null)]
    public async Task A_pin_clears_one_choice_and_turning_the_balancer_off_clears_those_of_its_agent_group(string? value)
    {
        BalancePlan plan = await PlanAsync();
        await Store.StorePlanAsync(plan, Ct);
        await Store.PreferAgentAsync(plan.Rows[0].Lease.Partition, "c", Ct);
        await SetAsync("other/balance", value);
        await SetAsync("balance", "load");
        (await Store.ListLeasesAsync(Ct)).Where(l => l.BalancedAgent is not null).Select(l => l.Partition).ShouldBe([plan.Rows[1].Lease.Partition]);
        long version = (await Store.ReadChangesAsync(0, Ct)).Version;

        await SetAsync("balance", value);

        (await Store.ReadChangesAsync(version, Ct)).Leases.ShouldHaveSingleItem().BalancedAgent.ShouldBeNull();
    }

    [Fact]
    public async Task A_move_of_a_replica_needs_the_last_revision()
    {
        BalancePlan plan = await PlanAsync();
        await Store.CloseSessionAsync(Me, Ct);
        Session agent = new(Me, "a", new Dictionary<string, string>());
        await Store.RegisterSessionAsync(agent, null, Ct);
        TopicDescription topic = new(new(Id(9)), "replicated", 1, Durability.Quorum, TopicConfig.Default, Clock.GetUtcNow());
        await Store.CreateQuorumTopicAsync(topic, [ReplicaSet.Found([1, 2, 3])], Ct);
        Lease row = await ReadLeaseAsync(new(topic.Id, 0));
        plan = plan with { Rows = [new(new(row.Partition, row.Epoch), "d", ReplicaChange.Of(row, row.Replicas!.MoveTo([4, 2, 3], row.Epoch)))] };

        (await Store.StorePlanAsync(plan, Ct), await Store.StorePlanAsync(plan with { After = 2 }, Ct)).ShouldBe((true, false));

        row = await ReadLeaseAsync(row.Partition);
        (row.BalancedAgent, row.Replicas!.Revision).ShouldBe(("d", 2));
        row.Replicas.WantedHolders().ShouldBe([4, 2, 3]);
    }

    [Fact]
    public async Task The_history_is_bounded_and_lists_recent_steps_beyond_the_count()
    {
        BalancePlan plan = await PlanAsync() with { Rows = [] };
        BalanceStep refused = plan.Steps[0] with { Action = BalanceStepKind.SplitTopic, To = null, Refusal = "It is compacted." };
        await Store.StorePlanAsync(plan with { Steps = [.. Enumerable.Repeat(refused, BalanceSql.StepsMax)] }, Ct);
        Clock.Advance(TimeSpan.FromMinutes(11));
        await Store.StorePlanAsync(plan with { After = BalanceSql.StepsMax }, Ct);

        (await Store.ListStepsAsync("", 1, TimeSpan.FromMinutes(10), Ct)).Count.ShouldBe(2);
        IReadOnlyList<StoredStep> all = await Store.ListStepsAsync("", 10_000, TimeSpan.Zero, Ct);
        (all.Count, all[^1].Number, all[^1].Step, all[^1].Age).ShouldBe((BalanceSql.StepsMax, 3, refused, TimeSpan.FromMinutes(11)));
    }

    private Task SetAsync(string name, string? value) => Store.ChangeSettingsAsync(new Dictionary<string, string?> { [name] = value }, Ct);

    private async Task<BalancePlan> PlanAsync()
    {
        await SetAsync("balance", "load");
        Lease shard = await TakeAsync(new((await CreateTopicAsync("shards")).Id, 0), Me);
        Lease[] rows = await LedPartitionsAsync(2);
        return new BalancePlan(
            "", Me, new(shard.Partition, shard.Epoch), After: 0,
            [.. rows.Select(row => new BalanceStep(BalanceStepKind.MovePartition, row.Partition, "led", "a", "b", 1000, "'a' is overloaded."))],
            [.. rows.Select(row => new BalancedRow(new(row.Partition, row.Epoch), "b", null))]);
    }
}

public sealed class SqliteMemoryBalanceTests : BalanceStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresBalanceTests : BalanceStoreContract;
