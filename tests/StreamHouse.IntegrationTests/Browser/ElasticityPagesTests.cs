using System.Text;
using Microsoft.Playwright;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Elasticity;
using StreamHouse.Records.Partitioning;
using StreamHouse.Tests.Nodes;

namespace StreamHouse.IntegrationTests.Browser;

/// <summary>The page Load, and splits on the pages of topics and groups.</summary>
public sealed class ElasticityPagesTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    [Fact]
    [Long("CI opens this page in another test.")]
    public async Task Heat_map_shows_a_skewed_load_and_the_balancer_explains_its_moves()
    {
        await using SkewedCluster cluster = new();
        await cluster.StartAsync();
        ConsoleTab tab = await OpenAsync("/load", user: null, cluster.Http);

        await Expect(tab.Field("Partitions of a").Locator(".is-hot")).ToHaveCountAsync(3);
        await Expect(tab.Row("a split does not help")).ToContainTextAsync($"clicks/{cluster.Busy[0]}");
        await Expect(tab.Field("Planned steps")).ToContainTextAsync("leader from a to");
        await tab.InspectWithPhoneAsync("load", tab.Button("Turn the balancer on"));

        await tab.Button("Turn the balancer on").ClickAsync();
        await tab.ConfirmAsync("Turn on");
        await Expect(tab.Field("Past moves")).ToContainTextAsync("leader from a to");
        await Expect(tab.Field("Partitions of b").Locator(".is-hot").First).ToBeVisibleAsync();
        await tab.InspectAsync("load-balanced");
        await tab.Main.Locator(".heat-cell").First.ClickAsync();
        await Expect(tab.Heading).ToHaveTextAsync(SkewedCluster.Topic);
        await tab.Page.CloseAsync();
    }

    [Fact]
    public async Task Split_is_checked_confirmed_and_followed_and_a_group_waits_for_its_parents()
    {
        const string Group = "<img src=x>";
        await using NodeServer server = await NodeServer.StartAsync(null, SplitCommandTests.SlowSplits);
        await using StreamHouseClient client = new(server.Grpc);
        await FillAsync(client, "orders");
        await client.Admin.CommitGroupOffsetsAsync(Group, [new GroupOffset("orders", 0, 0), new GroupOffset("orders", 1, 0)]);
        ConsoleTab tab = await OpenAsync("/topics/orders/partitions", user: null, server.Http);

        await tab.Button("Split").ClickAsync();
        await tab.Field("Partitioner of the producers").SelectOptionAsync(nameof(KeyHash.Crc32));
        await tab.DialogButton("Check").ClickAsync();
        await Expect(tab.Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("murmur2");
        await tab.Field("Partitioner of the producers").SelectOptionAsync("");
        await tab.DialogButton("Check").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("grows from 2 to 4 partitions");
        await tab.InspectAsync("split-dialog");
        await tab.ConfirmAsync("Split", typed: "orders");

        await Expect(tab.Main).ToContainTextAsync("0 of 2 new partitions open");
        await Expect(tab.Row("from 1, closed")).ToBeVisibleAsync();
        await Expect(tab.Button("Add partitions")).ToHaveCountAsync(0);
        await tab.InspectWithPhoneAsync("splitting", tab.Row("from 1, closed").Locator("th"));
        await tab.GoToAsync("/topics/orders/partitions");
        await tab.Button("Allow unordered").ClickAsync();
        await tab.Dialog.GetByLabel("Group").FillAsync("app");
        await tab.DialogButton("Save").ClickAsync();
        await Expect(tab.Dialog).ToHaveCountAsync(0);
        using HttpClient http = new();
        (await http.GetStringAsync(new Uri(server.Http, "/v1/groups/app/allow-unordered"))).ShouldBe("""{"allowed":true}""");
        await tab.GoToAsync("/topics");
        await Expect(tab.Row("orders")).ToContainTextAsync("Splitting");
        await tab.GoToAsync($"/groups/-?id={Uri.EscapeDataString(Group)}");
        await Expect(tab.Field("Waiting partitions")).ToContainTextAsync("the split of partition 1 has ended");
        await Expect(tab.Main.Locator("img")).ToHaveCountAsync(0);
        await tab.InspectWithPhoneAsync("group-waiting", tab.Field("Waiting partitions").Locator("a").First);
        await tab.Page.CloseAsync();
    }

    [Fact]
    public async Task Console_that_may_change_nothing_shows_an_ended_split_and_offers_no_action()
    {
        await using NodeServer server = await NodeServer.StartAsync(null, "Console:ReadOnly=true");
        await using StreamHouseClient client = new(server.Grpc);
        await FillAsync(client, "orders");
        await client.Splits.StartAsync("orders");
        ConsoleTab tab = await OpenAsync("/topics/orders/partitions", user: null, server.Http);

        await Expect(tab.Row("from 1 at offset")).ToBeVisibleAsync();
        await Expect(tab.Button("Split")).ToHaveCountAsync(0);
        await Expect(tab.Button("Allow unordered")).ToHaveCountAsync(0);
        await tab.Link("Cluster").ClickAsync();
        await tab.Link("Load").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("Heat map");
        await Expect(tab.Main.Locator("button")).ToHaveCountAsync(0);
        await tab.Page.CloseAsync();
    }

    private static async Task FillAsync(StreamHouseClient client, string topic)
    {
        await client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 2 });
        await using Producer producer = client.CreateProducer();
        await Task.WhenAll(Enumerable.Range(0, 40).Select(i => producer.SendAsync(topic, Encoding.UTF8.GetBytes($"key-{i}"), new byte[1]).AsTask()));
    }
}
