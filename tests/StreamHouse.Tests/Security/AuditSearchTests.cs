using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.Client;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Security;

/// <summary>Lists the audit log by gRPC and HTTP.</summary>
public sealed class AuditSearchTests
{
    private static readonly DateTimeOffset Noon = new(2020, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task Filters_find_events_newest_first_and_skip_duplicates_and_garbage()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        byte[] twice = Line(AuditAction.DeleteTopic, "carol", "Orders", 2);
        await AppendAsync(
            rig, [Line(AuditAction.CreateTopic, "carol", "orders", 0), Line(AuditAction.Login, "carol", "Password", 1), twice, twice, [0xff], [],
                "{}"u8.ToArray(), Line(AuditAction.AddUser, "dave", "erin", 3, AuditOutcome.Denied)]);
        SecurityAdmin security = rig.ClientOf("admin").Security;

        (await ListAsync(new() { User = "carol" })).ShouldBe(["delete_topic", "login", "create_topic"]);
        (await ListAsync(new() { Action = AuditQuery.Changes })).ShouldBe(["add_user", "delete_topic", "create_topic"]);
        (await ListAsync(new() { Action = "create_topic" })).ShouldBe(["create_topic"]);
        (await ListAsync(new() { Outcome = "denied" })).ShouldBe(["add_user"]);
        (await ListAsync(new() { Text = "ORDER" })).ShouldBe(["delete_topic", "create_topic"]);
        (await ListAsync(new() { From = Noon.AddMinutes(1), To = Noon.AddMinutes(2) })).ShouldBe(["delete_topic", "login"]);
        AuditEventInfo denied = (await security.ListAuditEventsAsync(new() { Text = "10.1.2.3", Limit = 1 })).Events.Single();
        denied.ShouldBe(new(denied.Offset, Noon.AddMinutes(3), "dave", "add_user", "erin", "", "denied", "10.1.2.3", "kafka", "tool", "one", 1));

        JsonNode page = JsonNode.Parse(await rig.HttpOf("admin").GetStringAsync("/v1/audit?user=carol&to=2020-01-01T12:01:00Z&limit=1"))!;
        ((string?)page["events"]!.AsArray().Single()!["action"]).ShouldBe("login");
        page = JsonNode.Parse(await rig.HttpOf("admin").GetStringAsync($"/v1/audit?user=carol&before={page["next"]}"))!;
        ((string?)page["events"]!.AsArray().Single()!["action"], page["next"]).ShouldBe(("create_topic", null));

        (await Should.ThrowAsync<StreamHouseException>(() => ListAsync(new() { Action = "delete" }))).Message.ShouldContain("delete_topic");
        (await Should.ThrowAsync<StreamHouseException>(() => ListAsync(new() { Limit = 501 }))).Message.ShouldContain("from 1 to 500");

        async Task<IEnumerable<string>> ListAsync(AuditQuery query) => (await security.ListAuditEventsAsync(query)).Events.Select(e => e.Action);
    }

    [Fact]
    public async Task Search_stops_after_20000_events_and_says_where_to_continue()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await AppendAsync(rig, [Line(AuditAction.DeleteTopic, "carol", "old", 0)]);
        byte[] other = Line(AuditAction.Login, "dave", "Password", 1);
        for (int batch = 0; batch < 21; batch++)
        {
            await AppendAsync(rig, [.. Enumerable.Repeat(other, 1000)]);
        }
        SecurityAdmin security = rig.ClientOf("admin").Security;

        AuditEvents first = await security.ListAuditEventsAsync(new() { User = "carol" });
        AuditEvents second = await security.ListAuditEventsAsync(new() { User = "carol", Before = first.Next.ShouldNotBeNull() });

        first.Events.ShouldBeEmpty();
        (second.Events.Single().Resource, second.Next).ShouldBe(("old", null));
    }

    private static byte[] Line(AuditAction action, string user, string resource, int minute, AuditOutcome outcome = AuditOutcome.Succeeded) =>
        new AuditEvent(action, user, new Origin(FrontEnd.Kafka, IPAddress.Parse("10.1.2.3"), "tool"), resource) { Outcome = outcome }
            .ToJson(Noon.AddMinutes(minute), "one");

    private static Task AppendAsync(SecuredRig rig, byte[][] lines) =>
        new AuditTopic(rig.Engine.Broker, "", (_, _, _) => throw new NotSupportedException(), PacedClock.Instance)
            .WriteAsync(lines, CancellationToken.None);
}
