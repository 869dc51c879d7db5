using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cluster;

public sealed class ViewStepTests
{
    private static readonly TopicDescription Topic = new(new TopicId(Guid.NewGuid()), "t", 20, Durability.Quorum, TopicConfig.Default, default);
    private static readonly ReplicaHolder[] Holders = [.. Enumerable.Range(1, 3).Select(n => new ReplicaHolder(n, $"n{n}", n, "", ""))];

    private static readonly ClusterNode[] Nodes = Array.ConvertAll(Holders, h => new ClusterNode(
        new Session(Guid.NewGuid(), h.AgentId, new Dictionary<string, string>()) { Holder = h.Id }, h.Id, false, false, SessionReport.None));

    private static readonly ClusterView First =
        ClusterView.Unknown.Apply(Changes([.. Enumerable.Range(0, Topic.Partitions).Select(p => Row(p, epoch: 1))]) with { Topics = [Topic] });

    [Fact]
    public void After_elections_a_server_looks_only_at_their_rows()
    {
        ClusterView view = First.Apply(Changes(Row(3, 2))).Apply(Changes(Row(5, 2))).Apply(Changes(Row(3, 3)));

        view.RowsChangedSince(First)!.Select(row => (row.GroupId, row.Epoch)).ShouldBe([(3, 3), (5, 2)], ignoreOrder: true);
    }

    [Fact]
    public void A_new_quorum_topic_costs_the_same_among_a_hundred_times_the_partitions()
    {
        Cost(20_000).ShouldBeLessThan(2 * Cost(200));

        static long Cost(int partitions)
        {
            (AssignmentHistory history, ReplicaTally tally) = (new(new ManualTimeProvider()), new());
            ClusterView view = ClusterView.Unknown.Apply(
                Changes([.. Enumerable.Range(0, partitions).Select(p => Row(p, epoch: 1))]) with { Topics = [Topic] });
            return Allocations.Of(() =>
            {
                (ClusterView before, TopicDescription topic) = (view, Topic with { Id = new(Guid.NewGuid()), Partitions = 1 });
                view = view.Apply(Changes(Row(0, 1) with { Partition = new(topic.Id, 0) }) with { Version = view.Version + 1, Topics = [topic] });
                view.TopicsChangedSince(before).ShouldNotBeNull().ShouldHaveSingleItem().ShouldBeSameAs(topic);
                history.At(view).Marks.Count.ShouldBe(++partitions);
                new Placement(view, tally.Count(view)).LoadOf(1).ShouldBe(partitions);
            });
        }
    }

    [Fact]
    public void After_a_deletion_a_server_looks_only_at_its_rows()
    {
        (AssignmentHistory history, ReplicaTally tally) = (new(new ManualTimeProvider()), new());
        (history.At(First).Marks.Count, tally.Count(First).Count).ShouldBe((Topic.Partitions, 1));

        ClusterView view = First.Apply(Changes(Row(3, 2))).Apply(Changes() with { Version = 2, DeletedTopics = [Topic.Id] });

        view.RowsChangedSince(First).ShouldNotBeNull().ShouldBeEmpty();
        view.RowsDeletedSince(First.Step).ShouldNotBeNull().Count.ShouldBe(Topic.Partitions);
        (view.Leases.Count(), history.At(view).Marks.Count, tally.Count(view).Count).ShouldBe((0, 0, 0));
    }

    [Fact]
    public void After_any_other_change_it_looks_at_all_rows()
    {
        ClusterChanges[] others =
        [
            Changes() with { Nodes = Nodes[1..] },
            Changes() with { Nodes = [Nodes[0] with { IsDraining = true }, .. Nodes[1..]] },
            Changes() with { Nodes = [Nodes[0] with { Report = new(null, [Nodes[1].Incarnation]) }, .. Nodes[1..]] },
            Changes() with { Holders = [Holders[0] with { Address = "moved:1" }, .. Holders[1..]] },
            Changes() with { Topics = [Topic with { Partitions = 21, Durability = Durability.Object }] },
            Changes() with { DeletedTopics = [new(Guid.NewGuid())] },
            Changes(Row(3, 2) with { GroupId = 99 }),
            Changes(Row(3, 1) with { PreferredAgent = "n2" }),
        ];

        others.Select(other => First.Apply(other).Apply(Changes()).RowsChangedSince(First)).ShouldAllBe(rows => rows == null);
    }

    [Fact]
    public void A_view_does_not_keep_all_its_predecessors() => Enumerable.Range(2, 11_000)
        .Aggregate(First, (view, epoch) => view.Apply(Changes(Row(0, epoch)))).RowsChangedSince(First).ShouldBeNull();

    [Fact]
    public void States_are_the_same_as_after_a_walk_of_all_rows()
    {
        (Random random, ManualTimeProvider time) = (new(1), new());
        (AssignmentHistory stepping, AssignmentHistory walking) = (new(time), new(time));
        (ClusterView linked, ClusterView unlinked, ClusterNode[] nodes) = (First, First, Nodes);
        for (int version = 2; version < 300; version++)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            nodes = random.Next(10) > 0 ? nodes : [.. Nodes.Where(_ => random.Next(3) > 0)];
            ClusterChanges changes = Changes(Row(random.Next(Topic.Partitions), version)) with { Version = version, Nodes = nodes };
            (linked, unlinked) = (linked.Apply(changes), unlinked.Apply(changes with { DeletedTopics = [new(Guid.NewGuid())] }));
            if (random.Next(2) == 0)
            {
                stepping.At(linked).Marks.ShouldBe(walking.At(unlinked).Marks, ignoreOrder: true);
            }
        }
    }

    private static ClusterChanges Changes(params Lease[] rows) => new(1, false) { Nodes = Nodes, Holders = Holders, Leases = rows };

    private static Lease Row(int partition, int epoch) =>
        new(new(Topic.Id, partition), partition, epoch, Nodes[epoch % 3].Incarnation, null, 0, 0, false) { Replicas = ReplicaSet.Found([1, 2, 3]) };
}
