using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;
using PartitionAssignment = StreamHouse.Contracts.Cluster.PartitionAssignment;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Tests.Cluster;

/// <summary>What operators learn about a cluster with one partition: its state, since when, and why.</summary>
public sealed class ClusterStateTests
{
    private static readonly TopicDescription Topic = new(new TopicId(Guid.NewGuid()), "t", 1, Durability.Object, TopicConfig.Default, default);
    private static readonly ClusterNode A = Node("a");
    private static readonly ClusterNode B = Node("b");
    private static readonly Lease OfA = new(new TopicPartition(Topic.Id, 0), 1, 1, A.Incarnation, null, 0, 0, false);

    private readonly ManualTimeProvider _time = new();
    private readonly AssignmentHistory _history;
    private ClusterView _view = ClusterView.Unknown;

    public ClusterStateTests() => _history = new AssignmentHistory(_time);

    [Fact]
    public void A_move_keeps_its_time_through_all_steps_and_retries()
    {
        ClusterNode draining = A with { IsDraining = true };
        See(OfA, A).MayBeOlder.ShouldBeTrue();
        See(OfA, draining).Reason.ShouldBe("Its leader is draining, but no other agent can take it.");

        PartitionAssignment moving = See(OfA, draining, B);

        (moving.State, moving.Since, moving.MayBeOlder).ShouldBe((AssignmentState.Moving, _time.GetUtcNow(), false));
        $"{moving.Leader} {moving.Target} {moving.Reason}".ShouldBe("a b Its leader is draining.");
        See(OfA with { Holder = null, Successor = B.Incarnation }, draining, B).Since.ShouldBe(moving.Since);
        See(OfA with { Epoch = 2 }, draining, B).Since.ShouldBe(moving.Since);
        PartitionAssignment arrived = See(OfA with { Epoch = 3, Holder = B.Incarnation }, draining, B);
        arrived.ShouldBe(new PartitionAssignment(new("t", 0), AssignmentState.Active, "b", 3, _time.GetUtcNow(), MayBeOlder: false));
    }

    [Fact]
    public void An_offline_partition_keeps_its_time_while_the_reason_changes()
    {
        See(OfA, A);
        ClusterView old = _view;

        PartitionAssignment offline = See(OfA, Node("api", capacity: 0));

        (offline.State, offline.Since).ShouldBe((AssignmentState.Offline, _time.GetUtcNow()));
        offline.Reason.ShouldBe("Its last leader was 'a'. No agent is running. Start one.");
        _history.Observe(old, Assignment.Compute(old));
        See(OfA, B).ShouldBe(offline with { Target = "b", Reason = "Its last leader was 'a'. Agent 'b' is taking it over." });
    }

    [Fact]
    public void An_agent_without_partitions_has_a_reason()
    {
        SessionReport withoutB = new(null, [B.Incarnation]);

        Reasons(OfA, A, B).ShouldContain("too few partitions");
        Reasons(OfA with { PreferredAgent = "a" }, A, B).ShouldStartWith("b: Partitions are pinned");
        Reasons(OfA, A, B with { IsDraining = true, IsImpaired = true }).ShouldStartWith("b: It has drained itself");
        Reasons(OfA, A, B with { Session = B.Session with { AgentGroup = "prdo" } }).ShouldStartWith("b: No topic belongs to the agent group 'prdo'");
        Reasons(OfA, A with { Report = withoutB }, B, Node("api", 0) with { Report = withoutB }).ShouldStartWith("b: Most other servers cannot");
        _history.At(_view).Describe([]).Require("a").Fault.ShouldBe("It has no connection to b.");
    }

    [Fact]
    public void A_revived_session_is_running_although_the_view_has_not_changed()
    {
        See(OfA, A with { HasExpired = true });

        _history.At(_view).Describe([A]).Require("a").State.ShouldBe(AgentState.Running);
    }

    [Fact]
    public void A_reported_fault_is_one_short_line_and_an_old_check_does_not_count()
    {
        StoreHealth health = new("The store", "uploads", _time, NullLogger.Instance);

        health.CheckFailed("a\0\n" + new string('x', 9000));

        health.RecentError.ShouldBe("a  " + new string('x', 497));
        _time.Advance(TimeSpan.FromMinutes(1));
        health.RecentError.ShouldBeNull();
    }

    [Fact]
    public async Task Watchers_share_one_report()
    {
        int reports = 0;
        ClusterWatch watch = new(() => Task.FromResult(new ClusterReport([], ++reports, [])), TimeSpan.FromSeconds(1), _time);
        CancellationToken ct = TestContext.Current.CancellationToken;

        for (int i = 0; i < 100; i++)
        {
            await watch.WatchAsync(ct).FirstAsync(ct);
        }

        reports.ShouldBe(1);
    }

    private static ClusterNode Node(string name, int capacity = 1) =>
        new(new Session(Guid.NewGuid(), name, new Dictionary<string, string>()) { Capacity = capacity }, 1, false, false, SessionReport.None);

    private PartitionAssignment See(Lease lease, params ClusterNode[] nodes)
    {
        _time.Advance(TimeSpan.FromSeconds(1));
        _view = _view.Apply(new ClusterChanges(_view.Version + 1, false) { Nodes = nodes, Topics = [Topic], Leases = [lease] });
        return _history.At(_view).Assignments.ShouldHaveSingleItem();
    }

    private string Reasons(Lease lease, params ClusterNode[] nodes)
    {
        See(lease, nodes);
        AgentReport idle = _history.At(_view).Describe(nodes).Agents.Where(a => a.Reason is not null).ShouldHaveSingleItem();
        return $"{idle.Node.AgentId}: {idle.Reason}";
    }
}
