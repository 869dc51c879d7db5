using Microsoft.Playwright;
using StreamHouse.Client;

namespace StreamHouse.IntegrationTests.Browser;

public sealed class GroupPagesTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    [Fact]
    public async Task Running_group_shows_members_lag_and_history_and_cannot_be_changed()
    {
        await using Consumer consumer = Client.CreateConsumer(new ConsumerOptions { Group = "billing" });
        consumer.Subscribe([ConsoleFixture.BusyTopic]);
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator();
        await records.MoveNextAsync();
        await consumer.CommitAsync();
        ConsoleTab tab = await OpenAsync("/groups");

        await Expect(tab.Row("billing")).ToContainTextAsync("Stable");
        await Expect(tab.Row("billing").Locator(".sparkline")).ToBeVisibleAsync();
        await tab.InspectAsync("groups");
        await tab.Link("billing").ClickAsync();
        await Expect(tab.Field("Members").Locator("tbody tr")).ToContainTextAsync($"{ConsoleFixture.BusyTopic} 0–2");
        await Expect(tab.Field("Lag by partition").Locator("tbody tr", new() { HasText = consumer.MemberId })).ToHaveCountAsync(3);
        await Expect(tab.Field("History of the lag")).ToBeVisibleAsync();
        await tab.InspectAsync("group");

        await tab.Button("Reset offsets").ClickAsync();
        await tab.DialogButton("Preview").ClickAsync();
        await tab.DialogButton("Apply").ClickAsync();
        await tab.ConfirmAsync("Reset");
        await Expect(tab.Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("The group has members");
        await tab.DialogButton("Cancel").Last.ClickAsync();
        await tab.DialogButton("Back").ClickAsync();
        await tab.DialogButton("Cancel").ClickAsync();
        await tab.Button("Delete group").ClickAsync();
        await tab.ConfirmAsync("Delete", typed: "billing");
        await Expect(tab.Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("The group has members");
    }

    [Fact]
    public async Task Offsets_are_reset_after_a_preview_and_the_undo_refuses_when_the_group_has_moved_on()
    {
        await FillAsync("invoices", 2);
        await FillAsync("refunds", 1);
        await Client.Admin.CommitGroupOffsetsAsync("ledger", [new("invoices", 0, 4), new("invoices", 1, 9), new("refunds", 0, 6)]);
        ConsoleTab tab = await OpenAsync("/groups/ledger");

        await tab.Button("Reset offsets").ClickAsync();
        await PreviewAsync(tab, "Latest", null, "reads 0 offsets again and skips 11");
        await tab.DialogButton("Back").ClickAsync();
        await PreviewAsync(tab, "Time", null, "reads 19 offsets again and skips 0");
        await tab.DialogButton("Back").ClickAsync();
        await tab.Field("Offset").CheckAsync();
        await tab.Field("New offset").FillAsync("-4");
        await tab.DialogButton("Preview").ClickAsync();
        await Expect(tab.Field("New offset")).ToHaveAttributeAsync("aria-invalid", "true");
        await tab.InspectAsync("reset-choice");
        await PreviewAsync(tab, "Offset", ("New offset", "5"), "reads 5 offsets again and skips 1");
        await tab.InspectAsync("reset");
        (await CommittedAsync("ledger")).ShouldBe([4, 9, 6]);
        await ApplyAsync(tab, typed: "ledger");
        (await CommittedAsync("ledger")).ShouldBe([5, 5, 5]);
        await tab.Button("Undo").ClickAsync();
        await tab.ConfirmAsync("Undo");
        await Expect(tab.Snackbar("undone")).ToBeVisibleAsync();
        (await CommittedAsync("ledger")).ShouldBe([4, 9, 6]);

        await tab.Button("Reset offsets").ClickAsync();
        await tab.Field("invoices").UncheckAsync();
        await PreviewAsync(tab, "Earliest", null, "reads 6 offsets again");
        await ApplyAsync(tab);
        await tab.Button("Reset invoices/1").ClickAsync();
        await PreviewAsync(tab, "Shift", ("Offsets to shift by", "-2"), "reads 2 offsets again");
        await ApplyAsync(tab);
        await Client.Admin.CommitGroupOffsetsAsync("ledger", [new("invoices", 1, 8)]);
        await tab.Button("Undo").ClickAsync();
        await tab.ConfirmAsync("Undo");
        await Expect(tab.Dialog.GetByRole(AriaRole.Alert)).ToContainTextAsync("has committed other offsets");
        (await CommittedAsync("ledger")).ShouldBe([4, 8, 0]);
        await tab.DialogButton("Cancel").ClickAsync();

        ILocator rows = tab.Field("Lag by partition").Locator("tbody tr");
        await tab.Button("Lag").ClickAsync();
        await Expect(rows.First).ToContainTextAsync("refunds");
        await tab.Field("Topic").SelectOptionAsync("invoices");
        await Expect(rows).ToHaveCountAsync(2);
    }

    [Fact]
    public async Task Groups_with_any_id_are_listed_in_pages_opened_and_deleted()
    {
        const string Odd = "odd/../<img src=x onerror=alert(1)> 100%2F?#&+ü";
        await FillAsync("oddities", 1);
        foreach (string group in Enumerable.Range(10, 25).Select(i => $"odd-{i}").Append(Odd).Append(".."))
        {
            await Client.Admin.CommitGroupOffsetsAsync(group, [new("oddities", 0, 3)]);
        }
        ConsoleTab tab = await OpenAsync("/groups?search=odd");

        await tab.Button("Next").ClickAsync();
        await tab.Link(Odd).ClickAsync();
        await Expect(tab.Heading).ToHaveTextAsync(Odd);
        await tab.Page.ReloadAsync();
        await Expect(tab.Row("oddities")).ToBeVisibleAsync();
        await tab.Button("Delete group").ClickAsync();
        await tab.ConfirmAsync("Delete", typed: Odd);
        await Expect(tab.Heading).ToHaveTextAsync("Groups");
        (await Client.Groups.SearchAsync(Odd)).ShouldBeEmpty();
        await tab.Link("..").ClickAsync();
        await Expect(tab.Row("oddities")).ToBeVisibleAsync();

        await Fixture.AddUserAsync(
            "group-viewer", (AccessOperation.Describe, AccessResource.Group, "odd-*"), (AccessOperation.Describe, AccessResource.Topic, "oddities"));
        ConsoleTab viewer = await OpenAsync("/groups/odd-10", "group-viewer");
        await Expect(viewer.Row("oddities")).ToBeVisibleAsync();
        await Expect(viewer.Page.Locator(".page-header button, tbody button")).ToHaveCountAsync(0);
        for (int i = 10; i < 35; i++)
        {
            await Client.Admin.DeleteGroupAsync($"odd-{i}");
        }
    }

    private static async Task PreviewAsync(ConsoleTab tab, string target, (string Field, string Text)? value, string expected)
    {
        await tab.Field(target).CheckAsync();
        await (value is var (field, text) ? tab.Field(field).FillAsync(text) : Task.CompletedTask);
        await tab.DialogButton("Preview").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync(expected);
    }

    private static async Task ApplyAsync(ConsoleTab tab, string? typed = null)
    {
        await tab.DialogButton("Apply").ClickAsync();
        await tab.ConfirmAsync("Reset", typed);
        await Expect(tab.Dialog).ToHaveCountAsync(0);
    }

    private async Task FillAsync(string topic, int partitions)
    {
        await Client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = partitions });
        await using Producer producer = Client.CreateProducer();
        for (int i = 0; i < 10 * partitions; i++)
        {
            await producer.EnqueueAsync(topic, default, new byte[1], partition: i % partitions);
        }
    }

    private async Task<IEnumerable<long>> CommittedAsync(string group) =>
        (await Client.Groups.GetLagAsync(group)).Partitions.Select(p => p.Committed ?? -1);
}
