using System.Net;
using System.Text.Json;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Regions;

public sealed class MirrorTests
{
    [Fact]
    public async Task Mirror_is_shown_paused_limited_reset_and_deleted()
    {
        await using RegionRig rig = await RegionRig.StartMirroredAsync();
        (Region east, Region west) = rig;
        await west.UntilAsync("orders", mirror => mirror is { State: MirroringState.Copying, Partitions: [{ Offset: 3, SourceOffset: 3 }] });
        await west.RunAsync("mirror status", 0, "east", "127.0.0.1:", "orders", "copying");
        await west.RunAsync("mirror status orders", 0, "orders at east", "PARTITION");
        JsonElement shown = (await west.RunAsync("mirror status orders -o json")).Json.GetProperty("mirrors")[0];
        (shown.GetProperty("lagOffsets").GetInt64(), shown.GetProperty("partitions")[0].GetProperty("offset").GetInt64()).ShouldBe((0, 3));
        (await west.RunAsync("complete -- mirror pause o")).Output.Trim().ShouldBe("orders");
        (await west.RunAsync("complete -- mirror create orders --link e")).Output.Trim().ShouldBe("east");

        await west.RunAsync("mirror pause orders", 0, "Paused mirror orders.");
        await west.RunAsync("mirror status", 0, "paused");
        await east.RunAsync("produce orders d");
        await west.RunAsync("mirror limit orders --bytes-per-second 10MiB", 0, "Limited mirror orders to 10 MiB/s.");
        await west.RunAsync("mirror resume orders", 0, "Resumed mirror orders.");
        await west.UntilItHasAsync("orders", "a", "b", "c", "d");

        await west.Client.Records.SetMasksAsync("orders", new RecordMasks { Paths = ["$.card"] });
        string branch = (await west.RunAsync("mirror reset orders -o json")).Json.GetProperty("branch").GetString()!;
        await east.RunAsync("produce orders e");
        await west.UntilItHasAsync("orders", "a", "b", "c", "d", "e");
        (await west.ReadAsync(branch)).ShouldBe(["a", "b", "c", "d"]);
        (await west.Client.Mirrors.GetAsync("orders")).BytesPerSecond.ShouldBe(10 << 20);
        (await west.Client.Records.GetRulesAsync(branch)).Masks.Paths.ShouldBe(["$.card"]);
        (await west.Client.Records.GetRulesAsync("orders")).Masks.Paths.ShouldBe(["$.card"]);

        await west.RunAsync("mirror delete orders", 0, "This deletes 5 records of orders in this cluster.", "Deleted mirror orders with its topic.");
        await west.RunAsync("topic describe orders", 3);
        await west.RunAsync("mirror delete orders --if-exists", 0, "There is no mirror orders.");
        await west.RunAsync("mirror status", 0, "There are no mirrors.");
        (await east.ReadAsync("orders")).Length.ShouldBe(5);
    }

    [Fact]
    public async Task Settings_partitions_and_chosen_group_offsets_follow_under_another_name()
    {
        await using RegionRig rig = await TestSite.Quiet.With(BackgroundWork.Checkpoints).StartRegionsAsync();
        (Region east, Region west) = rig;
        await east.CreateAsync("orders", "a", "b", "c");
        await west.RunAsync("mirror create orders --link east --as copy --groups bill.* --durability object", 0, "mirror copy of orders at east");

        await east.RunAsync("group reset-offsets audit --topic orders --to-offset 1 --execute");
        await east.RunAsync("group reset-offsets billing --topic orders --to-offset 2 --execute");
        await east.RunAsync("topic alter orders --partitions 2 --config retention.ms=987654321");
        await east.RunAsync("produce orders --partition 1 x");

        await Eventually.TrueAsync(async () => await west.ReadOffsetAsync("billing", "copy") == 2);
        await Eventually.TrueAsync(async () => await west.ReadAsync("copy", partition: 1) is ["x"]);
        await Eventually.TrueAsync(async () => (await west.Client.Admin.GetTopicAsync("copy")).Topic.Config["retention.ms"] == "987654321");
        (await west.Client.Admin.GetTopicAsync("copy")).Topic.Durability.ShouldBe(RecordDurability.Object);
        (await west.ReadOffsetAsync("audit", "copy")).ShouldBeNull();

        await east.CreateAsync("billing-sums-changelog");
        await west.RunAsync("mirror promote copy", 0, "Promoted copy with warnings.", "billing-sums-changelog of billing");
        (await west.SendAsync("GET /v1/mirrors")).GetProperty("mirrors")[0].GetProperty("warnings").GetArrayLength().ShouldBe(1);
    }

    [Fact]
    public async Task Queue_continues_after_a_promotion_and_after_the_failback()
    {
        await using RegionRig rig = await TestSite.Quiet.With(BackgroundWork.Checkpoints).StartRegionsAsync();
        (Region east, Region west) = rig;
        await east.CreateAsync("orders", "first", "second", "third");
        await east.RunAsync("queue create orders billing");
        await east.RunAsync("queue receive orders billing --then ack", 0, "first");
        await west.RunAsync("mirror create orders --link east --groups billing");

        await west.RunAsync("mirror promote orders", 0, "2 for billing");

        await west.RunAsync("queue receive orders billing --then ack", 0, "second");
        await east.RunAsync("mirror failback orders --link west --groups billing");
        await east.RunAsync("mirror promote orders", 0, "1 for billing");
        await east.RunAsync("queue receive orders billing --then ack", 0, "third");
    }

    [Fact]
    public async Task Pattern_picks_up_later_topics_and_commands_take_all_its_mirrors()
    {
        await using RegionRig rig = await TestSite.Quiet.With(BackgroundWork.Checkpoints).StartRegionsAsync();
        (Region east, Region west) = rig;
        await east.CreateAsync("shop.a", "a");
        await east.CreateAsync("old.shop.a");
        await west.RunAsync("mirror create --pattern shop[.].* --groups  --link east", 0, "Mirror shop.a follows shop.a at east");

        await east.CreateAsync("shop.b", "b");
        await west.UntilItHasAsync("shop.b", "b");

        (await west.Client.Mirrors.ListAsync()).Mirrors.Select(mirror => (mirror.Topic, mirror.Groups)).ShouldBe([("shop.a", ""), ("shop.b", "")]);
        await west.RunAsync("mirror status", 0, "PATTERN", "shop[.].*");
        await west.RunAsync("mirror pause --pattern shop", 3, "No mirror matches 'shop'.");
        await west.RunAsync("mirror pause --pattern .* --link south", 3);
        CliRun paused = await west.RunAsync("mirror pause --pattern shop.* -o json");
        paused.Json.EnumerateArray().Select(mirror => mirror.GetProperty("state").GetString()).ShouldBe(["paused", "paused"]);
        await west.RunAsync("mirror resume --pattern .* --link EAST", 0, "Resumed mirror shop.a.", "Resumed mirror shop.b.");
        await west.RunAsync("mirror create --pattern shop[.]b --link east", 0, "The pattern has 1 mirror.");
        await west.RunAsync("mirror delete --pattern shop[.]b --keep-mirrors", 0, "Deleted pattern shop[.]b of east.");
        await west.RunAsync("mirror promote --pattern .*[.]a", 0, "Promoted shop.a without loss.");
        await west.RunAsync(
            "mirror delete --pattern shop[.].*", 0, "Deleted pattern shop[.].* of east.", "Topic shop.a stays",
            "Deleted mirror shop.b with its topic.");
        MirrorsInfo left = await west.Client.Mirrors.ListAsync();
        (left.Mirrors.Count, left.Patterns.Count).ShouldBe((0, 0));
        await west.RunAsync("produce shop.a own");
    }

    [Fact]
    public async Task Http_has_every_operation()
    {
        await using RegionRig rig = await TestSite.Quiet.With(BackgroundWork.Checkpoints).StartRegionsAsync();
        (Region east, Region west) = rig;
        await east.CreateAsync("orders", "a");
        const string Copy = "/v1/mirrors/copy";

        await west.SendAsync("""POST /v1/mirrors {"link":"east","topic":"copy","source":"orders","groups":""}""", HttpStatusCode.Created);
        await west.SendAsync("""POST /v1/mirrors {"link":"east","pattern":"none.*"}""", HttpStatusCode.Created);
        await west.UntilItHasAsync("copy", "a");
        JsonElement all = await west.SendAsync("GET /v1/mirrors");
        (Text(all.GetProperty("links")[0], "name"), Text(all.GetProperty("patterns")[0], "pattern")).ShouldBe(("east", "none.*"));
        (Text(all.GetProperty("mirrors")[0], "source"), Text(all.GetProperty("mirrors")[0], "groups")).ShouldBe(("orders", ""));
        (await west.SendAsync($"GET {Copy}")).GetProperty("mirrors")[0].GetProperty("partitions").GetArrayLength().ShouldBe(1);
        await west.SendAsync("DELETE /v1/mirrors?link=east&pattern=none.*", HttpStatusCode.NoContent);

        await west.SendAsync($"POST {Copy}/pause", HttpStatusCode.Forbidden, origin: "https://elsewhere.example");
        Text(await west.SendAsync($"POST {Copy}/pause"), "state").ShouldBe("paused");
        Text(await west.SendAsync($"POST {Copy}/resume"), "state").ShouldNotBe("paused");
        Text(await west.SendAsync($$"""POST {{Copy}}/limit {"bytesPerSecond":70000}"""), "bytesPerSecond").ShouldBe("70000");
        Text(await west.SendAsync($"POST {Copy}/reset"), "branch").ShouldStartWith("copy.");
        await west.SendAsync($$"""POST {{Copy}}/promote {"mode":"soon"}""", HttpStatusCode.BadRequest);
        await west.SendAsync($"POST {Copy}/promote {{}}");
        await west.Client.Mirrors.WaitForPromotionAsync("copy").WaitAsync(Eventually.Limit);

        JsonElement back = await east.SendAsync("""POST /v1/mirrors/orders/failback {"link":"west","source":"copy"}""");
        back.TryGetProperty("branch", out _).ShouldBeFalse();
        (await east.SendAsync("DELETE /v1/mirrors/orders")).GetProperty("topicDeleted").GetBoolean().ShouldBeTrue();
        (await west.SendAsync($"DELETE {Copy}")).GetProperty("topicDeleted").GetBoolean().ShouldBeFalse();
        Text(await west.SendAsync($"GET {Copy}", HttpStatusCode.NotFound), "code").ShouldBe("UnknownMirror");
    }

    [Fact]
    public async Task Bad_input_gets_its_exit_code_and_changes_nothing()
    {
        await using RegionRig rig = await RegionRig.StartMirroredAsync();
        (Region east, Region west) = rig;
        await west.CreateAsync("own");

        await west.RunAsync("mirror create other --link north", 3, "north", "mirror status");
        await west.RunAsync("mirror create missing --link east", 3, "missing");
        await west.RunAsync("mirror create orders --link east --as own", 6, "--as");
        await west.RunAsync("mirror create orders --link east --as no/name", 2);
        await west.RunAsync("mirror create orders --link east --as second --groups (", 2);
        await west.RunAsync("mirror create --pattern ( --link east", 2);
        await west.RunAsync("mirror create --pattern a)|(b --link east", 2);
        await west.RunAsync("mirror create orders --pattern .* --link east", 2, "Name one topic, or pass --pattern.");
        await west.RunAsync("mirror pause --pattern a)|(b", 2, "--pattern");
        await west.RunAsync("mirror pause", 2, "Name one mirror, or pass --pattern.");
        await west.RunAsync("mirror limit orders --bytes-per-second fast", 2);
        await west.RunAsync("mirror promote orders --force --cancel", 2);
        await west.RunAsync("mirror failback orders --link north", 3);
        await west.SendAsync("""POST /v1/mirrors {"link":"east"}""", HttpStatusCode.BadRequest);
        await west.SendAsync("""POST /v1/mirrors/orders/limit {"bytesPerSecond":-1}""", HttpStatusCode.BadRequest);
        foreach (string command in new[] { "status", "pause", "resume", "promote", "reset", "delete" })
        {
            await west.RunAsync($"mirror {command} own", 3);
            await west.RunAsync($"mirror {command} missing", 3);
        }

        await east.StopAsync();
        await west.RunAsync("mirror create orders --link east --as second", 1, "cannot be reached", "Links:NAME");
        Text(await west.SendAsync("""POST /v1/mirrors {"link":"east","topic":"x"}""", HttpStatusCode.ServiceUnavailable), "code")
            .ShouldBe("LinkFailed");
        await west.UntilAsync("orders", mirror => mirror is { State: MirroringState.Waiting, Problem: not null } && mirror.Lag > TimeSpan.Zero);
        await west.RunAsync("mirror status", 0, "waiting");
        (await west.RunAsync("topic list -o json")).Json.GetArrayLength().ShouldBe(2);

        await east.StartAsync();
        await east.RunAsync("produce orders d");
        await west.UntilItHasAsync("orders", "a", "b", "c", "d");
    }

    private static string Text(JsonElement json, string field) => json.GetProperty(field).ToString();
}
