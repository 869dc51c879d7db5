using Microsoft.Playwright;
using StreamHouse.Client;
using StreamHouse.WebConsole.Parts;

namespace StreamHouse.IntegrationTests.Browser.Truth;

// A step does only what it has said.
public abstract partial class OperatorTests
{
    [Fact]
    public async Task Restore_ignores_a_second_click_and_asks_again_when_the_loss_has_grown()
    {
        await CreateAsync("restored", records: 2);
        CheckpointInfo good = await Admin.Recovery.CreateCheckpointAsync();
        ConsoleTab tab = await VisitAsync("/topics/restored");
        await tab.Page.SetViewportSizeAsync(ConsoleTab.Width, ConsoleTab.LowHeight);
        await tab.ChooseAsync("Restore topic");
        await tab.Field("Time in UTC").FillAsync(Formats.ExactTime(good.TakenAt));

        await tab.DialogButton("Preview").DblClickAsync();
        await Expect(tab.Dialog.GetByText("lacks up to 0 later records")).ToBeInViewportAsync(new() { Ratio = 1 });
        await tab.TypeAsync("Confirmation", "\n");
        await Expect(tab.Dialog).ToContainTextAsync("That is not restored.");
        await WriteAsync("restored", 1000);
        await tab.ConfirmAsync("Restore", typed: "restored");

        await Expect(tab.Dialog).ToContainTextAsync("lacks up to 1,000 later records");
        (await CountAsync("restored")).ShouldBe(1002);
        await tab.InspectAsync("loss-grown");
        await tab.ConfirmAsync("Restore", typed: "restored");
        await Expect(tab.Main).ToContainTextAsync("The topic holds 2 records.");
    }

    [Fact]
    public async Task Undelete_takes_its_row_away_and_a_replacement_counts_what_it_deletes()
    {
        await CreateAsync("twice", records: 5);
        await Admin.Queues.CreateAsync("twice", "cleaners");
        ConsoleTab tab = await VisitAsync("/topics/twice");
        await tab.ChooseAsync("Delete topic");
        await Expect(tab.Dialog).ToContainTextAsync("cleaners");
        await Expect(tab.Dialog).ToContainTextAsync("Undelete");
        await tab.InspectAsync("topic-delete");
        await tab.ConfirmAsync("Delete", typed: "twice");
        await tab.Button("Undelete twice").WaitForAsync();
        await CreateAsync("twice", records: 300);

        await tab.Button("Undelete twice").ClickAsync();
        await tab.Dialog.GetByRole(AriaRole.Checkbox).CheckAsync();
        await tab.DialogButton("Undelete").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("the present topic twice with 300 records");
        await tab.ConfirmAsync("Replace", typed: "twice");

        await Expect(tab.Main).ToContainTextAsync("The topic holds 5 records.");
        (await Admin.Recovery.ListDeletedTopicsAsync()).Count(topic => topic.Name == "twice").ShouldBe(1, "Only the replaced topic is deleted now.");
    }

    [Fact]
    public async Task Reset_begins_with_the_filtered_topic_and_each_group_keeps_its_undo()
    {
        await CreateAsync("left", records: 20);
        await CreateAsync("right", records: 20);
        await Admin.Admin.CommitGroupOffsetsAsync("reset-a", [new("left", 0, 7), new("right", 0, 7)]);
        await Admin.Admin.CommitGroupOffsetsAsync("reset-b", [new("left", 0, 7)]);
        ConsoleTab tab = await VisitAsync("/groups/reset-a?topic=right");

        await tab.Button("Reset offsets").ClickAsync();
        await Expect(tab.Field("left")).Not.ToBeCheckedAsync();
        foreach ((string target, string field, string text, string cause) in
            new[] { ("Offset", "New offset", "1,5", "is not a whole number"), ("Time", "Time in UTC", "15", "is ambiguous") })
        {
            await tab.Field(target).CheckAsync();
            await tab.Field(field).FillAsync(text);
            await tab.DialogButton("Preview").ClickAsync();
            await Expect(tab.Dialog).ToContainTextAsync(cause);
        }
        await ResetAsync();
        await tab.Link("Groups").First.ClickAsync();
        await tab.Link("reset-b").ClickAsync();
        await tab.Button("Reset offsets").ClickAsync();
        await ResetAsync();
        await tab.Link("Groups").First.ClickAsync();
        await tab.Link("reset-a").ClickAsync();

        await Expect(Tile(tab, "Lag")).ToHaveTextAsync("33");
        await tab.Button("Undo").ClickAsync();
        await tab.ConfirmAsync("Undo");
        await Expect(Tile(tab, "Lag")).ToHaveTextAsync("26");

        async Task ResetAsync()
        {
            await tab.Field("Earliest").CheckAsync();
            await tab.DialogButton("Preview").ClickAsync();
            await tab.DialogButton("Apply").ClickAsync();
            await tab.ConfirmAsync("Reset");
            await Expect(tab.Dialog).ToHaveCountAsync(0);
        }
    }

    [Fact]
    public async Task Steps_without_sense_are_refused()
    {
        await CreateAsync("senseless", partitions: 2);
        await Admin.Security.AddUserAsync("otto", "otto-secret");
        await Admin.Security.AddAclsAsync([new("User:otto", AccessOperation.Alter, AccessResource.Cluster, "kafka-cluster")]);
        ConsoleTab tab = await VisitAsNewUserAsync("/users", "otto");

        await tab.Button("Remove admin").ClickAsync();
        await tab.ConfirmAsync("Remove", typed: "admin");
        await Expect(tab.Dialog).ToContainTextAsync("is the only super user");
        tab = await VisitAsync("/users");
        await tab.Button("Password of admin").ClickAsync();
        await tab.TypeAsync("Present password", "a guess\tanother-secret\tanother-secret\n");
        await Expect(tab.Dialog).ToContainTextAsync("The present password was refused.");
        await tab.GoToAsync("/acls");
        await tab.Button("Add ACL").ClickAsync();
        await tab.TypeAsync("User", "nobody\t\ta, b");
        await tab.Field("Read").CheckAsync();
        await tab.DialogButton("Add").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("Add one ACL for each topic.");
        await tab.GoToAsync("/topics/senseless/partitions");
        await tab.Button("Add partitions").ClickAsync();
        await tab.TypeAsync("Partitions in total", "2\n");
        await Expect(tab.Dialog).ToContainTextAsync("has 2 partitions already");
        await tab.GoToAsync("/topics/senseless/settings");
        await tab.Button("Change retention.ms").ClickAsync();
        await tab.TypeAsync("Value", "-5\n");
        await Expect(tab.Dialog).ToContainTextAsync("must not be negative");
        (await Admin.Admin.GetTopicAsync("senseless")).Topic.Config.ShouldNotContainKey("retention.ms");
    }
}
