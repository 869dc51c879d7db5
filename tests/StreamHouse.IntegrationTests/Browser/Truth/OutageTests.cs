using StreamHouse.Client;
using StreamHouse.IntegrationTests.Browser.Places;
using StreamHouse.IntegrationTests.Regions;
using StreamHouse.Tests.Nodes;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Browser.Truth;

/// <summary>What the console does not know is neither zero nor healthy.</summary>
public sealed class OutageTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    [Fact]
    [Long("It starts a cluster of its own.")]
    public async Task Last_node_of_a_cluster_marks_its_figures_as_old()
    {
        await using ThreeNodes cluster = new();
        await cluster.InitializeAsync();
        await cluster.Admin.Admin.CreateTopicAsync(new NewTopic("orders") { Partitions = 3 });
        ConsoleTab tab = await OpenAsync("/replicas?topic=rder", "admin", cluster.Http);
        await Expect(tab.Row("orders/2")).ToContainTextAsync("Active");

        await cluster.KillOthersAsync();

        await Expect(tab.Main).ToContainTextAsync("These figures are old");
        await Expect(tab.Row("orders/").Filter(new() { HasText = "Active" })).ToHaveCountAsync(0);
        await tab.InspectAsync("replicas-old");
        await tab.GoToAsync("/nodes");
        await Expect(tab.Row("No response").Or(tab.Row("Down"))).ToHaveCountAsync(2);
        await tab.InspectAsync("nodes-old");
        foreach (string path in (string[])["/", "/topics", "/cluster"])
        {
            await tab.GoToAsync(path);
            await Expect(tab.Page.Locator(".notice", new() { HasTextRegex = new("These figures are old|does not respond") }).First)
                .ToBeVisibleAsync();
        }
        await tab.InspectAsync("cluster-old");
        await tab.Page.CloseAsync();
    }

    [Fact]
    public async Task Mirror_that_does_not_copy_has_an_unknown_lag_and_the_overview_names_it()
    {
        await using Region east = new("east", TestSite.WithoutRetention);
        await east.StartAsync();
        await east.CreateAsync("orders", "a");
        await using NodeServer west = await NodeServer.StartAsync(null, east.Link, "Regions:SyncInterval=100ms");
        await using StreamHouseClient client = new(west.Grpc);
        await client.Mirrors.CreateAsync("orders", "east");
        ConsoleTab tab = await OpenAsync("/mirrors/orders", user: null, west.Http);
        await Expect(tab.Main).ToContainTextAsync("Copying");

        await tab.Button("Pause").ClickAsync();
        await Expect(tab.Page.Locator(".tile", new() { HasText = "Offsets still to copy" })).ToContainTextAsync("unknown");
        await tab.InspectAsync("mirror-paused");
        await tab.Button("Force promotion").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("an unknown number of offsets");
        await Cli.CliRun.CheckAsync(new Uri(west.Grpc), "mirror status orders", 0, "unknown");
        using HttpClient http = new() { BaseAddress = west.Http };
        (await http.GetStringAsync("/metrics")).ShouldNotContain("streamhouse_mirror_lag_offsets{");
        await tab.GoToAsync("/");
        await Expect(tab.Main).ToContainTextAsync("These mirrors are paused: orders.");

        await east.RunAsync("topic delete orders --yes");
        await east.CreateAsync("orders", "another topic");
        await client.Mirrors.ResumeAsync("orders");
        await Expect(tab.Main).ToContainTextAsync("These topics do not copy: orders.");
        await tab.InspectAsync("overview-mirror");
        await tab.GoToAsync("/mirrors/orders");
        await Expect(tab.Button("Cancel promotion")).ToHaveCountAsync(0);
        await tab.Page.CloseAsync();
    }

    [Fact]
    public async Task Dialog_shows_that_it_waits_and_Cancel_cancels()
    {
        await using Region east = new("east", TestSite.WithoutRetention);
        await east.StartAsync();
        await east.CreateAsync("orders", "a");
        await east.CreateAsync("later", "a");
        using TcpProxy link = new(System.Net.IPEndPoint.Parse(east.Kafka));
        await using NodeServer west = await NodeServer.StartAsync(null, $"Links:east:Address={link.Address}");
        await using StreamHouseClient client = new(west.Grpc);
        ConsoleTab tab = await OpenAsync("/mirrors", user: null, west.Http);
        link.Hold();

        await tab.Button("Create mirror").ClickAsync();
        await tab.Field("Topic at the source").FillAsync("orders");
        await tab.DialogButton("Create").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("Waiting…");
        await tab.InspectAsync("dialog-waiting");
        await tab.DialogButton("Cancel").ClickAsync();
        await Expect(tab.Snackbar("Cancelled.")).ToBeVisibleAsync();
        link.Heal(resets: false);

        await client.Mirrors.CreateAsync("later", "east");
        await Expect(tab.Row("later at east")).ToContainTextAsync("Copying");
        (await client.Mirrors.ListAsync()).Mirrors.Select(mirror => mirror.Topic).ShouldBe(["later"]);
        await tab.Page.CloseAsync();
    }

    [Fact]
    public async Task Sealed_topic_says_so_and_offers_no_Produce()
    {
        await Client.Admin.CreateTopicAsync(
            new NewTopic("sealed.orders") { Config = new Dictionary<string, string> { ["streamhouse.sealed"] = "true" } });

        ConsoleTab tab = await OpenAsync("/topics/sealed.orders");

        await Expect(tab.Main).ToContainTextAsync("This topic is sealed");
        await Expect(tab.Button("Produce")).ToHaveCountAsync(0);
    }
}
