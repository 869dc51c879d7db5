using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Insight;
using static StreamHouse.Tests.Nodes.ScriptedNodes;
using NodeSeat = StreamHouse.Contracts.Cluster.NodeSeat;
using NodeState = StreamHouse.Contracts.Cluster.NodeState;

namespace StreamHouse.Tests.Nodes;

/// <summary>What health, readiness and the check of a node conclude from voters, replicas and copies.</summary>
public sealed class StopCheckTests
{
    private static readonly TopicDescription Topic = new(new(Guid.NewGuid()), "t", 1, Durability.Quorum, TopicConfig.Parse([]), default);
    private static readonly ReplicaSet Whole = ReplicaSet.Found([1, 2, 3]);

    [Fact]
    public void A_node_may_stop_only_while_the_others_have_votes_replicas_and_copies()
    {
        Judge(Counted(), Whole).ShouldBe("");
        Judge(Counted(Node(1) with { IsLive = false }), Whole).ShouldBe("");
        Judge(Counted(Node(2) with { IsLive = false }), Whole).ShouldBe("voters replicas");
        Judge(Counted(Node(2) with { IsStalled = true }), Whole).ShouldBe("voters replicas");
        Judge(Counted(Node(2) with { EntriesBehind = 500 }), Whole).ShouldBe("voters");
        Judge(Counted(Node(2) with { State = NodeState.Left }, Node(4) with { Name = "node-2", Seat = NodeSeat.Learner }), Whole).ShouldBe("voters");
        Judge(Counted() with { Leader = null }, Whole).ShouldBe("voters");
        Judge(Counted(), Whole with { Lagging = [3] }).ShouldBe("replicas");
        Judge(null, Whole with { Lagging = [3] }).ShouldBe("replicas");
        Judge(Counted(), ReplicaSet.Found([1])).ShouldBe("replicas?");
        Judge(Counted(Node(1) with { ScarceObjects = 7 }), Whole).ShouldBe("copies");
        Judge(Counted(Node(1) with { ScarceObjects = null }), Whole).ShouldBe("copies");
        Judge(Healthy with { MissingCopies = 1 }, Whole).ShouldBe("copies", "An older leader counts only the missing copies.");
        Judge(Counted() with { LostObjects = 1 }, Whole).ShouldBe("copies?");

        new StopCheck(null, ViewOf(Whole)) { SilentHolders = [2] }.Judge(null).Select(v => v.MayStop).ShouldBe([false, true, false]);
        new StopCheck(null, ViewOf(Whole)) { HasParkedObjects = true }.Judge(null).ShouldAllBe(v => v.MayStop && v.Obstacles.Single().WaitHelps);

        static string Judge(NodesReport? nodes, ReplicaSet replicas) => string.Join(
            ' ', new StopCheck(nodes, ViewOf(replicas)).Judge("node-1").Single().Obstacles.Select(o => o.Kind + (o.BlocksStop ? "" : "?")));
    }

    [Fact]
    public void A_move_without_a_leader_names_the_recovery() =>
        new StopCheck(null, ViewOf(Whole with { Step = MoveStep.Waiting }, running: 0)).Judge("node-1").Single().Obstacles
            .ShouldHaveSingleItem().Detail.ShouldContain("partition recover");

    [Fact]
    public void A_started_node_is_unready_until_it_has_caught_up_once_unless_all_others_are_behind_too()
    {
        ReplicaSet replicas = Whole;
        CatchUp node = new("node-2", () => ViewOf(replicas), () => IdOf(2));
        NodeReport[] behind = [.. Enumerable.Range(1, 3).Select(id => Node(id) with { OwedCopies = 4 })];

        node.Explain(Counted(behind)).ShouldBeNull();
        node.Explain(Counted(behind[1])).ShouldBe("Repair still has to copy 4 objects.");
        replicas = Whole with { Lagging = [2] };
        node.Explain(Counted()).ShouldBe("Its replicas of t/0 are not in sync.");
        replicas = Whole;
        node.Explain(Counted()).ShouldBeNull();
        node.Explain(Counted(behind[1])).ShouldBeNull();
    }

    [Fact]
    public void A_node_that_has_caught_up_without_a_probe_stays_ready_during_a_later_fault()
    {
        ReplicaSet replicas = Whole;
        CatchUp node = new("node-2", () => ViewOf(replicas), () => IdOf(2));

        node.Observe(() => Counted(), TimeProvider.System);
        replicas = Whole with { Lagging = [2] };

        node.Explain(Counted()).ShouldBeNull();
    }

    [Fact]
    public void A_started_agent_of_a_fleet_is_unready_until_its_replicas_are_in_sync()
    {
        ReplicaSet replicas = Whole with { Lagging = [2] };
        CatchUp agent = new("node-2", () => ViewOf(replicas), () => IdOf(2));

        agent.Explain(null).ShouldBe("Its replicas of t/0 are not in sync.");
        new CatchUp("node-3", () => ViewOf(Whole, running: 2), () => IdOf(3)).Explain(null).ShouldBe("It has not joined yet.");
        new CatchUp("node-1", () => ViewOf(Whole, running: 0), () => IdOf(1)).Explain(null).ShouldBeNull();
        replicas = Whole;
        agent.Explain(null).ShouldBeNull();
    }

    [Fact]
    public void A_leave_names_the_partition_that_has_no_leader_and_the_cure() =>
        new StopCheck(null, ViewOf(ReplicaSet.Found([3]), running: 2)).ExplainLeave("node-3")!.ShouldMatch("t/0.*streamctl partition recover");

    [Fact]
    public void The_rise_to_the_default_factor_is_under_replication_and_no_move_to_undo()
    {
        ReplicaSet filling = MovePlan.Repair(ViewOf(ReplicaSet.Found([1]) with { HasDefaultFactor = true }), [], defaultFactor: 3).Single().Replicas;

        Describe(filling).IsUnderReplicated.ShouldBeTrue();
        Describe(filling.Settle()).FormerAgents.ShouldBeEmpty();
        Describe(filling.Settle() with { HasDefaultFactor = false }).FormerAgents.ShouldBe(["node-1"]);
        Describe(filling.Settle().Choose([3, 2, 1], epoch: 1)).FormerAgents.ShouldBeEmpty("A new order, or the same factor, is no move.");
        Describe(filling.Settle().Choose([2], epoch: 1)).FormerAgents.Count.ShouldBe(3);

        static PartitionReplicas Describe(ReplicaSet replicas) => ViewOf(replicas).ReplicasOf(new(Topic.Id, 0))!;
    }

    [Fact]
    public void Health_names_lost_objects_missing_copies_fragile_topics_and_a_wrong_clock()
    {
        Failing(Counted(), Whole).ShouldBeNull();
        Failing(Counted() with { LostObjects = 1 }, Whole)!.Error!.ShouldStartWith("An object has no sound copy");
        Failing(Counted() with { LostObjects = 2 }, Whole)!.Error!.ShouldStartWith("2 objects have no sound copy");
        Failing(Counted() with { MissingCopies = 1 }, Whole)!.Error!.ShouldStartWith("A copy of an object is missing");
        Failing(Counted() with { MissingCopies = 2 }, Whole)!.Error!.ShouldStartWith("2 copies of objects are missing");
        Failing(Counted() with { MissingCopies = 1 }, Whole)!.Error!.ShouldStartWith("A copy of an object is missing");
        Failing(Counted(), ReplicaSet.Found([1]))!.Error!.ShouldContain("fewer than 3 replicas: t.");
        Failing(Counted(Node(2) with { IsContradicted = true, Progress = "The cure." }), Whole)!.Error.ShouldBe("The cure.");
        Failing(Counted(), Whole, stepsAhead: 1_296_000)!.Agents.ShouldBe(["node-1"]);

        static FleetCheck? Failing(NodesReport nodes, ReplicaSet replicas, long stepsAhead = 0)
        {
            ClusterView view = ViewOf(replicas);
            ClusterSummary cluster = new AssignmentHistory(TimeProvider.System).At(view).Summary;
            FleetHealth health = FleetChecks.Judge(cluster, [.. cluster.Agents.Select((a, i) => new ServerState(
                a, new(new(i == 0 ? stepsAhead : 0, [], default, [], []), new(HealthState.Ready, []), new(default, [])), null))], nodes);
            FleetCheck? failing = health.Checks.SingleOrDefault(c => c.Error is not null);
            health.State.ShouldBe(failing is null ? HealthState.Ready : HealthState.Degraded);
            return failing;
        }
    }

    private static Guid IdOf(int node) => new(node, 0, 0, new byte[8]);

    private static NodeReport Node(int id) => Voter(id) with { ScarceObjects = 0, OwedCopies = 0 };

    private static NodesReport Counted(params NodeReport[] nodes) =>
        With([.. nodes, Node(1), Node(2), Node(3)]) with { CountsScarcity = true };

    private static ClusterView ViewOf(ReplicaSet replicas, int running = 3)
    {
        ClusterNode[] servers = [.. Enumerable.Range(1, running).Select(
            n => new ClusterNode(new(IdOf(n), $"node-{n}", new Dictionary<string, string>()) { Holder = n }, n, false, false, SessionReport.None))];
        Guid? leader = servers.ElementAtOrDefault(replicas.Wanted[0].Holder - 1)?.Incarnation;
        return ClusterView.Unknown.Apply(new(1, false)
        {
            Nodes = servers,
            Topics = [Topic],
            Holders = [.. Enumerable.Range(1, 3).Select(n => new ReplicaHolder(n, $"node-{n}", n, "", ""))],
            Leases = [new Lease(new(Topic.Id, 0), 0, 1, leader, null, 0, 0, false) { Replicas = replicas }],
        });
    }
}
