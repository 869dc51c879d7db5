using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>Offsets of groups with other Kafka clients: what happens to them when the server restarts, and when the log has moved on.</summary>
public sealed class GroupOffsetTests
{
    private const string Topic = "orders";
    private const string Group = "billing";

    private readonly GroupLedger _group = new();

    [Fact]
    [Long("It restarts a process and waits for its clients. CI tests this feature with fewer starts.")]
    public async Task Killed_server_protects_a_group_whose_members_are_still_running()
    {
        await KafkaTools.RequireAsync();
        await using KafkaServer server = await KafkaServer.StartAsync(isRecorded: false);
        await FillAsync(server.Process.Http);
        await using GroupMember member = await GroupMember.JoinAsync("member", ClientProcess.StartConfluent(server.Bootstrap), _group, Group, Topic, "range");
        await Eventually.TrueAsync(() => _group.Committed.GetValueOrDefault((Topic, 0)) == 5, explain: () => member.Trouble);

        await server.RestartAsync(kill: true);

        using HttpCalls http = new(server.Process.Http);
        (await StateAsync(http)).ShouldNotBe("Empty");
        (await http.SendAsync(HttpMethod.Delete, $"/v1/groups/{Group}")).Status.ShouldBe(HttpStatusCode.Conflict);
        (await CommitAsync(http, 0)).ShouldBe(HttpStatusCode.Conflict);
        CliRun deletion = await CliRun.RunAsync(server.Process.Grpc, "group", "delete", Group);
        deletion.ExitCode.ShouldNotBe(0);
        deletion.Error.ShouldContain("is active");

        await http.ProduceAsync(Topic, """{"records":[{"value":"after the restart"}]}""");
        await Eventually.TrueAsync(() => _group.Committed.GetValueOrDefault((Topic, 0)) == 6, explain: () => member.Trouble);

        // The member may get the new record once more after it has rejoined, but never one that was committed before the restart.
        long[] delivered = [.. _group.Delivered.Select(d => d.Offset)];
        delivered.Distinct().ShouldBe([0, 1, 2, 3, 4, 5]);
        delivered.Count(offset => offset < 5).ShouldBe(5);
        await member.LeaveAsync();
        (await StateAsync(http)).ShouldBe("Empty");
        (await http.SendAsync(HttpMethod.Delete, $"/v1/groups/{Group}")).Status.ShouldBe(HttpStatusCode.NoContent);
    }

    [Fact]
    public async Task Kafkajs_resumes_a_group_whose_offset_has_left_the_log()
    {
        await KafkaTools.RequireAsync();
        await using EmbeddedServer server = await TestSite.Quiet.With(BackgroundWork.AllButRetention).StartEmbeddedAsync();
        await FillAsync(server.Http);
        using HttpCalls http = new(server.Http);
        (await CommitAsync(http, 1)).ShouldBe(HttpStatusCode.OK);
        (await http.SendAsync(HttpMethod.Delete, $"/v1/topics/{Topic}/partitions/0/records?before=3")).Status.ShouldBe(HttpStatusCode.OK);

        await using GroupMember member = await GroupMember.JoinAsync(
            "member", ClientProcess.StartKafkaJs(server.Kafka), _group, Group, Topic, "range");

        await Eventually.TrueAsync(() => _group.Committed.GetValueOrDefault((Topic, 0)) == 5, explain: () => member.Trouble);
        _group.Delivered.Select(d => d.Offset).ShouldBe([3, 4]);
    }

    private static async Task FillAsync(Uri server)
    {
        using HttpCalls http = new(server);
        await http.CreateTopicAsync(Topic);
        await http.ProduceAsync(Topic, """{"records":[{"value":"0"},{"value":"1"},{"value":"2"},{"value":"3"},{"value":"4"}]}""");
    }

    private static async Task<string> StateAsync(HttpCalls http)
    {
        (_, JsonNode? group) = await http.SendAsync(HttpMethod.Get, $"/v1/groups/{Group}");
        return (string)group!["state"]!;
    }

    private static async Task<HttpStatusCode> CommitAsync(HttpCalls http, long offset) => (await http.SendAsync(
        HttpMethod.Put, $"/v1/groups/{Group}/offsets", $$"""{"offsets":[{"topic":"{{Topic}}","partition":0,"offset":{{offset}}}]}""")).Status;
}
