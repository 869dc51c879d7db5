using System.Text.Json.Nodes;
using StreamHouse.Client;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Tests.Security;

namespace StreamHouse.Tests.Inspection;

/// <summary>The lag of groups and resets of their offsets, by the .NET client and by HTTP.</summary>
public sealed class GroupBrowsingTests(InspectionRig rig) : IClassFixture<InspectionRig>
{
    private GroupBrowser Groups => rig.Client.Groups;

    [Fact]
    public async Task Lag_has_a_history_from_before_anybody_asked_and_hides_forbidden_topics()
    {
        await rig.FillAsync("lag.open", 3);
        await rig.FillAsync("lag.secret", 1);
        await rig.CommitAsync("lagging", "lag.secret", 0);
        await rig.CommitAsync("lagging", "lag.open", 9, 2, 5);
        await rig.Server.Engine.Broker.Monitor.MeasureLagAsync(default);
        await rig.CommitAsync("lagging", "lag.open", 10, 4, 5);
        await rig.Server.Engine.Broker.Monitor.MeasureLagAsync(default);

        LagPage page = await Groups.GetLagAsync("lagging", byLag: true, skip: 1, limit: 1);
        (page.Total, page.PartitionCount).ShouldBe((21, 4));
        page.History.Select(s => s.Lag).ShouldBe([24, 21]);
        page.Partitions.ShouldHaveSingleItem().Partition.ShouldBe(new("lag.open", 1));
        page.Partitions[0].History.Select(s => s.Lag).ShouldBe([8, 6]);
        JsonNode json = await rig.ReadAsync("/v1/groups/lagging/lag?topic=lag.open&history=true");
        (json["history"]!["lags"]!.ToJsonString(), json["partitions"]![0]!["history"]!.ToJsonString()).ShouldBe(("[14,11]", "[1,0]"));

        await rig.Server.SetAclsAsync(
            SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Group, "lagging"),
            SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Topic, "lag.open"));
        GroupBrowser alice = rig.Server.ClientOf("alice").Groups;
        GroupWithLag seen = (await alice.SearchAsync()).ShouldHaveSingleItem();
        (seen.Lag, seen.History[0].Lag).ShouldBe((11, 14));
        (await alice.GetLagAsync("lagging")).Topics.ShouldBe(["lag.open"]);
    }

    [Fact]
    public async Task A_share_group_is_listed_and_described_without_committed_offsets()
    {
        await rig.FillAsync("shared", 1);
        await rig.Server.Engine.Broker.Groups.ShareHeartbeatAsync(
            new() { Group = "sharing", MemberId = "worker", Epoch = 0, Topics = ["shared"] }, Ct);

        (await Groups.SearchAsync("sharing")).ShouldHaveSingleItem().Lag.ShouldBe(0);
        (await Groups.GetLagAsync("sharing")).Partitions.ShouldHaveSingleItem().Committed.ShouldBeNull();
        (await rig.Client.Admin.DescribeGroupAsync("sharing")).Members.ShouldHaveSingleItem();
        (await rig.ReadAsync("/v1/groups")).ToJsonString().ShouldContain("\"share\"");
        (await rig.ReadAsync("/v1/groups/sharing")).ToJsonString().ShouldContain("worker");
    }

    [Fact]
    public async Task Groups_are_searched_and_paged()
    {
        await rig.FillAsync("paged", 1);
        foreach (string group in (string[])["page-a", "page-b", "page-c"])
        {
            await rig.CommitAsync(group, "paged", 4);
        }

        (await Groups.SearchAsync("PAGE-", after: "page-a", limit: 1)).Select(g => (g.Group, g.Lag)).ShouldBe([("page-b", 6)]);
        (await rig.ReadAsync("/v1/lag?search=page-&after=page-a"))["groups"]!.AsArray().Select(g => (string?)g!["group"])
            .ShouldBe(["page-b", "page-c"]);
    }

    [Fact]
    public async Task Preview_says_what_is_read_again_or_skipped_and_changes_nothing()
    {
        await rig.FillAsync("preview", 3);
        await rig.CommitAsync("previewed", "preview", 2, 8);

        (await PreviewAsync(ResetPosition.Earliest)).ShouldBe("2>0 again 2 skipped 0, 8>0 again 8 skipped 0, >0 again 0 skipped 0");
        (await PreviewAsync(ResetPosition.Latest)).ShouldBe("2>10 again 0 skipped 8, 8>10 again 0 skipped 2, >10 again 0 skipped 10");
        (await PreviewAsync(ResetPosition.At(DateTimeOffset.FromUnixTimeMilliseconds(1500))))
            .ShouldBe("2>5 again 0 skipped 3, 8>5 again 3 skipped 0, >5 again 0 skipped 5");
        (await PreviewAsync(ResetPosition.At(99), 1)).ShouldBe("8>10 again 0 skipped 2");
        (await PreviewAsync(ResetPosition.Shift(-3))).ShouldBe("2>0 again 2 skipped 0, 8>5 again 3 skipped 0");
        (await PreviewAsync(ResetPosition.Shift(long.MaxValue), 0)).ShouldBe("2>10 again 0 skipped 8");
        (await CommittedAsync("previewed")).ShouldBe([2, 8]);

        async Task<string> PreviewAsync(ResetPosition position, params int[] partitions) => string.Join(
            ", ", (await Groups.PreviewResetAsync("previewed", position, [new("preview", partitions)])).Moves
                .Select(m => $"{m.From}>{m.To} again {m.ReadAgain} skipped {m.Skipped}"));
    }

    [Fact]
    public async Task Reset_of_several_topics_is_undone_unless_the_group_has_moved_on()
    {
        await rig.FillAsync("undo.a", 2);
        await rig.FillAsync("undo.b", 1);
        await rig.CommitAsync("undone", "undo.a", 4);
        await rig.CommitAsync("undone", "undo.b", 6);
        GroupReset reset = await Groups.PreviewResetAsync("undone", ResetPosition.At(1));

        await Groups.ApplyResetAsync(reset);
        (await CommittedAsync("undone")).ShouldBe([1, 1, 1]);
        await Eventually.TrueAsync(() => rig.Server.Audit.Any(line => line.GetRawText().Contains("undo.b:0 from 6 to 1")));
        await Groups.UndoResetAsync(reset);
        (await CommittedAsync("undone")).ShouldBe([4, 6], "A partition that had no offset has none again.");

        await Groups.ApplyResetAsync(reset);
        await rig.CommitAsync("undone", "undo.b", 3);
        (await Should.ThrowAsync<StreamHouseException>(Groups.UndoResetAsync(reset))).Code.ShouldBe(StreamHouseErrorCode.OffsetsChanged);
        (await CommittedAsync("undone")).ShouldBe([1, 1, 3]);
    }

    [Fact]
    public async Task Http_gives_and_takes_the_permission_to_read_splits_out_of_order()
    {
        const string Path = "/v1/groups/streams-app/allow-unordered";
        foreach (string allowed in new[] { "true", "false" })
        {
            (await rig.CallAsync(Path, $$"""{"allowed":{{allowed}}}""")).Status.ShouldBe(204);
            (await rig.ReadAsync(Path))["allowed"]!.ToJsonString().ShouldBe(allowed);
        }
        (await rig.CallAsync(Path, "{}")).Status.ShouldBe(400);
    }

    [Fact]
    public async Task Http_previews_applies_and_undoes()
    {
        await rig.FillAsync("web", 1);
        await rig.CommitAsync("by-http", "web", 9);

        JsonNode plan = await rig.ReadAsync("/v1/groups/by-http/reset/preview", """{"time":"1970-01-01T00:00:01.5Z"}""");
        ((long)plan["readAgain"]!).ShouldBe(4);
        string moves = $$"""{"moves":{{plan["moves"]!.ToJsonString()}}}""";
        (await rig.CallAsync("/v1/groups/by-http/reset", moves)).Status.ShouldBe(204);
        (await CommittedAsync("by-http")).ShouldBe([5]);
        (await rig.CallAsync("/v1/groups/by-http/reset/undo", moves)).Status.ShouldBe(204);
        (await CommittedAsync("by-http")).ShouldBe([9]);

        await rig.CommitAsync("by-http", "web", 10);
        (int status, JsonNode? problem) = await rig.CallAsync("/v1/groups/by-http/reset", moves);
        (status, (string?)problem!["code"]).ShouldBe((409, "OffsetsChanged"));
    }

    [Theory]
    [InlineData("/preview", "{}", 400)]
    [InlineData("/preview", """{"to":"latest","shift":1}""", 400)]
    [InlineData("/preview", """{"offset":-1}""", 400)]
    [InlineData("/preview", """{"to":"latest","topics":[null]}""", 400)]
    [InlineData("/preview", """{"to":"latest","topics":[{"topic":"nowhere"}]}""", 404)]
    [InlineData("", """{"moves":[]}""", 400)]
    [InlineData("/undo", """{"moves":[null]}""", 400)]
    [InlineData("", """{"moves":[{"topic":"t","partition":0,"from":0,"to":-5}]}""", 400)]
    public async Task Wrong_reset_is_refused(string route, string body, int status) =>
        (await rig.CallAsync($"/v1/groups/g/reset{route}", body)).Status.ShouldBe(status);

    [Fact]
    public async Task Reset_that_names_too_many_partitions_is_refused()
    {
        await rig.FillAsync("repeated", 3);

        Task preview = Groups.PreviewResetAsync("g", ResetPosition.Latest, Enumerable.Repeat(new ResetSelection("repeated"), 7000));

        (await Should.ThrowAsync<StreamHouseException>(preview)).Message.ShouldContain("at most 20000 partitions");
    }

    [Fact]
    public async Task Any_group_id_has_an_address_and_its_own_rights()
    {
        await rig.FillAsync("odd", 1);
        string[] ids = ["a/b", "a%2Fb", "<b>ü ?#&+\\</b>", "..", ""];
        foreach ((int index, string id) in ids.Index())
        {
            await rig.Server.Engine.Broker.Groups.CommitOffsetsAsync(
                id, null, [new(new(rig.Server.Engine.Broker.Topics.Find("odd")!.Id, 0), index)], default);
        }

        foreach ((int index, string id) in ids.Index())
        {
            string escaped = Uri.EscapeDataString(id);
            JsonNode lag = await rig.ReadAsync(id is ".." or "" ? $"/v1/groups/-/lag?id={escaped}" : $"/v1/groups/{escaped}/lag");
            ((string?)lag["group"], (long)lag["total"]!).ShouldBe((id, 10 - index));
        }
        await rig.Server.SetAclsAsync(SecuredRig.Allow("bob", AclOperation.Describe, ResourceType.Group, "a/b"));
        HttpClient bob = rig.Server.HttpOf("bob");
        foreach ((string path, int status) in new[] { ("a%2Fb", 200), ("a%252Fb", 403), ("a%2Fb?id=..", 403) })
        {
            using HttpResponseMessage response = await bob.GetAsync($"/v1/groups/{path}");
            ((int)response.StatusCode).ShouldBe(status, path);
        }
    }

    private async Task<IEnumerable<long>> CommittedAsync(string group) =>
        (await rig.Client.Admin.FetchGroupOffsetsAsync(group)).OrderBy(o => new TopicPartition(o.Topic, o.Partition)).Select(o => o.Offset);
}
