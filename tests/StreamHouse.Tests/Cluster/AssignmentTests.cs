using FsCheck;
using FsCheck.Fluent;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cluster;

public sealed class AssignmentTests
{
    /// <summary>In small clusters, rounding moves a few partitions more than the share.</summary>
    private const int Rounding = 24;

    [Fact]
    public void Nobody_gets_more_than_its_share() => Check(sample =>
    {
        ClusterView view = ViewOf(sample.Topics, sample.Nodes);
        Dictionary<TopicPartition, ClusterNode> assigned = Assignment.Compute(view);

        int partitions = sample.Topics.Sum(t => t.Partitions);
        int capacity = sample.Nodes.Sum(n => n.Session.Capacity);
        assigned.Count.ShouldBe(partitions);
        foreach (IGrouping<ClusterNode, ClusterNode> node in assigned.Values.GroupBy(n => n))
        {
            node.Count().ShouldBeLessThanOrEqualTo((int)Math.Ceiling((double)partitions * node.Key.Session.Capacity / capacity));
        }
    });

    /// <summary>The assignment hashes the topics' ids, so unlucky ids move more than usual. No bound holds for every cluster.</summary>
    [Fact]
    [Full]
    public void An_agent_more_or_less_moves_few_partitions_in_99_of_100_clusters()
    {
        List<(int Moved, int Few)> clusters = [];

        Check(sample =>
        {
            int capacity = sample.Nodes.Max(n => n.Session.Capacity);
            ClusterNode[] equal = [.. sample.Nodes.Select(n => n with { Session = n.Session with { Capacity = capacity } })];
            Dictionary<TopicPartition, ClusterNode> many = Assignment.Compute(ViewOf(sample.Topics, equal));
            Dictionary<TopicPartition, ClusterNode> few = Assignment.Compute(ViewOf(sample.Topics, equal[1..]));
            clusters.Add((many.Count(a => few[a.Key].AgentId != a.Value.AgentId), (int)(many.Count * ((1.0 / (equal.Length - 1)) + 0.1)) + Rounding));
        });

        clusters.Count(c => c.Moved > c.Few).ShouldBeLessThanOrEqualTo(clusters.Count / 100);
        clusters.ShouldAllBe(c => c.Moved <= 1.1 * c.Few);
    }

    [Fact]
    [Full]
    public void The_order_of_processes_and_topics_does_not_matter() => Check(sample =>
    {
        ClusterView view = ViewOf(sample.Topics, sample.Nodes);
        ClusterView other = ViewOf([.. sample.Topics.Reverse()], [.. sample.Nodes.Reverse()]);

        AgentsOf(Assignment.Compute(other)).ShouldBe(AgentsOf(Assignment.Compute(view)));
    });

    [Fact]
    public void Partitions_of_a_topic_are_spread_over_zones_and_agents()
    {
        ClusterNode[] nodes = [.. Enumerable.Range(0, 6).Select(i => Node($"agent{i}", zone: $"zone{i % 3}"))];
        TopicDescription[] topics = [.. Enumerable.Range(0, 20).Select(_ => Topic(6))];

        Dictionary<TopicPartition, ClusterNode> assigned = Assignment.Compute(ViewOf(topics, nodes));

        foreach (TopicDescription topic in topics)
        {
            List<ClusterNode> leaders = [.. assigned.Where(a => a.Key.Topic == topic.Id).Select(a => a.Value)];
            leaders.GroupBy(l => l.Session.Zone).Max(z => z.Count()).ShouldBeLessThanOrEqualTo(3);
            leaders.GroupBy(l => l.AgentId).Max(z => z.Count()).ShouldBeLessThanOrEqualTo(2);
        }
    }

    [Fact]
    public void Topics_stay_in_their_agent_group()
    {
        ClusterNode[] nodes = [Node("a"), Node("b", group: "billing")];
        TopicDescription[] topics = [Topic(4), OfGroup("billing"), OfGroup("nobody")];

        Dictionary<TopicPartition, ClusterNode> assigned = Assignment.Compute(ViewOf(topics, nodes));

        assigned.Count.ShouldBe(8);
        assigned.ShouldAllBe(a => a.Value.AgentId == (a.Key.Topic == topics[0].Id ? "a" : "b"));
    }

    [Fact]
    public void Draining_agents_and_those_that_most_others_cannot_reach_get_nothing()
    {
        ClusterNode cut = Node("cut");
        SessionReport lost = new(null, [cut.Incarnation]);
        ClusterNode[] nodes = [cut, Node("b") with { Report = lost }, Node("c") with { Report = lost }, Node("d") with { IsDraining = true }];

        Assignment.Compute(ViewOf([Topic(50)], nodes)).Values.Select(n => n.AgentId).Distinct().Order().ShouldBe(["b", "c"]);
    }

    [Fact]
    public void Agents_that_cannot_reach_each_other_still_lead()
    {
        ClusterNode[] nodes = [Node("a"), Node("b"), Node("c")];
        nodes = [.. nodes.Select(n => n with { Report = new SessionReport(null, [.. nodes.Where(o => o != n).Select(o => o.Incarnation)]) })];

        Assignment.Compute(ViewOf([Topic(6)], nodes)).Values.Select(n => n.AgentId).Distinct().Order().ShouldBe(["a", "b", "c"]);
    }

    [Fact]
    public void A_partition_stays_with_the_agent_that_it_was_moved_to()
    {
        ClusterNode[] nodes = [Node("a"), Node("b")];
        TopicDescription topic = Topic(4);
        ClusterView view = ViewOf([topic], nodes, _ => "b");

        Assignment.Compute(view).Values.ShouldAllBe(n => n.AgentId == "b");
        Assignment.Compute(view, ignorePreferences: true).Values.Count(n => n.AgentId == "b").ShouldBe(2);
        Assignment.Compute(ViewOf([topic], [nodes[0]], _ => "b")).Values.ShouldAllBe(n => n.AgentId == "a");
    }

    [Fact]
    public void Topics_that_come_one_by_one_get_the_assignment_of_release_0_6() => Check(sample =>
    {
        Func<int, string?> preferred = partition => partition == 40 ? "agent0" : null;
        ClusterView view = ViewOf(sample.Topics, sample.Nodes, preferred);
        Assignment assignment = new(ViewOf([], sample.Nodes));

        foreach (TopicDescription topic in sample.Topics)
        {
            Dictionary<TopicPartition, ClusterNode> before = new(assignment.Leased);
            HashSet<TopicPartition> moved = assignment.Add(view, [topic]);
            moved.SetEquals(before.Where(a => assignment.Leased[a.Key] != a.Value).Select(a => a.Key)).ShouldBeTrue();
        }

        List<(TopicPartition, string)> expected = AgentsOf(AssignAsRelease06(sample.Topics, [.. sample.Nodes], preferred));
        AgentsOf(assignment.Leased).SequenceEqual(expected).ShouldBeTrue();
        AgentsOf(Assignment.Compute(view)).SequenceEqual(expected).ShouldBeTrue();
    });

    [Fact]
    public void Topics_that_go_one_by_one_leave_the_assignment_of_the_others() => Check(sample =>
    {
        ClusterView view = ViewOf(sample.Topics, sample.Nodes);
        Assignment assignment = new(view);

        foreach (TopicDescription topic in sample.Topics.Take(3))
        {
            Dictionary<TopicPartition, ClusterNode> before = new(assignment.Leased);
            HashSet<TopicPartition> moved = assignment.Remove(view, [.. before.Keys.Where(partition => partition.Topic == topic.Id)]);

            moved.SetEquals(assignment.Leased.Where(a => before[a.Key] != a.Value).Select(a => a.Key)).ShouldBeTrue();
        }

        AgentsOf(assignment.Leased).SequenceEqual(AgentsOf(Assignment.Compute(ViewOf([.. sample.Topics.Skip(3)], sample.Nodes)))).ShouldBeTrue();
    });

    // The servers of a fleet must agree during an upgrade too.
    private static Dictionary<TopicPartition, ClusterNode> AssignAsRelease06(TopicDescription[] topics, List<ClusterNode> nodes, Func<int, string?> preferred)
    {
        Room all = new(topics.Sum(t => t.Partitions), nodes);
        Dictionary<TopicId, Room> rooms = topics.ToDictionary(t => t.Id, t => new Room(t.Partitions, nodes, slack: 0.25));
        Dictionary<TopicPartition, ClusterNode> assigned = [];
        foreach (TopicPartition partition in topics.SelectMany(t => Enumerable.Range(0, t.Partitions).Select(p => new TopicPartition(t.Id, p)))
            .OrderBy(p => (preferred(p.Partition) is null, StableHash.Of(p))))
        {
            Room room = rooms[partition.Topic];
            int best = Enumerable.Range(0, nodes.Count).MaxBy(n => (
                nodes[n].AgentId == preferred(partition.Partition), all.Has(n) && room.Has(n), all.Has(n),
                StableHash.Mix(StableHash.Of(partition) ^ StableHash.Of(nodes[n].AgentId))));
            assigned[partition] = nodes[best];
            all.Take(best, 1);
            room.Take(best, 1);
        }
        return assigned;
    }

    private static void Check(Action<(TopicDescription[] Topics, ClusterNode[] Nodes)> test) =>
        Prop.ForAll(Samples().ToArbitrary(), test).Check(PropertyCases.Config);

    private static Gen<(TopicDescription[] Topics, ClusterNode[] Nodes)> Samples() =>
        from partitions in Gen.Choose(1, 60).NonEmptyListOf()
        from nodes in Gen.Choose(2, 12)
        from capacities in Gen.Choose(1, 3).ArrayOf(nodes)
        from zones in Gen.Choose(1, 3)
        from ids in Gen.Choose(0, byte.MaxValue).Select(b => (byte)b).ArrayOf(16).ArrayOf(partitions.Count)
        select (
            partitions.Select((count, i) => Topic(count) with { Id = new TopicId(new Guid(ids[i])), Name = $"t{i}" }).ToArray(),
            capacities.Select((c, i) => Node($"agent{i}", $"zone{i % zones}", capacity: c)).ToArray());

    private static List<(TopicPartition Partition, string Agent)> AgentsOf(Dictionary<TopicPartition, ClusterNode> assigned) =>
        [.. assigned.Select(a => (a.Key, a.Value.AgentId)).OrderBy(a => a.Key.Topic.Value).ThenBy(a => a.Key.Partition)];

    private static TopicDescription Topic(int partitions) =>
        new(new TopicId(Guid.NewGuid()), Guid.NewGuid().ToString("N"), partitions, Durability.Object, TopicConfig.Default, default);

    private static TopicDescription OfGroup(string group) => Topic(4) with { Config = TopicConfig.OfAgentGroup(group) };

    private static ClusterNode Node(string agent, string zone = "", string group = "", int capacity = 1) => new(
        new Session(Guid.NewGuid(), agent, new Dictionary<string, string>()) { Zone = zone, AgentGroup = group, Capacity = capacity }, 1, false, false,
        SessionReport.None);

    private static ClusterView ViewOf(TopicDescription[] topics, ClusterNode[] nodes, Func<int, string?>? preferred = null) =>
        ClusterView.Unknown.Apply(new ClusterChanges(1, false)
        {
            Nodes = nodes,
            Topics = topics,
            Leases = [.. topics.SelectMany(t => Enumerable.Range(0, t.Partitions)
                .Select(p => new Lease(new TopicPartition(t.Id, p), 0, 1, null, null, 0, 0, false) { PreferredAgent = preferred?.Invoke(p) }))],
        });
}
