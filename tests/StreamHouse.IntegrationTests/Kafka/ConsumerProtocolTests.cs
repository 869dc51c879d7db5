using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Fleet;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>librdkafka 2.16 with <c>group.protocol=consumer</c> (KIP-848), alone and beside classic members.</summary>
public sealed class ConsumerProtocolTests(S3Server s3) : IClassFixture<S3Server>, IAsyncDisposable
{
    private const string Group = "g";
    private const string Topic = "load";
    private const string Interval = "Groups:ConsumerHeartbeatInterval=200ms";
    private const int Partitions = 12;

    private readonly GroupLedger _group = new();
    private readonly AuditLedger _log = new();
    private readonly List<IGroupMember> _members = [];

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable member in _members.Cast<IAsyncDisposable>())
        {
            await member.DisposeAsync();
        }
    }

    [Fact]
    [Long("It restarts a process and waits for its clients. CI tests this feature with fewer starts.")]
    public async Task Members_share_topics_through_restarts_and_tools_see_them()
    {
        await KafkaTools.RequireAsync();
        await using KafkaServer server = await KafkaServer.StartAsync(isRecorded: false, Interval);
        await StreamctlAsync(server.Process.Grpc, "topic", "create", Topic, "--partitions", $"{Partitions}");
        await using Flood flood = await Flood.StartAsync(ClientProcess.StartConfluent(server.Bootstrap), _log, 0, Topic, Partitions, Flood.Never);
        GroupMember matching = await JoinAsync(server.Bootstrap, "pattern", "^lo.d(-[[:digit:]]+)?");
        GroupMember resident = await JoinAsync(server.Bootstrap, "static", instance: "i");
        await UntilSharedAsync();
        await CheckToolsAsync(server);

        // Neither a kill of the server nor a restart of the static member moves a partition.
        int moves = _group.Ownerships.Count(o => o.Member == matching.Name);
        await server.RestartAsync(kill: true);
        await UntilAllReadAgainAsync();
        (string, int)[] owned = [.. resident.Owned];
        await LeaveAsync(resident);
        resident = await JoinAsync(server.Bootstrap, "static again", instance: "i");
        await UntilSharedAsync();
        resident.Owned.ShouldBe(owned, ignoreOrder: true);
        _group.Ownerships.Count(o => o.Member == matching.Name).ShouldBe(moves);

        await StreamctlAsync(server.Process.Grpc, "topic", "create", "load-x", "--partitions", "1");
        await StreamctlAsync(server.Process.Grpc, "topic", "create", "load-2", "--partitions", "1");
        await UntilAsync(() => matching.Owned.Contains(("load-2", 0)), "The pattern finds a new topic.");
        await StreamctlAsync(server.Process.Grpc, "topic", "delete", "load-2");
        await UntilAsync(() => matching.Owned.All(p => p.Topic == Topic), "The deleted topic is revoked.");
        await LeaveAsync(matching);
        await UntilSharedAsync();
        await FinishAsync(flood);
    }

    [Theory]
    [InlineData("range", AssignmentStrategy.Range)]
    [InlineData("cooperative-sticky", AssignmentStrategy.CooperativeSticky)]
    public async Task A_live_group_moves_to_the_consumer_protocol_and_back(string assignor, AssignmentStrategy strategy)
    {
        await KafkaTools.RequireAsync();
        await using EmbeddedServer server = await TestSite.Quiet.With(BackgroundWork.AllButRetention).With(Interval).StartEmbeddedAsync();
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await client.Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = Partitions });
        await using Flood flood = await Flood.StartAsync(ClientProcess.StartConfluent(server.Kafka), _log, 0, Topic, Partitions, Flood.Never);
        GroupMember old = await GroupMember.JoinAsync(
            "2.0.2", ClientProcess.StartConfluent(server.Kafka), _group, Group, Topic, assignor, sessionMs: 30_000);
        _members.Add(old);
        await UntilSharedAsync();

        GroupMember modern = await JoinAsync(server.Kafka, "2.16");
        await UntilSharedAsync();
        _members.Add(new DotnetGroupMember("dotnet", server.Grpc, _group, Group, Topic, strategy));
        await UntilSharedAsync();
        (await client.Admin.DescribeGroupAsync(Group)).ServerAssigns.ShouldBeTrue();
        await UntilAllReadAgainAsync();

        await LeaveAsync(modern);
        await UntilSharedAsync();
        ConsumerGroupDetails classic = await client.Admin.DescribeGroupAsync(Group);
        (classic.ServerAssigns, classic.Protocol).ShouldBe((false, assignor));
        await LeaveAsync(old);
        await UntilSharedAsync();
        await FinishAsync(flood);
    }

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task Members_behind_an_api_server_keep_their_partitions_when_their_coordinator_stops()
    {
        await KafkaTools.RequireAsync();
        await using TestFleet fleet = await TestSite.Busy.With(Interval).StartFleetAsync(s3, nodes: 2, apiServers: 1);
        await fleet.UntilSettledAsync();
        await StreamctlAsync(fleet.Servers[0].Process.Grpc, "topic", "create", Topic, "--partitions", $"{Partitions}");
        await using Flood flood = await Flood.StartAsync(ClientProcess.StartConfluent(fleet.Bootstrap), _log, 0, Topic, Partitions, Flood.Never);
        await JoinAsync(fleet.Bootstrap, "names", assignor: "range");
        await JoinAsync(fleet.Bootstrap, "pattern", "^lo.d", assignor: "range");
        await UntilSharedAsync();
        int moves = _group.Ownerships.Count;

        await fleet.Nodes.Single(n => !n.IsApi && n.Log.Contains($"Group {Group} starts epoch", StringComparison.Ordinal)).StopAsync();
        await UntilAllReadAgainAsync();

        (await StreamctlAsync(fleet.Servers[0].Process.Grpc, "group", "describe", Group)).Output.ShouldContain("range, on the server");
        _group.Ownerships.Count.ShouldBe(moves);
        await FinishAsync(flood);
    }

    private static async Task<CliRun> StreamctlAsync(Uri server, params string[] args) => (await CliRun.RunAsync(server, args)).Exits(0);

    private static async Task CheckToolsAsync(KafkaServer server)
    {
        Uri grpc = server.Process.Grpc;
        (await StreamctlAsync(grpc, "group", "describe", Group)).Output.ShouldContain("uniform, on the server");
        (await StreamctlAsync(grpc, "group", "lag", Group, "-o", "json")).Json.EnumerateArray()
            .CountBy(row => row.GetProperty("member").GetString()!).Select(m => m.Value).ShouldBe([Partitions / 2, Partitions / 2]);
        (await CliRun.RunAsync(grpc, "group", "reset-offsets", Group, "--topic", Topic, "--to-earliest", "--execute"))
            .Error.ShouldContain("is active");

        using HttpCalls http = new(server.Process.Http);
        JsonNode described = (await http.SendAsync(HttpMethod.Get, $"/v1/groups/{Group}")).Answer!;
        ((bool)described["serverAssigns"]!, (string?)described["state"]).ShouldBe((true, "Stable"));
        described["members"]![0]!["assignment"]![0]!["partitions"]!.AsArray().Count.ShouldBe(Partitions / 2);
        (await http.SendAsync(HttpMethod.Delete, $"/v1/groups/{Group}")).Status.ShouldBe(HttpStatusCode.Conflict);
    }

    private async Task<GroupMember> JoinAsync(
        string bootstrap, string name, string topic = Topic, string assignor = "uniform", string? instance = null)
    {
        GroupMember member = await GroupMember.JoinAsync(
            name, ClientProcess.StartConfluent(bootstrap, "librdkafka-2.16"), _group, Group, topic, $"server:{assignor}", instance);
        _members.Add(member);
        return member;
    }

    private Task LeaveAsync(GroupMember member)
    {
        _members.Remove(member);
        return member.LeaveAsync();
    }

    private Task UntilSharedAsync() =>
        UntilAsync(() => _members.TrueForAll(m => m.Owned.Count == Partitions / _members.Count), "The members share the topic evenly.");

    private async Task UntilAllReadAgainAsync()
    {
        int before = _group.Delivered.Count;
        await UntilAsync(() => _group.Delivered.Skip(before).CountBy(d => d.Member).Count(m => m.Value > 100) == _members.Count, "All members read.");
    }

    private async Task FinishAsync(Flood flood)
    {
        // A rebalance can refuse a commit, and only the next record of its partition causes another.
        int before = _group.Delivered.Count;
        await UntilAsync(() => _group.Delivered.Skip(before).DistinctBy(d => d.Partition).Count() == Partitions, "All partitions are read again.");
        await flood.StopAsync();
        await UntilAsync(() => _group.Delivered.DistinctBy(d => (d.Partition, d.Offset)).Count() >= _log.Acknowledged, "All records arrive.");
        if (_members.TrueForAll(m => m is GroupMember))
        {
            await UntilAsync(() => _group.Committed.Values.Sum() >= _log.Acknowledged, "All records are committed.");
        }
        await DisposeAsync();
        _members.Clear();
        _log.Faults.ShouldBeEmpty();
        _group.DoubleOwnerships().ShouldBeEmpty();
    }

    private Task UntilAsync(Func<bool> condition, string what) =>
        Eventually.TrueAsync(condition, what, () => string.Join("; ", _members.Select(m => $"{m.Name} owns {m.Owned.Count}: {m.Trouble}")));
}
