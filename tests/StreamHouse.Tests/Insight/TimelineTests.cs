using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Insight;

/// <summary>What a server makes of the views that it sees, also if it misses some.</summary>
public sealed class TimelineTests
{
    private const int Partitions = 20;

    private static readonly TopicDescription Topic =
        new(new TopicId(Guid.NewGuid()), "t", Partitions, Durability.Object, TopicConfig.Default, default);
    private static readonly ClusterNode A = Node("a");
    private static readonly ClusterNode B = Node("b");

    private readonly ManualTimeProvider _clock = new();
    private readonly AssignmentHistory _history;
    private ClusterView _view = ClusterView.Unknown;

    public TimelineTests()
    {
        _history = new AssignmentHistory(_clock);
        See(OfAll(A, epoch: 1), A);
    }

    private IEnumerable<string> Events => _history.ReadTimeline().Events.Select(e => $"{e.Kind} {e.From}>{e.Agent} {e.Partitions}");

    [Fact]
    public void Drain_in_two_rounds_is_one_hand_over_that_names_a_few_partitions()
    {
        ClusterNode draining = A with { IsDraining = true };
        See([], draining, B);
        _history.At(_view).Summary.Moving.ShouldBe(Partitions);
        See(OfAll(A, 1).Select(l => l with { Holder = null, Successor = B.Incarnation }), draining, B);
        See(OfAll(B, 2).Take(5), draining, B);
        See(OfAll(B, 2), draining, B);
        See([], A, B);

        Events.ShouldBe(["DrainBegan >a 0", "Joined >b 0", "HandOver a>b 20", "DrainEnded >a 0"]);
        _history.ReadTimeline().Events[2].Examples.Count.ShouldBe(TimelineEvent.ExamplesMax);
        _history.At(_view).Summary.Agents.Select(a => a.Partitions).ShouldBe([0, Partitions]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Partitions_of_a_dead_leader_are_taken_over(bool seesThemOffline)
    {
        if (seesThemOffline)
        {
            See([], B);
            _history.At(_view).Summary.Offline.ShouldBe(Partitions);
        }
        See(OfAll(B, 2), B);

        Events.ShouldBe(["Left >a 0", "Joined >b 0", "TakeOver a>b 20"]);
    }

    [Fact]
    public void New_epoch_of_the_same_leader_is_no_event_but_its_restart_is()
    {
        See(OfAll(A, 2), A);
        Events.ShouldBeEmpty();

        ClusterNode restarted = Node("a");
        See(OfAll(restarted, 3), restarted);
        Events.ShouldBe(["Left >a 0", "Joined >a 0", "TakeOver a>a 20"]);
    }

    [Fact]
    public void Server_that_restarts_again_and_again_does_not_fill_the_memory()
    {
        for (int i = 0; i < 300; i++)
        {
            See([], A, Node("api", capacity: 0));
        }

        Timeline timeline = _history.ReadTimeline();
        timeline.Events.Count.ShouldBe(Timeline.EventsMax);
        (timeline.Since, timeline.Events[^1].Time).ShouldBe((timeline.Events[0].Time, _clock.GetUtcNow()));
    }

    private static ClusterNode Node(string name, int capacity = 1) =>
        new(new Session(Guid.NewGuid(), name, new Dictionary<string, string>()) { Capacity = capacity }, 1, false, false, SessionReport.None);

    private static IEnumerable<Lease> OfAll(ClusterNode holder, long epoch) =>
        Enumerable.Range(0, Partitions).Select(p => new Lease(new TopicPartition(Topic.Id, p), p, epoch, holder.Incarnation, null, 0, 0, false));

    private void See(IEnumerable<Lease> leases, params ClusterNode[] nodes)
    {
        _clock.Advance(TimeSpan.FromSeconds(1));
        _view = _view.Apply(new ClusterChanges(_view.Version + 1, false) { Nodes = nodes, Topics = [Topic], Leases = [.. leases] });
        _history.At(_view);
    }
}
