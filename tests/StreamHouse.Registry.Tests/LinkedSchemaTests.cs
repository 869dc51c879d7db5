using System.Net;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Following;

namespace StreamHouse.Registry.Tests;

public sealed class LinkedSchemaTests
{
    private const string Often = "Regions:SyncInterval=50ms";

    private static readonly string Order = Rest.Record("Order", "amount:long", "account:long"), Refund = Rest.Record("Refund", "account:long");

    [Fact]
    public async Task A_link_copies_schemas_with_their_ids_and_the_mirror_gives_out_other_ids()
    {
        await using Rig east = await Rig.StartAsync();
        await using Rig west = await FollowAsync(east, "Regions:SyncInterval=1h");
        int early = await west.Rest.RegisterAsync("refunds-value", Refund);
        await east.Rest.TextAsync("PUT /config/orders-value", new { compatibility = "NONE" });
        int id = await east.Rest.RegisterAsync("orders-value", Order);

        (await CatchUpAsync(west)).ShouldBeNull();

        (await west.Rest.TextAsync("GET /subjects")).ShouldBe("""["orders-value","refunds-value"]""");
        (await west.Rest.TextAsync($"GET /schemas/ids/{id}")).ShouldBe(await east.Rest.TextAsync($"GET /schemas/ids/{id}"));
        (await west.Rest.TextAsync("GET /config/orders-value")).ShouldContain("NONE");
        (id, early > 1_000_000_000, await west.Rest.RegisterAsync("other", "\"int\"")).ShouldBe((1, true, early + 1));

        // The way back must not pull the counter into the other cluster's ids.
        await east.Client.Schemas.ImportAsync(await west.Client.Schemas.GetVersionAsync("other"));
        (await east.Rest.RegisterAsync("next", "\"long\"")).ShouldBe(2);
    }

    [Fact]
    public async Task A_promotion_waits_for_a_schema_whose_id_is_taken()
    {
        await using Rig east = await Rig.StartAsync();
        await using Rig west = await FollowAsync(east, Often);
        await west.Client.Schemas.ImportAsync(new("own", 1, 1, new(SchemaType.Avro, Refund)));
        await east.Rest.RegisterAsync("orders-value", Order);

        await west.Client.Mirrors.PromoteAsync("orders");

        await Eventually.TrueAsync(async () => (await west.Client.Mirrors.GetAsync("orders")).Problem?.Contains("id 1 belongs to another") == true);
        (await east.ProduceAsync("orders", (null, [1]))).ShouldBeNull("The source is not sealed for a promotion that cannot end.");
        await west.Rest.TextAsync("DELETE /subjects/own");
        await west.Rest.TextAsync("DELETE /subjects/own?permanent=true");
        await west.Client.Mirrors.WaitForPromotionAsync("orders").WaitAsync(Eventually.Limit);
        (await west.Rest.TextAsync("GET /schemas/ids/1/schema")).ShouldBe(Order);
    }

    [Fact]
    public async Task A_link_copies_only_what_its_user_may_read_and_says_so()
    {
        await using Rig east = await Rig.StartAsync("Security:CreateAdmin=true", "Security:AdminPassword=admin-secret");
        await east.Client.Security.AddUserAsync("link", "link-secret");
        await east.Client.Security.AddAclsAsync(
        [
            new("User:link", AccessOperation.All, AccessResource.Topic, "orders"),
            new("User:link", AccessOperation.Describe, AccessResource.Subject, "open"),
        ]);
        await east.Rest.RegisterAsync("orders-value", Order);
        await east.Rest.RegisterAsync("refunds-value", Refund);
        await east.Rest.RegisterAsync("open", "\"int\"");
        await using Rig west = await FollowAsync(east, Often, "Links:east:User=link", "Links:east:Password=link-secret");

        (await CatchUpAsync(west)).ShouldNotBeNull().ShouldContain("may not read 1 of");

        (await west.Rest.TextAsync("GET /subjects")).ShouldBe("""["open"]""");
    }

    [Fact]
    public async Task A_sample_finds_schemas_only_if_all_keys_or_all_values_name_one()
    {
        await using Rig rig = await Rig.StartAsync();
        IBroker broker = rig.Server.Broker!;
        await rig.CreateTopicAsync("t");

        // These may be numbers: the key with the start of a window.
        (await SampleAsync(Rig.Framed(9, 0, 0, 0, 0, 0, 0, 1), Rig.Framed(7, 0, 0, 1))).ShouldBeNull();
        (await SampleAsync(null, Rig.Framed(7, 2))).ShouldBe("id 7");
        (await SampleAsync(null, null)).ShouldBe("id 7");
        (await SampleAsync(null, [1])).ShouldBeNull();
        (await SampleAsync(Rig.Framed(9, 2), null)).ShouldBe("id 9");
        (await SampleAsync([1], null)).ShouldBeNull();

        async Task<string?> SampleAsync(byte[]? key, byte[]? value)
        {
            await rig.ProduceAsync("t", (key, value));
            return await RecordSample.FindUnknownAsync(broker, broker.Topics.Find("t")!.Id, Catalog.Empty, CancellationToken.None);
        }
    }

    [Fact]
    public async Task A_link_follows_a_registry_by_Confluents_protocol()
    {
        await using Rig east = await Rig.StartAsync(), registry = await Rig.StartAsync();
        await registry.Rest.RegisterAsync("money", Rest.Record("Money"));
        await registry.Rest.RegisterAsync("left-out", "\"int\"");
        await registry.Rest.RegisterAsync("orders-value", Rest.Record("Order", "price:Money"), references: Rest.Link("Money", "money"));
        await using Rig west = await FollowAsync(east, Often, $"Links:east:Registry={registry.Server.HttpAddress}", "Links:east:Subjects=orders-.*");

        await Eventually.TrueAsync(async () => await west.Rest.TextAsync("GET /subjects") == """["money","orders-value"]""");

        // A record can arrive before the next pass.
        int id = await registry.Rest.RegisterAsync("orders-key", "\"long\"");
        (await west.Rest.TextAsync($"GET /schemas/ids/{id}")).ShouldBe(await registry.Rest.TextAsync($"GET /schemas/ids/{id}"));
        await registry.Rest.TextAsync("DELETE /subjects/orders-value");
        await Eventually.TrueAsync(async () => await west.Rest.TextAsync("GET /subjects") == """["money","orders-key"]""");
    }

    [Fact]
    public async Task Two_regions_that_add_to_one_subject_get_each_others_schemas()
    {
        // Each of two servers needs the other's address at its start.
        using TcpProxy door = new();
        door.Hold();
        await using Rig east = await Rig.StartAsync(Often, $"Links:west:Address={door.Address}");
        await using Rig west = await Rig.StartAsync(Often, $"Links:east:Address={east.Server.BootstrapServers}");
        door.Target = IPEndPoint.Parse(west.Server.BootstrapServers);
        door.Heal(resets: false);
        int a = await east.Rest.RegisterAsync("s", Order), b = await west.Rest.RegisterAsync("s", Refund);
        int user = await east.Rest.RegisterAsync("user", Rest.Record("User", "last:Order"), references: Rest.Link("Order", "s"));
        await Task.WhenAll(east.CreateTopicAsync("a"), west.CreateTopicAsync("b"));
        await Task.WhenAll(west.Client.Mirrors.CreateAsync("a", "east"), east.Client.Mirrors.CreateAsync("b", "west"));

        await Eventually.TrueAsync(async () => await HasAsync(west, user) && await HasAsync(east, b));

        (await west.Client.Schemas.GetVersionAsync("s", 2)).Id.ShouldBe(a);
        (await west.Client.Schemas.GetVersionAsync("user")).Definition.References.ShouldBe([new("Order", "s", 2)]);
        (await east.Rest.RegisterAsync("x", "\"int\""), await west.Rest.RegisterAsync("y", "\"long\"")).ShouldBe((user + 1, b + 1));

        // An unknown id makes the link look at the source.
        await east.Rest.TextAsync("DELETE /subjects/user");
        await east.Rest.TextAsync("DELETE /subjects/user?permanent=true");
        await east.Rest.ExpectAsync(40403, $"GET /schemas/ids/{user}");
        (await east.Rest.TextAsync("GET /subjects/s/versions")).ShouldBe("[1,2]");
    }

    private static Task<string?> CatchUpAsync(Rig rig) =>
        rig.Server.LinkedSchemas!.CatchUpAsync("east", "orders", rig.Server.Broker!.Topics.Find("orders")!.Id, CancellationToken.None);

    private static async Task<bool> HasAsync(Rig rig, int id) => (await rig.Rest.SendAsync($"GET /schemas/ids/{id}")).Status == 200;

    private static async Task<Rig> FollowAsync(Rig source, params string[] settings)
    {
        await source.CreateTopicAsync("orders");
        Rig rig = await Rig.StartAsync([$"Links:east:Address={source.Server.BootstrapServers}", .. settings]);
        await rig.Client.Mirrors.CreateAsync("orders", "east");
        return rig;
    }
}
