using System.Net;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Cluster;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Routing;
using StreamHouse.Tests.Security;

namespace StreamHouse.Tests.Kafka.Metadata;

/// <summary>The brokers, leaders and readers that Kafka clients of a fleet see.</summary>
public sealed class BrokerDirectoryTests
{
    private const int Partitions = 60;

    private static readonly TopicId Topic = new(new Guid("3fa85f64-5717-4562-b3fc-2c963f66afa6"));

    [Fact]
    public async Task Clients_see_the_leaders_with_their_epochs_at_the_addresses_of_their_listener()
    {
        ClusterNode[] nodes = [Agent(1, "a"), Agent(2, "b"), Api(3, "a")];

        BrokerList brokers = await ListAsync(nodes, asked: 1, KafkaLeaders.Agents);

        brokers.Brokers.Select(b => (b.Id, b.Host, b.Port, b.Zone)).ShouldBe([(1, "n1", 9092, "a"), (2, "n2", 9092, "b"), (3, "n3", 9092, "a")]);
        Leaders(brokers).ShouldBe(Enumerable.Range(0, Partitions).Select(p => (1 + (p % 2), 7L)));
    }

    [Fact]
    public async Task Api_servers_of_the_zone_share_the_partitions_without_an_epoch()
    {
        ClusterNode[] nodes = [Agent(1, "a"), Agent(2, "b"), Api(3, "a"), Api(4, "b"), Api(5, "a"), Api(6, "a") with { IsDraining = true }];

        BrokerList first = await ListAsync(nodes, asked: 3, KafkaLeaders.Api);
        BrokerList second = await ListAsync(nodes, asked: 5, KafkaLeaders.Api);
        BrokerList other = await ListAsync(nodes, asked: 4, KafkaLeaders.Api);

        Leaders(first).Select(l => l.Id).CountBy(id => id).OrderBy(c => c.Key).ShouldBe([new(3, Partitions / 2), new(5, Partitions / 2)]);
        Leaders(first).ShouldAllBe(l => l.Epoch == -1);
        Leaders(second).ShouldBe(Leaders(first), "all servers of a zone answer the same");
        Leaders(other).ShouldAllBe(l => l.Id == 4);
        first.FindCoordinator(new TopicPartition(Topic, 0)).ShouldNotBeNull().Zone.ShouldBe("a");
        first.FindCoordinator(null).ShouldBeNull();
    }

    [Fact]
    public async Task Clients_use_api_servers_of_other_zones_or_agents_if_there_are_no_others()
    {
        Leaders(await ListAsync([Agent(1, "a"), Agent(2, "a"), Api(3, "b")], asked: 1, KafkaLeaders.Api)).ShouldAllBe(l => l.Id == 3 && l.Epoch == -1);
        Leaders(await ListAsync([Agent(1, "a"), Agent(2, "a")], asked: 1, KafkaLeaders.Api)).ShouldAllBe(l => l.Id <= 2 && l.Epoch == 7);
    }

    [Theory]
    [InlineData("zone=b", 4)]
    [InlineData("billing, zone=b,v2", 4)]
    [InlineData("timezone=b", 3)]
    [InlineData("billing,zone=", 3)]
    [InlineData("billing,zone=unknown", 3)]
    public async Task Client_gets_the_api_servers_of_the_zone_in_its_id(string clientId, int expected) =>
        Leaders(await ListAsync([Agent(1, "a"), Agent(2, "b"), Api(3, "a"), Api(4, "b")], asked: 3, KafkaLeaders.Api, clientId))
            .ShouldAllBe(l => l.Id == expected);

    /// <summary>Each agent group has its own consumer groups, so a coordinator in another one would not know the committed offsets.</summary>
    [Fact]
    public async Task Clients_stay_with_the_api_servers_of_their_agent_group()
    {
        ClusterNode[] nodes = [Agent(1, "a"), Agent(2, "a", group: "other"), Api(3, "a"), Agent(4, "a", group: "other", capacity: 0)];
        foreach ((int asked, int expected) in new[] { (1, 3), (2, 4), (3, 3), (4, 4) })
        {
            BrokerList brokers = await ListAsync(nodes, asked, KafkaLeaders.Api);

            Enumerable.Range(0, 4).Select(shard => brokers.FindCoordinator(new TopicPartition(Topic, shard))!.Id).Distinct().ShouldBe([expected]);
            brokers.Brokers.ShouldHaveSingleItem("clients ask any broker for the coordinator");
        }
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 1)]
    public async Task Only_api_server_names_no_agent_between_two_sessions_unless_it_has_stepped_aside(bool hasSteppedAside, int expected)
    {
        FixedCluster cluster = new(ClusterView.Unknown.Apply(new ClusterChanges(1, false) { Nodes = [Agent(1, "a"), Api(3, "a")] }));
        BrokerDirectory directory = new(cluster, new KafkaOptions { NodeId = 3, Leaders = KafkaLeaders.Api });
        using KafkaClient client = NewClient();
        await directory.ListAsync(client);

        cluster.View = ClusterView.Unknown.Apply(new ClusterChanges(2, false) { Nodes = [Agent(1, "a")] });
        cluster.HasSteppedAside = hasSteppedAside;

        (await directory.ListAsync(client)).Brokers.Select(b => b.Id).ShouldBe([expected]);
    }

    [Fact]
    public async Task Server_that_has_not_joined_yet_names_itself_too()
    {
        BrokerList brokers = await ListAsync([Agent(1, "a"), Agent(2, "b")], asked: 9, KafkaLeaders.Agents);

        (brokers.Self.Id, brokers.Brokers.Count).ShouldBe((9, 3));
    }

    [Fact]
    public async Task Api_servers_behind_one_load_balancer_are_one_broker()
    {
        ClusterNode[] nodes = [Agent(1, "a"), Agent(2, "b"), Api(3, "a", "lb:9092"), Api(4, "b", "lb:9092"), Api(5, "b", "lb:9092")];
        foreach (int asked in new[] { 3, 4, 5 })
        {
            BrokerList brokers = await ListAsync(nodes, asked, KafkaLeaders.Api);

            brokers.Brokers.ShouldHaveSingleItem().ShouldBe(brokers.Self);
            (brokers.Self.Id, brokers.Self.Host, brokers.Self.Zone).ShouldBe((3, "lb", null));
            Leaders(brokers).ShouldAllBe(l => l.Id == 3);
            Readers(brokers, "b").ShouldAllBe(id => id == -1, "nobody knows in which zone the load balancer finds a server");
        }
        (await ListAsync(nodes, asked: 5, KafkaLeaders.Agents)).Brokers.Select(b => b.Id).ShouldBe([1, 2, 3]);
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(3, 4)] // The first server of the address has come back as an agent.
    public async Task Shared_address_keeps_its_id_after_its_first_server_has_left(int agent, int expected)
    {
        Dictionary<string, int> ids = new() { ["kafka-internal"] = 3 };
        ClusterNode[] nodes = [Agent(agent, "a"), Api(4, "a", "lb:9092") with { BrokerIds = ids }, Api(5, "a", "lb:9092") with { BrokerIds = ids }];

        (await ListAsync(nodes, asked: 5, KafkaLeaders.Agents)).Brokers.Select(b => b.Id).ShouldBe([agent, expected]);
        (await ListAsync(nodes, asked: 5, KafkaLeaders.Api)).Self.Id.ShouldBe(3);
    }

    [Theory]
    [InlineData(1, KafkaLeaders.Agents, 3)]
    [InlineData(1, KafkaLeaders.Api, 3)]
    [InlineData(3, KafkaLeaders.Agents, 4)]
    [InlineData(3, KafkaLeaders.Api, 3)]
    public async Task Quorum_names_the_id_that_the_metadata_gives_a_shared_address(int agent, KafkaLeaders leaders, int expected)
    {
        Dictionary<string, int> ids = new() { ["kafka-internal"] = 3 };
        ClusterNode[] nodes = [Agent(agent, "a"), Api(4, "a", "lb:9092") with { BrokerIds = ids }, Api(5, "a", "lb:9092") with { BrokerIds = ids }];
        FixedCluster cluster = new(ClusterView.Unknown.Apply(new ClusterChanges(1, false) { Nodes = nodes }));
        DescribeQuorumHandler handler = new(cluster, nodes: null, new KafkaOptions { NodeId = 5, Leaders = leaders }, TimeProvider.System);
        using KafkaClient client = NewClient();

        DescribeQuorumResponse response = await handler.HandleAsync(
            new() { Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new()] }] }, new KafkaCall(client, 2, "test"));

        DescribeQuorumResponse.Partition quorum = response.Topics[0].Partitions[0];
        (quorum.LeaderId, quorum.CurrentVoters.Single().ReplicaId, response.Nodes.Single().NodeId).ShouldBe((expected, expected, expected));
        (await ListAsync(nodes, asked: 5, leaders)).Self.Id.ShouldBe(expected);
    }

    [Theory]
    [InlineData(KafkaLeaders.Agents)]
    [InlineData(KafkaLeaders.Api)]
    public async Task Readers_of_a_zone_spread_and_stay(KafkaLeaders leaders)
    {
        ClusterNode[] nodes = [.. Enumerable.Range(1, 8).Select(i => leaders == KafkaLeaders.Api ? Api(i, i <= 2 ? "a" : "b") : Agent(i, i <= 2 ? "a" : "b"))];

        int[] before = Readers(await ListAsync(nodes, asked: 1, leaders), "b");
        int[] after = Readers(await ListAsync([.. nodes.Where(n => n.NodeId != 5)], asked: 2, leaders), "b");

        before.ShouldAllBe(id => id >= 3);
        before.CountBy(id => id).ShouldAllBe(c => c.Value >= Partitions / 6 / 3, "each of the six servers has some partitions");
        before.Distinct().Count().ShouldBe(6);
        before.Zip(after).Where(r => r.First != 5).ShouldAllBe(r => r.First == r.Second, "readers stay where they are when another server leaves");
        after.ShouldAllBe(id => id >= 3 && id != 5);
    }

    [Fact]
    public async Task Only_live_servers_of_the_leaders_group_read()
    {
        ClusterNode[] nodes =
        [
            Agent(1, "a"), Agent(2, "a"), Agent(3, "b", group: "other"), Agent(4, "b") with { HasExpired = true }, Agent(5, "b") with { IsDraining = true },
        ];

        Readers(await ListAsync(nodes, asked: 1, KafkaLeaders.Agents), "b").ShouldAllBe(id => id == -1);
        Readers(await ListAsync([.. nodes, Agent(6, "b")], asked: 1, KafkaLeaders.Agents), "b").ShouldAllBe(id => id == 6);
    }

    [Fact]
    public async Task Replicas_are_the_leader_and_a_reader_in_each_other_zone()
    {
        BrokerList brokers = await ListAsync([Agent(1, "a"), Agent(2, "b"), Agent(3, "b"), Agent(4, "c")], asked: 1, KafkaLeaders.Agents);
        for (int p = 0; p < Partitions; p++)
        {
            TopicPartition partition = new(Topic, p);
            (KafkaBroker? leader, _) = brokers.LeaderOf(PartitionStatus.Offline(partition));
            int[] readers = [.. new[] { "a", "b", "c" }.Select(z => brokers.FindReader(partition, z)?.Id).OfType<int>()];

            brokers.ReplicasOf(partition, leader!).ShouldBe([leader!.Id, .. readers]);
            readers.Length.ShouldBe(2);
        }
        BrokerList oneZone = await ListAsync([Agent(1, "a"), Agent(2, "a")], asked: 1, KafkaLeaders.Agents);
        oneZone.ReplicasOf(new TopicPartition(Topic, 0), oneZone.Brokers[0]).ShouldBe([1]);
    }

    /// <summary>It would send them back to the leader, which would send them there again.</summary>
    [Fact]
    public async Task Consumers_are_not_sent_to_a_server_that_is_not_upgraded_yet()
    {
        ClusterNode old = Agent(3, "c");
        old = old with { Session = old.Session with { Version = "0.1.0+abc" } };

        Readers(await ListAsync([Agent(1, "a"), Agent(2, "b"), old], asked: 1, KafkaLeaders.Agents), "c").ShouldAllBe(id => id == -1);
        Readers(await ListAsync([Agent(1, "a"), Agent(2, "b"), Agent(3, "c")], asked: 1, KafkaLeaders.Agents), "c").ShouldAllBe(id => id == 3);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Cold_servers_are_brokers_but_never_leaders_coordinators_controllers_or_readers_of_a_zone(int asked)
    {
        BrokerList brokers = await ListAsync([Agent(1, "a"), Agent(2, "a"), Api(3, "a"), Cold(4, "b")], asked, KafkaLeaders.Api, "zone=b");

        brokers.Brokers.Select(b => b.Id).ShouldBe([3, 4]);
        Leaders(brokers).ShouldAllBe(l => l.Id == 3);
        (brokers.FindCoordinator(new TopicPartition(Topic, 0))!.Id, brokers.Controller.Id).ShouldBe((3, 3));
        Readers(brokers, "b").ShouldAllBe(id => id == -1);
        Leaders(await ListAsync([Agent(1, "a"), Agent(2, "a"), Cold(4, "a")], asked, KafkaLeaders.Api)).ShouldAllBe(l => l.Id <= 2);
    }

    [Fact]
    public async Task Replicas_include_the_cold_server_of_every_zone_and_partitions_keep_theirs_when_another_one_leaves()
    {
        ClusterNode[] nodes = [Agent(1, "a"), Agent(2, "a"), Cold(3, "a"), Cold(4, "a"), Cold(5, "a"), Cold(6, "b")];
        BrokerList brokers = await ListAsync(nodes, asked: 1, KafkaLeaders.Agents);
        BrokerList fewer = await ListAsync([.. nodes.Select(n => n with { IsDraining = n.NodeId == 5 })], asked: 1, KafkaLeaders.Agents);

        ColdOf(brokers, "a").Distinct().Order().ShouldBe([3, 4, 5]);
        ColdOf(brokers, "b").ShouldAllBe(id => id == 6);
        ColdOf(brokers, "a").Zip(ColdOf(fewer, "a")).ShouldAllBe(c => c.First == 5 ? c.Second < 5 : c.First == c.Second);
        for (int p = 0; p < Partitions; p++)
        {
            int[] replicas = brokers.ReplicasOf(new TopicPartition(Topic, p), brokers.Brokers[0]);
            replicas.ShouldBe([1, ColdOf(brokers, "a")[p], 6]);
            replicas.ShouldContain(ColdOf(brokers, "")[p]);
        }
    }

    [Fact]
    public async Task No_cold_server_is_chosen_behind_the_address_of_an_api_server()
    {
        BrokerList shared = await ListAsync([Agent(1, "a"), Agent(2, "a"), Api(3, "a", "lb:9092"), Cold(4, "a", "lb:9092")], 3, KafkaLeaders.Api);

        ColdOf(shared, "a").ShouldAllBe(id => id == -1);
        Leaders(shared).ShouldAllBe(l => l.Id == 3);
    }

    private static int[] ColdOf(BrokerList brokers, string zone) => [.. Enumerable.Range(0, Partitions)
        .Select(p => new ColdServers(brokers.Cluster!).Choose(new TopicPartition(Topic, p), "kafka-internal", zone)?.NodeId ?? -1)];

    private static ClusterNode Cold(int id, string zone, string? address = null)
    {
        ClusterNode api = Api(id, zone, address);
        return api with { Session = api.Session with { IsCold = true } };
    }

    private static async Task<BrokerList> ListAsync(ClusterNode[] nodes, int asked, KafkaLeaders leaders, string clientId = "")
    {
        AgentGroupScope scope = new(Array.Find(nodes, n => n.NodeId == asked)?.Session.AgentGroup ?? "");

        // The first two servers lead the partitions in turn.
        ClusterView view = ClusterView.Unknown.Apply(new ClusterChanges(1, false)
        {
            Nodes = scope.Filter(new ClusterChanges(1, false) { Nodes = nodes }, ClusterView.Unknown).Nodes,
            Leases = [.. Enumerable.Range(0, Partitions).Select(p => new Lease(new TopicPartition(Topic, p), p, 7, nodes[p % 2].Incarnation, null, 0, 0, false))],
        });
        BrokerDirectory directory = new(new FixedCluster(view), new KafkaOptions { NodeId = asked, Leaders = leaders });
        using KafkaClient client = NewClient();
        return await directory.ListAsync(client, clientZone: ClientZone.InClientId(clientId).ToString());
    }

    private static KafkaClient NewClient() => new(
        new KafkaEndpoint("internal", new IPEndPoint(IPAddress.Loopback, 9092), null, null), new(IPAddress.Loopback, 1),
        new(IPAddress.Loopback, 9092), TestAccess.Open());

    private static List<(int Id, long Epoch)> Leaders(BrokerList brokers) => [.. Enumerable.Range(0, Partitions)
        .Select(p => brokers.LeaderOf(PartitionStatus.Offline(new TopicPartition(Topic, p)))).Select(l => (l.Broker?.Id ?? -1, l.Epoch))];

    private static int[] Readers(BrokerList brokers, string zone) =>
        [.. Enumerable.Range(0, Partitions).Select(p => brokers.FindReader(new TopicPartition(Topic, p), zone)?.Id ?? -1)];

    private static ClusterNode Api(int id, string zone, string? address = null) => Agent(id, zone, capacity: 0, address: address);

    private static ClusterNode Agent(int id, string zone, string group = "", int capacity = 1, string? address = null)
    {
        Session session = new(new Guid(id, 0, 0, new byte[8]), $"n{id}", new Dictionary<string, string> { ["kafka-internal"] = address ?? $"n{id}:9092" })
        {
            Zone = zone, AgentGroup = group, Capacity = capacity,
        };
        return new ClusterNode(session, id, IsDraining: false, HasExpired: false, SessionReport.None);
    }

    private sealed class FixedCluster(IClusterView view) : ICluster
    {
        public IClusterView? View { get; set; } = view;

        public bool HasSteppedAside { get; set; }

        public IClusterAdmin Admin => throw new NotSupportedException();

        public ClusterSettings Settings => ClusterSettings.None;

        public Task ChangeGroupSettingsAsync(string group, IReadOnlyDictionary<string, string?> changes, CancellationToken ct) =>
            throw new NotSupportedException();

        public Task<IClusterView?> ReadAsync(bool isFresh = false) => Task.FromResult(View);

        public Task ChangeSettingsAsync(IEnumerable<KeyValuePair<string, string?>> changes, CancellationToken ct) => throw new NotSupportedException();
    }
}
