using StreamHouse.Client;
using StreamHouse.IntegrationTests.Regions;
using StreamHouse.Tests.Nodes;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Browser;

public sealed class MirrorPagesTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    [Fact]
    public async Task Mirror_is_created_paused_reset_promoted_failed_back_and_deleted()
    {
        int port = FreePorts.Next();
        await using Region east = new("east", TestSite.WithoutRetention);
        await east.StartAsync($"Links:west:Address=127.0.0.1:{port}");
        await using NodeServer west = await NodeServer.StartAsync(null, $"KafkaPort={port}", east.Link, "Regions:SyncInterval=100ms");
        await using StreamHouseClient client = new(west.Grpc);
        await east.CreateAsync("orders", "a", "b", "c");
        await east.CreateAsync("shop.payments", "p");
        await east.RunAsync("topic create carts --regions east,west --merge lww --partitioner murmur2");
        await client.Admin.CreateTopicAsync(new NewTopic("carts") { Config = ActiveActive });
        await client.Mirrors.CreatePatternAsync("shop[.].*|<img src=x>", "east");
        ConsoleTab tab = await OpenAsync("/mirrors", user: null, west.Http);

        await tab.Button("Create mirror").ClickAsync();
        await tab.Field("Topic at the source").FillAsync("missing");
        await tab.DialogButton("Create").ClickAsync();
        await Expect(tab.Dialog.Locator(".notice")).ToContainTextAsync("missing");
        await tab.InspectAsync("mirror-create");
        await tab.Field("Topic at the source").FillAsync("orders");
        await tab.DialogButton("Create").ClickAsync();
        await Expect(tab.Row("orders at east")).ToContainTextAsync("Copying");
        await Expect(tab.Row("Merges as lww")).ToContainTextAsync("Copying");
        await Expect(tab.Main.Locator("img")).ToHaveCountAsync(0);
        await tab.InspectWithPhoneAsync("mirrors", tab.Button("Create mirror"));

        await tab.GoToAsync("/topics/orders");
        await Expect(tab.Main).ToContainTextAsync("This topic is a mirror of orders at east.");
        await tab.Link("Show the mirror").ClickAsync();
        await tab.Button("Pause").ClickAsync();
        await tab.Button("Resume").ClickAsync();
        await tab.Button("Reset").ClickAsync();
        await tab.ConfirmAsync("Reset");
        await Expect(tab.Snackbar("keeps the former copy")).ToBeVisibleAsync();

        // An open transaction holds up the planned promotion, and the forced one loses its record.
        await using Producer producer = east.CreateTransactionalProducer();
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
        await producer.SendAsync("orders", default, "late"u8.ToArray());
        await tab.Button("Promote").ClickAsync();
        await tab.ConfirmAsync("Promote");
        await Expect(tab.Main).ToContainTextAsync("open transactions");
        await tab.InspectAsync("mirror-promoting");
        await tab.Button("Cancel promotion").ClickAsync();
        await Expect(tab.Button("Promote")).ToBeVisibleAsync();
        await tab.Button("Force promotion").ClickAsync();
        await tab.ConfirmAsync("Force", typed: "orders");
        await Expect(tab.Main).ToContainTextAsync("The promotion was forced.");
        await transaction.AbortAsync();

        await east.RunAsync("mirror failback orders --link west");
        await east.RunAsync("mirror promote orders");
        await tab.GoToAsync("/mirrors");
        await tab.Button("Fail back").ClickAsync();
        await tab.Field("Topic in this cluster").FillAsync("orders");
        await tab.DialogButton("Fail back").ClickAsync();
        await Expect(tab.Snackbar("orders has become a mirror in place.")).ToBeVisibleAsync();
        await tab.Link("orders").ClickAsync();
        await tab.Button("Delete mirror").ClickAsync();
        await tab.ConfirmAsync("Delete", typed: "orders");
        await Expect(tab.Heading).ToHaveTextAsync("Mirrors");
        await Expect(tab.Link("shop.payments")).ToBeVisibleAsync();
        await Expect(tab.Link("orders")).ToHaveCountAsync(0);
        await tab.Page.CloseAsync();
    }

    [Fact]
    public async Task Console_that_may_change_nothing_offers_no_action()
    {
        await using Region east = new("east", TestSite.WithoutRetention);
        await east.StartAsync();
        await east.CreateAsync("orders");
        await using NodeServer west = await NodeServer.StartAsync(null, east.Link, "Console:ReadOnly=true");
        await using StreamHouseClient client = new(west.Grpc);
        await client.Mirrors.CreatePatternAsync(".*", "east");
        ConsoleTab tab = await OpenAsync("/mirrors", user: null, west.Http);

        await Expect(tab.Row("orders at east")).ToBeVisibleAsync();
        await Expect(tab.Main.Locator("button", new() { HasTextRegex = new("Create|Fail|Delete") })).ToHaveCountAsync(0);
        await tab.Link("orders").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("Read-only");
        await Expect(tab.Main.Locator("button")).ToHaveCountAsync(0);
        await tab.Page.CloseAsync();
    }

    [Fact]
    public async Task Server_without_links_says_how_to_begin()
    {
        ConsoleTab tab = await OpenAsync("/mirrors");

        await Expect(tab.Main).ToContainTextAsync("Links:NAME:Address");
        await Expect(tab.Button("Create mirror")).ToHaveCountAsync(0);
    }

    private static Dictionary<string, string> ActiveActive =>
        new() { ["streamhouse.regions"] = "east,west", ["streamhouse.merge"] = "lww", ["streamhouse.partitioner"] = "murmur2" };
}
