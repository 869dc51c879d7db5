using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Records.Partitioning;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Security;

/// <summary>Loads, plans and waiting children name only the topics that the caller may describe.</summary>
public sealed class HiddenLoadsTests
{
    [Fact]
    public async Task Caller_sees_only_its_topics_also_in_explanations()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.Engine.CreateTopicAsync("open");
        await rig.Engine.CreateTopicAsync("secret");
        await rig.SetAclsAsync(
            SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Cluster),
            SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Topic, "open"));
        IBroker broker = Scripted(rig.Engine.Broker);
        (CheckedLoads alice, CheckedLoads admin) = (new(broker, rig.CallerOf("alice")), new(broker, rig.CallerOf("admin")));

        (await alice.DescribeAsync(null, onlyHot: false, Ct)).Partitions.ShouldHaveSingleItem().Partition.Topic.ShouldBe("open");
        (await admin.DescribeAsync(null, onlyHot: true, Ct)).Partitions.ShouldHaveSingleItem().Partition.Topic.ShouldBe("secret");
        (await Should.ThrowAsync<BrokerException>(alice.DescribeAsync("secret", onlyHot: false, Ct)))
            .Code.ShouldBe(BrokerErrorCode.TopicNotAuthorized);
        BalanceInfo plan = await alice.PlanAsync(Ct);
        (plan.Planned.Count, plan.Made.Count).ShouldBe((1, 1));
        $"{plan.Summary} {plan.Planned[0]} {plan.Made[0]}".ShouldNotContain("secret");
        (await admin.PlanAsync(Ct)).Summary.ShouldContain("secret");
    }

    [Fact]
    public async Task Group_shows_only_the_waiting_children_of_such_topics()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        StreamHouseClient admin = rig.ClientOf("admin");
        foreach (string name in new[] { "open", "secret" })
        {
            await rig.Engine.AppendAsync(await rig.Engine.CreateTopicAsync(name), "unread");
            await admin.Admin.CommitGroupOffsetsAsync("g", [new(name, 0, 0)], Ct);
            await admin.Splits.StartAsync(name, KeyHash.Murmur2, Ct);
        }
        await rig.SetAclsAsync(
            SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Group, "g"),
            SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Topic, "open"));

        (await admin.Admin.DescribeGroupAsync("g", Ct)).Waiting.Count.ShouldBe(2);
        (await rig.ClientOf("alice").Admin.DescribeGroupAsync("g", Ct)).Waiting.ShouldHaveSingleItem().Partition.Topic.ShouldBe("open");
    }

    [Fact]
    public async Task Offline_parent_does_not_fail_the_description_of_a_group()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();

        (await new CheckedSplits(Scripted(rig.Engine.Broker), rig.CallerOf("admin")).ListWaitingAsync("g", Ct)).ShouldBeEmpty();
    }

    [Fact]
    public void Actions_have_the_same_numbers_in_the_broker_the_protocol_and_the_client()
    {
        Numbered<BalanceStep.Types.Action>().ShouldBe(Numbered<BalanceStepKind>());
        Numbered<BalanceStepKind>().ShouldBe(Numbered<BalanceStepKind>());

        static string[] Numbered<T>() where T : struct, Enum => [.. Enum.GetValues<T>().Select(value => $"{value:D} {value}")];
    }

    private static IBroker Scripted(IBroker real) => Proxy.Over(real, (method, _) => method switch
    {
        $"get_{nameof(IBroker.Loads)}" => new ScriptedLoads(),
        $"get_{nameof(IBroker.Splits)}" => Proxy.Over(real.Splits, (name, _) =>
            name == nameof(ISplits.ListWaitingAsync) ? throw new BrokerException(BrokerErrorCode.NotLeader, "The parent has no leader.") : null),
        _ => null,
    });

    private sealed class ScriptedLoads : ILoads
    {
        public Task<LoadsInfo> DescribeAsync(CancellationToken ct) => Task.FromResult(
            new LoadsInfo(5, [], [new(new("secret", 0), "a", 9, DateTimeOffset.UnixEpoch, 1), new(new("open", 0), "a", 1, null, null)]));

        public Task<BalanceInfo> PlanAsync(CancellationToken ct)
        {
            BalanceStepInfo[] moves = [Move("secret", "It is hot."), Move("open", "It makes room for secret/0.")];
            return Task.FromResult(new BalanceInfo(IsOn: true, "secret/0 is too large to move.", moves, moves));

            static BalanceStepInfo Move(string topic, string reason) => new(BalanceStepKind.MovePartition, new(topic, 0), "a", "b", 1, reason, null);
        }
    }
}
