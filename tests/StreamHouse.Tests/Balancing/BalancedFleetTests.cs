using StreamHouse.Broker.Elasticity.Balancing;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;
using PartitionAssignment = StreamHouse.Contracts.Cluster.PartitionAssignment;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Tests.Balancing;

/// <summary>Two agents of a named agent group, and an API server that appends by reference. The tests end each interval by hand.</summary>
public sealed class BalancedFleetTests : IAsyncLifetime
{
    private const string Group = "blue";

    private ClusterRig _rig = null!;
    private ClusterProcess[] _agents = [];
    private ClusterProcess _api = null!;
    private TopicPartition[] _busy = [];

    public async ValueTask InitializeAsync()
    {
        _rig = await ClusterRig.StartAsync();
        BalanceOptions balance = new()
        {
            ReportInterval = TimeSpan.FromHours(1), HotBytesPerSecond = 1, HotAfter = TimeSpan.Zero, IdleBytesPerSecond = 1,
            RelieveAfter = TimeSpan.Zero,
        };
        _rig.Options = _rig.Options with { Balance = balance };
        _agents = [await _rig.AddAsync("a", group: Group), await _rig.AddAsync("b", group: Group)];
        _api = await _rig.AddAsync("api", capacity: 0, group: Group, byReference: true);
        TopicDescription topic = await _api.Broker.TopicAdmin.CreateAsync("t", 4, null, TopicConfig.Default, Ct);
        await SettleAsync();
        _busy = [.. (await ListAsync()).Where(p => p.Leader == "a").Select(p => new TopicPartition(topic.Id, p.Partition.Partition))];
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task An_api_server_shows_loads_and_keys_of_referenced_batches_and_the_plan_while_the_balancer_is_off()
    {
        LoadsInfo loads = null!;

        await UntilAsync(async () =>
            (loads = await _api.Broker.Loads.DescribeAsync(Ct)).Partitions.Count == 2 && (await _api.Broker.Loads.PlanAsync(Ct)).Planned.Count == 1);

        loads.Agents.Select(agent => (agent.Agent, agent.BytesPerSecond > 0)).ShouldBe([("a", true), ("b", false)]);
        loads.Partitions.Select(p => Math.Round(p.LargestKeyShare!.Value, 2)).ShouldBe([0.4, 0.4]);
        (await ListAsync()).ShouldAllBe(p => p.BalancedTo == null);
    }

    [Fact]
    public async Task A_plan_whose_reply_is_lost_is_made_once_and_outlasts_a_rebalance_but_not_a_pin()
    {
        await SetAsync("LOAD");
        Array.ForEach(_agents, agent => agent.Metadata.LosesReplyOf = "StorePlanAsync");

        await UntilAsync(async () => (await ListAsync()).Count(p => p is { BalancedTo: "b", Leader: "b" }) == 1);

        BalanceStepInfo made = (await _api.Broker.Loads.PlanAsync(Ct)).Made.ShouldHaveSingleItem();
        (await _api.Broker.Cluster.Admin.RebalanceAsync(dryRun: false, Ct)).ShouldBeEmpty();
        (await ListAsync()).Count(p => p.BalancedTo == "b").ShouldBe(1);
        await _api.Broker.Cluster.Admin.MoveAsync(_busy[0] with { Partition = made.Partition.Partition }, "a", Ct);
        (await ListAsync()).ShouldAllBe(p => p.BalancedTo == null);
    }

    [Fact]
    public async Task A_wrong_value_of_the_setting_is_refused() =>
        (await Should.ThrowAsync<BrokerException>(SetAsync("on"))).Message.ShouldContain("load or off");

    private Task SetAsync(string value) => _api.Broker.Cluster.ChangeSettingsAsync([new("balance", value)], Ct);

    private async Task<IReadOnlyList<PartitionAssignment>> ListAsync() =>
        (await _api.Broker.Cluster.Admin.ListAssignmentsAsync(new(), Ct)).Assignments;

    private Task SettleAsync() =>
        Eventually.TrueAsync(async () => await ListAsync() is { Count: 4 } all && all.All(p => p.State == AssignmentState.Active));

    // Each interval has one batch for each busy partition.
    private Task UntilAsync(Func<Task<bool>> condition) => Eventually.TrueAsync(async () =>
    {
        await SettleAsync();
        byte[] batch = KeyedBatches.Of(KeyedBatches.Keys(percentOfOne: 40), valueBytes: 100);
        foreach (TopicPartition partition in _busy)
        {
            await _api.Broker.AppendBatch(partition, batch, Acks.All);
        }
        foreach (ClusterProcess agent in _agents)
        {
            await agent.Broker.Cluster.ReadAsync(isFresh: true);
            await agent.Broker.Engine.Balance.Board.ReportAsync(Ct);
        }
        foreach (ClusterProcess agent in _agents)
        {
            (await Xunit.Record.ExceptionAsync(() => agent.Broker.Engine.Balance.Balancer!.RunOnceAsync(Ct)) is null or IOException).ShouldBeTrue();
        }
        return await condition();
    });
}
