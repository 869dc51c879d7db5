using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.Rpc.Errors;

namespace StreamHouse.Tests.Groups;

/// <summary>Consumer groups in a cluster of several processes.</summary>
public sealed class GroupShardTests : IAsyncLifetime
{
    private const string Group = "g";

    private ClusterRig _rig = null!;

    public async ValueTask InitializeAsync() => _rig = await ClusterRig.StartAsync();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task A_restarted_coordinator_does_not_send_its_clients_away_before_it_has_its_leases()
    {
        await using ClusterRig rig = await ClusterRig.StartAsync();
        ClusterProcess crashed = await rig.AddAsync("a");
        TopicPartition partition = new((await crashed.Broker.TopicAdmin.CreateAsync("t", 1, null, TopicConfig.Default, Ct)).Id, 0);
        MemberIdentity member = await (await rig.FindCoordinatorAsync("g")).JoinAsync("g");
        crashed.Metadata.Unavailable = true;
        ClusterProcess restarted = await rig.AddAsync("a", joins: false);

        Task<BrokerErrorCode> commit = restarted.CommitAsync("g", member, partition, 7);
        Task<BrokerErrorCode> heartbeat = restarted.Groups.HeartbeatAsync("g", member, Ct).AsTask();
        await restarted.Broker.JoinAsync(new Dictionary<string, string> { ["grpc"] = "a:9000" }, Ct);

        (await commit).ShouldBe(BrokerErrorCode.Overloaded);
        (await heartbeat).ShouldBe(BrokerErrorCode.None);
        (await restarted.CommitAsync("g", member, partition, 7)).ShouldBe(BrokerErrorCode.None);
    }

    [Fact]
    public async Task Each_group_has_one_coordinator_and_the_other_process_names_it()
    {
        ClusterProcess a = await _rig.AddAsync("a");
        ClusterProcess b = await _rig.AddAsync("b");
        await _rig.SettleAsync();
        TopicPartition partition = await CreateTopicAsync(a);
        (await b.Broker.Cluster.ReadAsync(isFresh: true)).ShouldNotBeNull();
        b.Broker.Topics.Find("t").ShouldNotBeNull("it has read the topics of the other process");
        string[] groups = [.. Enumerable.Range(0, 40).Select(i => $"group-{i}")];

        foreach (string group in groups)
        {
            ClusterProcess coordinator = await _rig.FindCoordinatorAsync(group);
            ClusterProcess other = coordinator == a ? b : a;
            (await coordinator.CommitAsync(group, null, partition, 1)).ShouldBe(BrokerErrorCode.None);
            (await other.CommitAsync(group, null, partition, 2)).ShouldBe(BrokerErrorCode.NotLeader);
            BrokerException refusal = await Should.ThrowAsync<BrokerException>(() => other.Groups.FetchOffsetsAsync(group, null, Ct));
            refusal.Message.ShouldContain($"agent '{coordinator.Agent}' at {coordinator.Agent}:9000");
            BrokerErrors.Map(other.Broker, refusal)!.Detail()!.Server.ShouldBe($"{coordinator.Agent}:9000", "clients send the request there");
            (await other.Groups.JoinAsync(GroupRig.Request() with { Group = group }, Ct).Soon()).Error.ShouldBe(BrokerErrorCode.NotLeader);
            (await other.Groups.DeleteGroupsAsync([group], Ct)).ShouldBe([BrokerErrorCode.NotLeader]);
        }
        IReadOnlyList<GroupListing>[] lists = [await a.Groups.ListAsync(GroupFilter.All, Ct), await b.Groups.ListAsync(GroupFilter.All, Ct)];
        lists.ShouldAllBe(l => l.Count > 0);
        lists.SelectMany(l => l).Select(l => l.Group).Order(StringComparer.Ordinal)
            .ShouldBe(groups.Order(StringComparer.Ordinal), "each is listed once");
    }

    [Fact]
    public async Task Members_do_not_notice_the_death_of_their_coordinator()
    {
        await _rig.AddAsync("a");
        await _rig.AddAsync("b");
        await _rig.SettleAsync();
        ClusterProcess coordinator = await _rig.FindCoordinatorAsync(Group);
        TopicPartition partition = await CreateTopicAsync(coordinator);
        MemberIdentity member = await coordinator.JoinAsync(Group);
        (await coordinator.CommitAsync(Group, member, partition, 5)).ShouldBe(BrokerErrorCode.None);

        await _rig.KillAsync(coordinator);
        ClusterProcess next = await _rig.FindCoordinatorAsync(Group);

        next.ShouldNotBe(coordinator);
        (await next.Groups.HeartbeatAsync(Group, member, Ct)).ShouldBe(BrokerErrorCode.None);
        (await next.FetchAsync(Group, partition)).ShouldBe(5);
        (await next.CommitAsync(Group, member, partition, 6)).ShouldBe(BrokerErrorCode.None);
        GroupDescription group = await next.Groups.DescribeAsync(Group, Ct);
        (group.State, group.Generation, group.Members.Single().MemberId).ShouldBe((GroupState.Stable, member.Generation, member.MemberId));
        group.Members[0].Assignment.ToArray().ShouldBe(GroupRig.Bytes("all"));
    }

    [Fact]
    public async Task Coordinator_that_has_lost_its_shard_unnoticed_cannot_write()
    {
        ClusterProcess old = await _rig.AddAsync("old");
        await Eventually.TrueAsync(async () => await old.TryDescribeAsync(Group) == BrokerErrorCode.None);
        TopicPartition partition = await CreateTopicAsync(old);
        MemberIdentity member = await old.JoinAsync(Group);
        old.Metadata.OnCall = call =>
        {
            if (call == nameof(ISessionStore.ReadChangesAsync))
            {
                throw new MetadataUnavailableException("It reads nothing new.");
            }
        };
        await old.Broker.Cluster.ReadAsync(isFresh: true); // A read that began before the fault could see the end of the session.
        await _rig.Store.CloseSessionAsync(old.Broker.Server.Incarnation, Ct);
        ClusterProcess next = await _rig.AddAsync("new");
        await Eventually.TrueAsync(async () => await next.TryDescribeAsync(Group) == BrokerErrorCode.None);
        (await next.CommitAsync(Group, member, partition, 9)).ShouldBe(BrokerErrorCode.None);

        (await old.Groups.HeartbeatAsync(Group, member, Ct)).ShouldBe(BrokerErrorCode.None, "it has not noticed");
        (await old.CommitAsync(Group, member, partition, 3)).ShouldBe(BrokerErrorCode.NotLeader);
        (await old.Groups.LeaveAsync(Group, [new LeavingMember(member.MemberId)], Ct)).Error.ShouldBe(BrokerErrorCode.NotLeader);

        (await next.FetchAsync(Group, partition)).ShouldBe(9);
        (await next.Groups.HeartbeatAsync(Group, member, Ct)).ShouldBe(BrokerErrorCode.None);
    }

    [Fact]
    public async Task Member_that_is_sent_to_the_next_coordinator_finds_it_ready()
    {
        await _rig.AddAsync("a");
        await _rig.AddAsync("b");
        await _rig.SettleAsync();
        ClusterProcess coordinator = await _rig.FindCoordinatorAsync(Group);
        TopicPartition partition = await CreateTopicAsync(coordinator);
        MemberIdentity member = await coordinator.JoinAsync(Group);
        long offset = 1;
        (await coordinator.CommitAsync(Group, member, partition, offset)).ShouldBe(BrokerErrorCode.None);
        Task drained = coordinator.Broker.DrainAsync(Ct);

        BrokerErrorCode outcome;
        while ((outcome = await coordinator.CommitAsync(Group, member, partition, offset + 1)) == BrokerErrorCode.None)
        {
            offset++;
        }
        outcome.ShouldBe(BrokerErrorCode.NotLeader);
        IClusterView view = (await coordinator.Broker.Cluster.ReadAsync(isFresh: true))!;
        string next = view.LeaderOf(coordinator.Groups.ShardOf(Group)!.Value).Node.ShouldNotBeNull().AgentId;
        next.ShouldNotBe(coordinator.Agent);
        ClusterProcess successor = await _rig.FindCoordinatorAsync(Group);

        successor.Agent.ShouldBe(next);
        (await successor.FetchAsync(Group, partition)).ShouldBe(offset);
        (await successor.Groups.HeartbeatAsync(Group, member, Ct)).ShouldBe(BrokerErrorCode.None);
        (await coordinator.Groups.HeartbeatAsync(Group, member, Ct)).ShouldBe(BrokerErrorCode.NotLeader);
        await drained;
    }

    [Fact]
    public async Task Groups_are_refused_until_they_are_loaded()
    {
        ClusterProcess first = await _rig.AddAsync("a");
        await Eventually.TrueAsync(async () => await first.TryDescribeAsync(Group) == BrokerErrorCode.None);
        TopicPartition partition = await CreateTopicAsync(first);
        MemberIdentity member = await first.JoinAsync(Group);
        first.Metadata.Unavailable = true; // Otherwise it could hand over the shard before the fault is set.
        ClusterProcess second = await _rig.AddAsync("b");
        bool isAway = true;
        second.Metadata.OnCall = call =>
        {
            if (isAway && call == nameof(IGroupStore.ListMembersAsync))
            {
                throw new MetadataUnavailableException("away");
            }
        };

        await _rig.KillAsync(first);
        await Eventually.TrueAsync(async () => await second.TryDescribeAsync(Group) == BrokerErrorCode.Overloaded);
        (await second.CommitAsync(Group, member, partition, 5)).ShouldBe(BrokerErrorCode.Overloaded);
        (await second.Groups.HeartbeatAsync(Group, member, Ct)).ShouldBe(BrokerErrorCode.None);
        (await Should.ThrowAsync<BrokerException>(() => second.Groups.ListAsync(GroupFilter.All, Ct))).Code.ShouldBe(BrokerErrorCode.Overloaded);

        isAway = false;
        await Eventually.TrueAsync(async () => await second.CommitAsync(Group, member, partition, 5) == BrokerErrorCode.None);
    }

    [Fact]
    public async Task Only_servers_see_the_shards()
    {
        ClusterProcess process = await _rig.AddAsync("a");
        await CreateTopicAsync(process);

        process.Broker.Topics.List().ShouldHaveSingleItem().Name.ShouldBe("t");
        (process.Broker.Server.Status.Topics, process.Broker.Server.Status.Partitions).ShouldBe((1, 1));
        ClusterReport report = await process.Broker.Cluster.Admin.DescribeAsync(Ct);
        (report.Partitions, report.Agents.Single().Partitions.Single()).ShouldBe((1, new StreamHouse.Client.TopicPartition("t", 0)));
        (await process.Broker.Cluster.Admin.RebalanceAsync(dryRun: true, Ct)).ShouldBeEmpty();
        string hidden = (await _rig.Store.ListTopicsAsync(Ct)).Single(t => t.Name != "t").Name;
        process.Broker.Topics.Find(hidden).ShouldBeNull();
        Should.Throw<BrokerException>(() => process.Broker.TopicAdmin.CheckNew(hidden, 1, null, TopicConfig.Default)).Code
            .ShouldBe(BrokerErrorCode.TopicAlreadyExists);
    }

    [Fact]
    public async Task Every_write_of_a_coordinator_names_its_lease()
    {
        CoordinatorLease lease = new(new TopicPartition(default, GroupShards.NumberOf(Group)), 3, Guid.NewGuid());
        MemoryGroupStore memory = new() { Lease = lease };
        GroupStore store = new(memory, lease);
        StoredGroup group = new(Group, 1, "consumer", null);

        await store.CommitOffsetsAsync(Group, [], transaction: null, Ct);
        await store.SaveGenerationAsync(group, [1], Ct);
        await store.SetEmptiedAsync(Group, null, Ct);
        await store.DeleteOffsetsAsync(Group, [], Ct);
        await store.ExpireAsync(Group, default, Ct);
        await memory.SaveGenerationAsync(new StoredGroup("other", 1, "consumer", null), [1], Ct, lease);

        (await store.ListGroupsAsync(Ct)).ShouldBe([group]);
        (await store.ListMembersAsync(Ct)).ShouldHaveSingleItem().Group.ShouldBe(group);
        (await store.DeleteGroupAsync(Group, Ct)).ShouldBeTrue();
    }

    private static async Task<TopicPartition> CreateTopicAsync(ClusterProcess process) =>
        new((await process.Broker.TopicAdmin.CreateAsync("t", 1, null, TopicConfig.Default, Ct)).Id, 0);
}
