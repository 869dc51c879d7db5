using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.Client;
using StreamHouse.Rpc.V1;
using StreamHouse.WebConsole.Parts;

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
        string time = Formats.ExactTime(good.TakenAt);
        ConsoleTab tab = await OpenAsync("/topics/undo.orders");

        await tab.ChooseAsync("Restore topic");
        await tab.Dialog.GetByLabel("Time in UTC").FillAsync("2d");
        await tab.DialogButton("Preview").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("The possible times are");
        await tab.Dialog.Locator($"[type=radio][value='{time}']").CheckAsync();
        await tab.DialogButton("Preview").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("has 1 record, and lacks up to 1 later record");
        await tab.InspectAsync("topic-restore");
        await tab.ConfirmAsync("Restore", typed: "undo.orders");
        await Expect(tab.Main).ToContainTextAsync("The topic holds 1 record.");
        await tab.Button("Resume retention").ClickAsync();
        await tab.ConfirmAsync("Resume");
        await Expect(tab.Main).Not.ToContainTextAsync("are paused");

        await tab.ChooseAsync("Branch topic");
        await tab.Field("Name").FillAsync("undo.trial");
        await tab.DialogButton("Preview").ClickAsync();
        await tab.DialogButton("Create branch").ClickAsync();
        await Expect(tab.Heading).ToHaveTextAsync("undo.trial");
        await tab.InspectWithPhoneAsync("topic-branch", tab.Button("Resume retention"));

        await tab.ChooseAsync("Delete topic");
        await Expect(tab.Dialog).ToContainTextAsync("shares with undo.orders");
        await tab.ConfirmAsync("Delete", typed: "undo.trial");
        await tab.InspectWithPhoneAsync("topics-deleted", tab.Button("Undelete undo.trial"));
        await tab.Button("Undelete undo.trial").ClickAsync();
        await tab.DialogButton("Undelete").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("The topic holds 1 record.");

        await ReportBackupAsync("s3://vault/shop");
        await tab.Link("Recovery").ClickAsync();
        await tab.Button("Create checkpoint").ClickAsync();
        await Expect(tab.Snackbar("Created a checkpoint.")).ToBeVisibleAsync();
        await tab.Main.GetByText("Branch", new() { Exact = true }).First.ClickAsync();
        await tab.TypeAsync("Topic", "undo.orders\tundo.second\n");
        await tab.DialogButton("Create branch").ClickAsync();
        await Expect(tab.Heading).ToHaveTextAsync("undo.second");
        await tab.GoToAsync("/recovery");
        await Expect(tab.Main).ToContainTextAsync("Retention and compaction are paused in undo.second, undo.trial.");
        await Expect(tab.Row("s3://vault/shop")).ToContainTextAsync("Complete");
        await tab.InspectWithPhoneAsync("recovery", tab.Button("Create checkpoint"));
        await tab.Button("Resume retention").ClickAsync();
        await tab.ConfirmAsync("Resume");
        await Expect(tab.Main).Not.ToContainTextAsync("are paused");
    }

    // The server sees only these two calls of a backup. A real one would copy the objects of all other tests.
    private async Task ReportBackupAsync(string place)
    {
        using GrpcChannel channel = GrpcChannel.ForAddress(Fixture.Server.Grpc);
        RecoveryService.RecoveryServiceClient recovery = new(channel);
        Metadata login = new() { { "authorization", $"Basic {Convert.ToBase64String("admin:admin-secret"u8)}" } };
        BeginBackupResponse begun = await recovery.BeginBackupAsync(new() { Target = place }, login, cancellationToken: Ct);
        await recovery.EndBackupAsync(new() { Hold = begun.Hold, IsComplete = true }, login, cancellationToken: Ct);
    }
}
