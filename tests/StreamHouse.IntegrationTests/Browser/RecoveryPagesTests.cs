using StreamHouse.Client;

namespace StreamHouse.IntegrationTests.Browser;

public sealed class RecoveryPagesTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    [Fact]
    public async Task Topic_is_restored_branched_deleted_and_undeleted()
    {
        await Client.Admin.CreateTopicAsync(new("undo.orders") { Partitions = 1 });
        await using Producer producer = Client.CreateProducer();
        await producer.SendAsync("undo.orders", default, "good"u8.ToArray());
        CheckpointInfo good = await Client.Recovery.CreateCheckpointAsync();
        await producer.SendAsync("undo.orders", default, "bad"u8.ToArray());
        ConsoleTab tab = await OpenAsync("/topics/undo.orders");

        await tab.Button("Restore topic").ClickAsync();
        await tab.Dialog.GetByLabel("Time in UTC").FillAsync("2d");
        await tab.DialogButton("Preview").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("The possible times are");
        await tab.Dialog.GetByLabel("Time in UTC").FillAsync($"{good.TakenAt:O}");
        await tab.DialogButton("Preview").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("has 1 record, and lacks up to 1 later record");
        await tab.InspectAsync("topic-restore");
        await tab.DialogButton("Restore").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("The topic holds 1 record.");

        await tab.Button("Branch topic").ClickAsync();
        await tab.Field("Name").FillAsync("undo.trial");
        await tab.DialogButton("Preview").ClickAsync();
        await tab.DialogButton("Create branch").ClickAsync();
        await Expect(tab.Heading).ToHaveTextAsync("undo.trial");
        await tab.InspectWithPhoneAsync("topic-branch", tab.Button("Delete topic"));

        await tab.Button("Delete topic").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("shares with undo.orders");
        await tab.ConfirmAsync("Delete", typed: "undo.trial");
        await tab.InspectWithPhoneAsync("topics-deleted", tab.Button("Undelete undo.trial"));
        await tab.Button("Undelete undo.trial").ClickAsync();
        await tab.DialogButton("Undelete").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("The topic holds 1 record.");
    }
}
