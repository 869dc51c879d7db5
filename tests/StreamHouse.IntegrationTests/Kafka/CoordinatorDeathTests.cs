using System.Net;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Fleet;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>
/// Members of consumer groups commit manually while their coordinator is killed. They notice nothing: no commit fails, no partition changes its owner,
/// and no record arrives twice. This holds for librdkafka. Members that use kafkajs join again when a server is away.
/// </summary>
[Long("It restarts a process and waits for its clients. CI tests this feature with fewer starts.")]
public sealed class CoordinatorDeathTests(S3Server s3) : IClassFixture<S3Server>
{
    private const string Topic = "load";
    private const string Group = "lasting";
    private const int Partitions = 6;

    // Longer than a server needs to start on a busy machine.
    private const int SessionMs = 30_000;
    private static readonly int Kills = Tier.IsLong ? 3 : 1;

    private readonly GroupLedger _group = new();
    private readonly AuditLedger _log = new();

    [Fact]
    public async Task Unified_server_continues_with_its_members()
    {
        await KafkaTools.RequireAsync();
        await using KafkaServer server = await KafkaServer.StartAsync(isRecorded: false);

        await CreateTopicAsync(server.Process);
        await RunAsync(server.Bootstrap, () => server.RestartAsync(kill: true));
    }

    [Fact]
    public async Task Another_server_of_the_cluster_continues_with_the_members()
    {
        await KafkaTools.RequireAsync();
        await using TestFleet fleet = await TestSite.Busy.StartFleetAsync(s3, nodes: 3);
        await CreateTopicAsync(fleet.Nodes[0].Process);

        await RunAsync(fleet.Bootstrap, async () =>
        {
            FleetNode coordinator = await FindCoordinatorAsync(fleet);
            await coordinator.KillAsync();
            (await FindCoordinatorAsync(fleet)).ShouldNotBe(coordinator);
            await coordinator.StartAsync();
        });
    }

    private static async Task CreateTopicAsync(ServerProcess server)
    {
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await client.Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = Partitions });
    }

    private async Task RunAsync(string bootstrap, Func<Task> killCoordinatorAsync)
    {
        await using GroupMember confluent = await GroupMember.JoinAsync(
            "librdkafka 2.0", ClientProcess.StartConfluent(bootstrap), _group, Group, Topic, "range", sessionMs: SessionMs);
        await using GroupMember second = await GroupMember.JoinAsync(
            "librdkafka 2.16", ClientProcess.StartConfluent(bootstrap, "librdkafka-2.16"), _group, Group, Topic, "range", sessionMs: SessionMs);
        GroupMember[] members = [confluent, second];
        await Eventually.TrueAsync(() => members.All(m => m.Owned.Count == Partitions / members.Length));

        // The load starts only now, because the join of the second member could make a commit of the first fail.
        await using Flood flood = await Flood.StartAsync(ClientProcess.StartConfluent(bootstrap), _log, 0, Topic, Partitions, Flood.Never);
        await Eventually.TrueAsync(() => members.All(m => CountOf(m) > 0));
        int before = _group.Ownerships.Count;

        for (int round = 0; round < Kills; round++)
        {
            await killCoordinatorAsync();
            int[] delivered = [.. members.Select(CountOf)];
            await Eventually.TrueAsync(
                () => members.Zip(delivered).All(m => CountOf(m.First) > m.Second + 100),
                explain: () => $"Not every member consumes after kill {round}: {string.Join("; ", members.Select(m => $"{m.Name}: {m.Trouble}"))}");
        }
        await flood.StopAsync();
        await Eventually.TrueAsync(
            () => _group.Delivered.Count >= _log.Acknowledged,
            explain: () => $"{_group.Delivered.Count} of {_log.Acknowledged} records were delivered.");

        _log.Faults.ShouldBeEmpty();
        _group.Uncommitted.ShouldBeEmpty();
        _group.Ownerships.Skip(before).ShouldBeEmpty(string.Join("; ", members.Select(m => m.Trouble)));
        _group.Delivered.GroupBy(d => (d.Partition, d.Offset)).Where(d => d.Count() > 1)
            .GroupBy(d => (d.Key.Partition, Members: string.Join(" then ", d.Select(r => r.Member))))
            .Select(d => $"{d.Key}: {d.Min(r => r.Key.Offset)} to {d.Max(r => r.Key.Offset)}").ShouldBeEmpty("no record comes twice");
    }

    private int CountOf(GroupMember member) => _group.Delivered.Count(d => d.Member == member.Name);

    private static async Task<FleetNode> FindCoordinatorAsync(TestFleet fleet)
    {
        FleetNode? found = null;
        await Eventually.TrueAsync(async () =>
        {
            foreach (FleetNode node in fleet.Nodes.Where(n => n.IsRunning))
            {
                using HttpCalls http = new(node.Process.Http);
                found = (await http.SendAsync(HttpMethod.Get, $"/v1/groups/{Group}")).Status == HttpStatusCode.OK ? node : found;
            }
            return found is not null;
        });
        return found!;
    }
}
