using StreamHouse.Client;
using StreamHouse.IntegrationTests.Replicas;

namespace StreamHouse.IntegrationTests.Browser;

/// <summary>The page of replicas, with a real cluster.</summary>
public sealed class ReplicasPageTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    [Fact]
    public async Task Replicas_are_created_shown_moved_and_recovered()
    {
        await using ReplicaCluster cluster = new();
        await cluster.InitializeAsync();
        TopicPartition orders = await cluster.CreateAsync("orders", "a", "b", "c");
        TopicPartition payments = await cluster.CreateAsync("payments", "b", "c", "d");
        ConsoleTab tab = await OpenAsync("/topics", user: null, cluster["a"].Http);

        await tab.Button("Create topic").ClickAsync();
        await tab.Field("Name").FillAsync("refunds");
        await Expect(tab.Dialog.Locator(".options label")).ToHaveTextAsync(["Default", "Quorum", "Object"]);
        await tab.Dialog.GetByText("Quorum", new() { Exact = true }).ClickAsync();
        await tab.Dialog.GetByText("1", new() { Exact = true }).ClickAsync();
        await tab.ConfirmAsync("Create");
        await tab.Link("Partitions").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("Durability quorum, 1 replica");
        await tab.Link("Show replicas").ClickAsync();
        await tab.Button("Elect first replicas").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("loses its pin");
        await tab.ConfirmAsync("Elect");
        await Expect(tab.Snackbar("The first replicas lead.")).ToBeVisibleAsync();
        await tab.Button("Change the factor").ClickAsync();
        await tab.Field("Replication factor").FillAsync("2");
        await tab.ConfirmAsync("Change");
        await Expect(tab.Snackbar("gets 3 replicas")).ToBeVisibleAsync();
        await cluster.Client.Admin.DeleteTopicAsync("refunds");

        await cluster.RunAsync("agent drain d");
        await Eventually.TrueAsync(
            async () => (await cluster.Client.Admin.DescribeClusterAsync()).Agents.Any(agent => agent.State == AgentState.Draining));
        (await Should.ThrowAsync<StreamHouseException>(cluster.Client.Replicas.MoveAsync(orders, ["a", "b", "d"])))
            .Message.ShouldContain("is drained");
        await cluster.RunAsync("agent drain d --undo");

        await cluster.StopAsync("d");
        await cluster.RunAsync("produce payments one two");
        await tab.Link("Overview").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("Cluster with 3 of 4 servers");
        await Expect(tab.Main).ToContainTextAsync("d is down.");
        await tab.Link("Topics").ClickAsync();
        await Expect(tab.Row("payments").Locator("td")).ToContainTextAsync(["payments", "quorum", "3", "1", "2", "7 d"]);
        await tab.GoToAsync("/replicas");
        await tab.Button("Move orders/0").ClickAsync();
        await tab.Field("Agents").FillAsync("a, b, <img src=x>");
        await tab.ConfirmAsync("Move");
        await Expect(tab.Dialog).ToContainTextAsync("There is no agent '<img src=x>'");
        await tab.Field("Agents").FillAsync("a, b, d");
        await tab.ConfirmAsync("Move");
        await Expect(tab.Row("orders/0")).ToContainTextAsync("Migrating");
        await tab.GoToAsync("/replicas");
        await Expect(tab.Row("adding")).ToContainTextAsync("zone-d");
        await tab.InspectAsync("replicas");
        await tab.Button("Cancel move of orders/0").ClickAsync();
        await tab.ConfirmAsync("Cancel move");
        await cluster.UntilOnAsync(orders, "a", "b", "c");

        await cluster.StopAsync("c");
        await tab.Button("Recover payments/0").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("below offset 2. Later ones are lost");
        await tab.ConfirmAsync("Recover", typed: "payments/0");
        await Expect(tab.Snackbar("continues at offset 2")).ToBeVisibleAsync();
        await cluster.UntilAsync(payments, p => p.Leader is not null);
        await tab.Page.CloseAsync();
    }
}
