using Microsoft.Playwright;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Tests.Nodes;
using static StreamHouse.Tests.Nodes.ScriptedNodes;

namespace StreamHouse.IntegrationTests.Browser;

/// <summary>The page of a Raft cluster's nodes, with a scripted cluster.</summary>
public sealed class NodesPageTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    private const string Markup = "<img src=x onerror=alert(1)>";

    [Fact]
    public async Task Nodes_are_shown_removed_replaced_and_kept()
    {
        NodesReport report = With(
            Voter(1) with { Zone = "eu-a" }, Voter(2) with { State = NodeState.Left, Zone = "eu-b" },
            Voter(3) with { IsLive = false, Zone = "eu-c", EntriesBehind = 4100 },
            Voter(4) with { Name = "node-2", Zone = "eu-b", IsFull = true, FreeBytes = 200 << 20 },
            Voter(5) with { State = NodeState.Leaving, Seat = NodeSeat.None, Zone = "eu-a", Progress = "310 copies still have to move." });
        ScriptedNodes nodes = new() { Current = report with { MissingCopies = 310 } };
        await using NodeServer server = await NodeServer.StartAsync(nodes);
        ConsoleTab tab = await OpenAsync("/nodes", user: null, server.Http);
        await Expect(tab.Link("Nodes")).ToBeVisibleAsync();
        await Expect(tab.Link("Cluster")).ToHaveAttributeAsync("aria-current", "page");
        await Expect(tab.Row("node-1")).ToContainTextAsync("Leader");
        await Expect(tab.Row("10.0.0.3")).ToContainTextAsync("Down");
        await Expect(tab.Row("10.0.0.1")).ToContainTextAsync("The other voters have no majority without it.");
        await Expect(tab.Row("10.0.0.4")).ToContainTextAsync("Full");
        await Expect(tab.Page.Locator(".tile", new() { HasText = "Live voters" })).ToContainTextAsync("2 of 3");
        await tab.InspectAsync("nodes");

        nodes.Refusals.Enqueue(new BrokerException(BrokerErrorCode.InvalidRequest, "Too few nodes would remain."));
        await tab.Button("Let node-3 leave").ClickAsync();
        await tab.ConfirmAsync("Continue");
        await tab.ConfirmAsync("Leave", typed: "node-3");
        await Expect(tab.Dialog).ToContainTextAsync("Too few nodes would remain.");
        await tab.DialogButton("Cancel").ClickAsync();
        await tab.Dialog.GetByRole(AriaRole.Checkbox).CheckAsync();
        await tab.ConfirmAsync("Continue");
        await tab.ConfirmAsync("Leave", typed: "node-3");
        await Expect(tab.Snackbar("node-3 is leaving.")).ToBeVisibleAsync();
        await tab.Button("Replace node-1").ClickAsync();
        await tab.Field("Successor").SelectOptionAsync("node-2");
        await tab.ConfirmAsync("Continue");
        await tab.ConfirmAsync("Replace", typed: "node-1");
        await Expect(tab.Snackbar("node-1 is leaving.")).ToBeVisibleAsync();
        await tab.Button("Keep node-5").ClickAsync();
        await tab.ConfirmAsync("Keep");
        await Expect(tab.Snackbar("node-5 stays")).ToBeVisibleAsync();
        nodes.Changes.ShouldBe(["leave node-3 by force", "leave node-1 for node-2", "join node-5"]);

        nodes.Current = With(Voter(3) with { Name = Markup, Zone = Markup, Progress = Markup }) with { Leader = null, LostObjects = 1 };
        await Expect(tab.Main).ToContainTextAsync("The cluster has no leader.");
        await Expect(tab.Main).ToContainTextAsync("Objects are lost.");
        await Expect(tab.Row(Markup)).ToBeVisibleAsync();
        await Expect(tab.Main.Locator("img, tbody button")).ToHaveCountAsync(0);
        await tab.Page.CloseAsync();
    }

    [Fact]
    public async Task Console_that_may_change_nothing_offers_no_action()
    {
        await using NodeServer server = await NodeServer.StartAsync(new ScriptedNodes(), "Console:ReadOnly=true");
        ConsoleTab tab = await OpenAsync("/nodes", user: null, server.Http);

        await Expect(tab.Row("node-3")).ToContainTextAsync("Live");
        await Expect(tab.Main.Locator("tbody button")).ToHaveCountAsync(0);
        await tab.Page.CloseAsync();
    }

    [Fact]
    public async Task Server_of_another_mode_hides_the_page()
    {
        ConsoleTab tab = await OpenAsync("/nodes");

        await Expect(tab.Main).ToContainTextAsync("not part of a Raft cluster");
        await Expect(tab.Link("Cluster")).ToBeVisibleAsync();
        await Expect(tab.Link("Nodes")).ToHaveCountAsync(0);
    }
}
