using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Sites;
using static StreamHouse.Tests.Nodes.ScriptedNodes;
using Core = StreamHouse.Contracts.Cluster;

namespace StreamHouse.Tests.Nodes;

/// <summary>The nodes of a Raft cluster over gRPC, over HTTP and in the metrics.</summary>
public sealed class NodeApiTests
{
    private static readonly Core.NodesReport Troubled = With(
        Voter(2) with { State = Core.NodeState.Left, IsFull = true },
        Voter(3) with { State = Core.NodeState.Leaving, IsLive = false, FreeBytes = null },
        Voter(4) with { Seat = Core.NodeSeat.Learner, Zone = "b", EntriesBehind = 9, IsFull = true, Progress = "It receives the metadata." },
        Voter(5) with { Seat = Core.NodeSeat.None }) with
    {
        MissingCopies = 12,
        LostObjects = 2,
    };

    [Fact]
    public async Task Client_and_HTTP_show_every_field_and_pass_on_changes()
    {
        ScriptedNodes nodes = new() { Current = Troubled };
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync(host => host with { Nodes = nodes });
        await using StreamHouseClient client = new(PatientClient.Options(server.Endpoints.Grpc));
        using HttpClient http = HttpOf(server);

        NodesInfo info = await client.Nodes.ListAsync(Ct);
        (info.Leader, info.Term, info.VotersWanted, info.VotersLive, info.CopiesWanted).ShouldBe(("node-1", 7, 3, 1, 3));
        (info.Objects, info.MissingCopies, info.LostObjects).ShouldBe((1200, 12, 2));
        info.Nodes.Select(n => $"{n.State} {n.Seat}").ShouldBe(["Member Voter", "Left Voter", "Leaving Voter", "Member Learner", "Member None"]);
        info.Find("node-2").ShouldBeNull();
        info.Find("node-3")!.FreeBytes.ShouldBeNull();
        info.Find("node-4").ShouldBe(new NodeInfo(4, "node-4", "10.0.0.4:50052", NodeState.Member)
        {
            Seat = NodeSeat.Learner, IsLive = true, Zone = "b", Version = "0.5.0", EntriesBehind = 9, Copies = 1200, CopyBytes = 3L << 30,
            FreeBytes = 40L << 30, IsFull = true, Progress = "It receives the metadata.",
        });
        JsonObject json = JsonNode.Parse(await http.GetStringAsync("/v1/cluster/nodes", Ct))!.AsObject();
        json["nodes"]![3]!.ToJsonString().ShouldBe(
            """{"id":4,"name":"node-4","address":"10.0.0.4:50052","state":"member","seat":"learner","live":true,"zone":"b","version":"0.5.0","""
            + "\"entriesBehind\":9,\"copies\":1200,\"copyBytes\":3221225472,\"freeBytes\":42949672960,\"full\":true,"
            + "\"progress\":\"It receives the metadata.\"}");
        json.Remove("nodes");
        json.ToJsonString().ShouldBe(
            """{"leader":"node-1","term":7,"votersWanted":3,"copiesWanted":3,"objects":1200,"missingCopies":12,"lostObjects":2}""");

        JsonNode check = JsonNode.Parse(await http.GetStringAsync("/v1/cluster/nodes/node-1/check?waitMs=0", Ct))!;
        ((bool?)check["mayStop"], (string?)check["obstacles"]![0]!["kind"]).ShouldBe((false, "voters"));
        (await http.GetAsync("/v1/cluster/nodes/node-1/check?waitMs=-1", Ct)).StatusCode.ShouldBe(HttpStatusCode.BadRequest);

        await client.Nodes.LeaveAsync("a", ct: Ct);
        await client.Nodes.ReplaceAsync("a", "b", force: true, Ct);
        await client.Nodes.JoinAsync("a", Ct);
        (await http.PutAsync("/v1/cluster/nodes/c/leave", null, Ct)).StatusCode.ShouldBe(HttpStatusCode.NoContent);
        (await http.PutAsync("/v1/cluster/nodes/c/leave?successor=d&force=true", null, Ct)).StatusCode.ShouldBe(HttpStatusCode.NoContent);
        (await http.DeleteAsync("/v1/cluster/nodes/c/leave", Ct)).StatusCode.ShouldBe(HttpStatusCode.NoContent);
        foreach (string query in (string[])["successor=", "force=yes", "sucessor=d"])
        {
            (await http.PutAsync($"/v1/cluster/nodes/c/leave?{query}", null, Ct)).StatusCode.ShouldBe(HttpStatusCode.BadRequest, query);
        }
        nodes.Refusals.Enqueue(new BrokerException(BrokerErrorCode.TimedOut, "No leader."));
        (await http.PutAsync("/v1/cluster/nodes/c/leave", null, Ct)).StatusCode.ShouldBe(HttpStatusCode.GatewayTimeout);
        nodes.Changes.ShouldBe(["leave a", "leave a for b by force", "join a", "leave c", "leave c for d by force", "join c"]);

        JsonNode leave = JsonNode.Parse(await http.GetStringAsync("/openapi/v1.json", Ct))!["paths"]!["/v1/cluster/nodes/{node}/leave"]!;
        leave["put"]!["parameters"]!.AsArray().Select(p => $"{p!["name"]}").ShouldBe(["node", "successor", "force"]);
    }

    [Theory]
    [InlineData("PartitionLoadInfo", "topic partition agent bytesPerSecond hot")]
    [InlineData("QueuePartitionInfo", "partition startOffset endOffset ready held waiting rejected dead expired lag")]
    public async Task OpenApi_requires_the_fields_that_an_answer_always_has(string record, string fields)
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        using HttpClient http = HttpOf(server);

        JsonNode schema = JsonNode.Parse(await http.GetStringAsync("/openapi/v1.json", Ct))!["components"]!["schemas"]![record]!;

        schema["required"]!.AsArray().Select(field => $"{field}").ShouldBe(fields.Split(' '), ignoreOrder: true);
    }

    [Fact]
    public async Task Metrics_leave_out_what_is_out_of_date_without_a_leader()
    {
        ScriptedNodes nodes = new() { Current = Troubled };
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync(host => host with { Nodes = nodes });
        using HttpClient http = HttpOf(server);

        (await MetricsAsync(http)).ShouldBe(
            [
                "raft_has_leader 1", "raft_term 7", "raft_voters_wanted 3", "raft_voters_live 1", "full_nodes 1", "missing_copies 12",
                "lost_objects 2", """nodes{state="member",live="true"} 3""", """nodes{state="member",live="false"} 0""",
                """nodes{state="leaving",live="true"} 0""", """nodes{state="leaving",live="false"} 1""",
            ],
            ignoreOrder: true);
        nodes.Current = Troubled with { Leader = null };
        (await MetricsAsync(http)).ShouldBe(["raft_has_leader 0", "raft_term 7", "raft_voters_wanted 3"], ignoreOrder: true);
    }

    [Fact]
    public async Task Server_of_another_mode_says_that_it_has_no_nodes()
    {
        const string Reason = "not part of a Raft cluster";
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        await using StreamHouseClient client = new(PatientClient.Options(server.Endpoints.Grpc));
        using HttpClient http = HttpOf(server);

        foreach (Task call in (Task[])[client.Nodes.ListAsync(Ct), client.Nodes.JoinAsync("a", Ct), client.Nodes.LeaveAsync("a", ct: Ct)])
        {
            StreamHouseException error = await Should.ThrowAsync<StreamHouseException>(call);
            error.Code.ShouldBe(StreamHouseErrorCode.InvalidRequest);
            error.Message.ShouldContain(Reason);
        }
        using HttpResponseMessage response = await http.GetAsync("/v1/cluster/nodes", Ct);
        response.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await response.Content.ReadAsStringAsync(Ct)).ShouldContain(Reason);
        (await MetricsAsync(http)).ShouldBeEmpty();
    }

    private static HttpClient HttpOf(EmbeddedServer server) => new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = server.Http };

    private static async Task<string[]> MetricsAsync(HttpClient http) =>
    [
        .. (await http.GetStringAsync("/metrics", Ct)).Split('\n').Select(line => line.Split('_', 2))
            .Where(parts => parts is ["streamhouse", _] && parts[1].Split('_', '{')[0] is "raft" or "nodes" or "full" or "missing" or "lost")
            .Select(parts => parts[1]),
    ];
}
