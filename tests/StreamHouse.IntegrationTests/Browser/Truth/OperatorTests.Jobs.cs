using Microsoft.Playwright;
using StreamHouse.Client;

namespace StreamHouse.IntegrationTests.Browser.Truth;

// A job can be finished.
public abstract partial class OperatorTests
{
    [Fact]
    public async Task Dead_job_leads_to_its_reason_its_record_and_its_redrive()
    {
        await CreateAsync("jobs", records: 5);
        await Admin.Queues.CreateAsync("jobs", "printers");
        await KillAsync("jobs", "printers", records: 2);
        await Admin.Security.AddUserAsync("dana", "dana-secret");
        await Admin.Security.AddAclsAsync(
        [
            new("User:dana", AccessOperation.Read, AccessResource.Topic, "jobs"),
            new("User:dana", AccessOperation.Read, AccessResource.Topic, "printers.dead-letters"),
            new("User:dana", AccessOperation.Read, AccessResource.Group, "printers"),
            new("User:dana", AccessOperation.Describe, AccessResource.Cluster, "kafka-cluster"),
        ]);
        await Expect((await VisitAsNewUserAsync("/groups/printers", "dana")).Row("offset 1 of partition 0")).ToContainTextAsync("rejected");
        ConsoleTab tab = await VisitAsync("/queues?search=printers");

        await tab.Row("printers").GetByTitle("Show the dead records").ClickAsync();
        await Expect(tab.Row("offset 1 of partition 0")).ToContainTextAsync("rejected");
        await Expect(tab.Field("Settings")).ToContainTextAsync("printers.dead-letters");
        await tab.InspectWithPhoneAsync("dead-records", tab.Button("Redrive offset 1 of partition 0"));
        await tab.Link("offset 1 of partition 0").ClickAsync();
        await Expect(tab.Field("Record")).ToContainTextAsync("v1");
        await tab.Page.GoBackAsync();
        await tab.Button("Redrive offset 1 of partition 0").ClickAsync();
        await tab.ConfirmAsync("Redrive");
        await Expect(tab.Snackbar("The record is ready again.")).ToBeVisibleAsync();

        await tab.Button("Redrive printers of jobs").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("gets 1 dead record again");
        await KillAsync("jobs", "printers", records: 2);
        await Eventually.TrueAsync(async () => (await Admin.Queues.DescribeAsync("jobs", "printers")).Counts.Dead == 3);
        await tab.ConfirmAsync("Redrive");
        await Expect(tab.Dialog).ToContainTextAsync("gets 3 dead records again");
        await tab.DialogButton("Cancel").ClickAsync();

        await tab.Link("All letters in printers.dead-letters").ClickAsync();
        await Expect(tab.Row("rejected").First).ToBeVisibleAsync();
        await tab.Field("Select all").CheckAsync();
        await tab.Button("Replay").ClickAsync();
        await Expect(tab.Field("Target topic")).ToHaveValueAsync("jobs");
    }

    [Fact]
    public async Task Stuck_group_leads_to_its_transaction()
    {
        await CreateAsync("ledger", records: 1);
        await Admin.Admin.CommitGroupOffsetsAsync("auditors", [new("ledger", 0, 1)]);
        await using Producer producer = Admin.CreateProducer(new() { TransactionalId = "teller-7", TransactionTimeout = TimeSpan.FromMinutes(10) });
        await using ProducerTransaction open = await producer.BeginTransactionAsync();
        await producer.SendAsync("ledger", "a");
        ConsoleTab tab = await VisitAsync("/topics/ledger");
        await Expect(tab.Link("teller-7")).ToBeVisibleAsync();

        await tab.GoToAsync("/groups/auditors");
        await Expect(tab.Row("ledger")).ToContainTextAsync("behind an open transaction");
        await tab.InspectWithPhoneAsync("group-stuck", tab.Link("teller-7"));
        await tab.Link("teller-7").ClickAsync();
        await Expect(tab.Row("teller-7")).ToContainTextAsync("ledger");
        await tab.Button("Abort teller-7").ClickAsync();
        await tab.ConfirmAsync("Abort", typed: "teller-7");

        await Expect(tab.Row("teller-7")).ToContainTextAsync("Aborted");
    }

    [Fact]
    public async Task Open_record_is_downloaded_and_Back_closes_it()
    {
        await CreateAsync("opened", records: 3);
        ConsoleTab tab = await VisitAsync("/topics/opened");
        await tab.Button("Open offset 1 of partition 0").ClickAsync();

        IDownload download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Download record").ClickAsync());
        await tab.Page.GoBackAsync();

        (await File.ReadAllLinesAsync(await download.PathAsync())).ShouldHaveSingleItem().ShouldContain("v1");
        await Expect(tab.Field("Record")).ToHaveCountAsync(0);
        await Expect(tab.Heading).ToHaveTextAsync("opened");
    }
}
