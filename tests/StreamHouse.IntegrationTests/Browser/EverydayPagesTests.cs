using System.Text;
using Microsoft.Playwright;
using StreamHouse.Client;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.IntegrationTests.Browser;

public sealed class EverydayPagesTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    [Fact]
    public async Task Topic_opens_on_its_records_with_its_consumers_and_can_be_emptied()
    {
        await FillAsync("daily.people", new RecordHeader(DeadLetterHeaders.Error, "TimeoutException: The <b>bank</b> is silent."u8.ToArray()));
        await Client.Admin.CommitGroupOffsetsAsync("daily-a", [new("daily.people", 0, 2)]);
        await Client.Admin.CommitGroupOffsetsAsync("daily-b", [new("daily.people", 0, 0)]);
        ConsoleTab tab = await OpenAsync("/topics/daily.people");
        await Expect(tab.Main).ToContainTextAsync("The topic holds 3 records. Consumers: daily-b (lag 3), daily-a (lag 1)");
        await Expect(tab.Main.Locator("td.record-key")).ToHaveTextAsync(["258", "k-10", "k-1"]);
        await Expect(tab.Row("k-10")).ToContainTextAsync("TimeoutException: The <b>bank</b> is silent.");

        await tab.Field("Value contains").FillAsync("münchen");
        await tab.Button("Oldest").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("No record matches");
        (await tab.Field("List of records").BoundingBoxAsync())!.Y.ShouldBeLessThan(ConsoleTab.Height / 3);
        await tab.Button("Filters").ClickAsync();
        await tab.Field("Ignore case").CheckAsync();
        await tab.Button("Open offset 0 of partition 0").ClickAsync();
        await Expect(tab.Main.Locator("mark")).ToHaveTextAsync(["München", "München"]);
        await Expect(tab.Main.Locator(".record-body")).ToContainTextAsync("Jürgen O'Neil");
        await Expect(tab.Button("Empty topic")).ToBeHiddenAsync();
        await tab.Button("More").PressAsync("Enter");
        await tab.Page.Keyboard.PressAsync("ArrowDown");
        await Expect(tab.Button("Import")).ToBeFocusedAsync();
        await tab.InspectWithPhoneAsync("topic-records", tab.Button("Empty topic"));
        await tab.Page.Keyboard.PressAsync("Escape");
        await Expect(tab.Button("More")).ToBeFocusedAsync();
        await tab.GoToAsync("/topics/daily.people?key=k-1");
        await tab.Button("Filters").ClickAsync();
        await tab.Field("Exact key").CheckAsync();
        await Expect(tab.Main.Locator("td.record-key")).ToHaveTextAsync(["k-1"]);

        await tab.Link("Consumers").ClickAsync();
        await tab.InspectWithPhoneAsync("topic-consumers", tab.Button("Lag"));
        await tab.GoToAsync("/groups?search=daily-");
        await tab.Button("Lag").ClickAsync();
        await Expect(tab.Main.Locator("td.name")).ToHaveTextAsync(["daily-b", "daily-a"]);
        await tab.Link("daily-b").ClickAsync();
        await tab.InspectWithPhoneAsync("group-lag", tab.Button("Reset daily.people/0"));
        await tab.Button("Reset daily.people/0").ClickAsync();
        await tab.Field("Time").CheckAsync();
        await tab.Field("Time in UTC").FillAsync("2026-03-01 14:05:09.123");
        await tab.DialogButton("Preview").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("The time is 2026-03-01 14:05:09 UTC");
        await tab.GoToAsync("/topics");
        await tab.Button("Traffic").ClickAsync();
        await Expect(tab.Main.Locator("td.name").First).ToHaveTextAsync(ConsoleFixture.BusyTopic);
        await Expect(tab.Row("daily.people").Locator("td")).ToContainTextAsync(["daily.people", "local", "1", "1", "3", "7 d"]);

        await tab.GoToAsync("/topics/daily.people?since=03.04.2026");
        await Expect(tab.Main).ToContainTextAsync("is ambiguous");
        await tab.Button("Clear").ClickAsync();
        await tab.ChooseAsync("Empty topic");
        await Expect(tab.Dialog).ToContainTextAsync("This deletes 3 records");
        await tab.TypeAsync("Confirmation", "daily.people\n");
        await Expect(tab.Main).ToContainTextAsync("The topic holds 0 records");
    }

    [Fact]
    public async Task Trim_shows_the_time_and_the_count_before_it_deletes()
    {
        await Client.Admin.CreateTopicAsync(
            new NewTopic("daily.trimmed") { Partitions = 2, Config = new Dictionary<string, string> { ["retention.ms"] = "-1" } });
        await using Producer producer = Client.CreateProducer();
        foreach ((int partition, int year) in new[] { (0, 2020), (0, 2022), (1, 2020) })
        {
            await producer.SendAsync("daily.trimmed", "k", $"of {year}", partition: partition, timestamp: new(year, 1, 1, 0, 0, 0, default));
        }
        ConsoleTab tab = await OpenAsync("/topics/daily.trimmed");

        await tab.ChooseAsync("Trim topic");
        foreach ((string time, string cause) in new[] { ("03.04.2021", "is ambiguous"), ("2999-01-01", "in the future") })
        {
            await tab.Field("Time in UTC").FillAsync(time);
            await tab.DialogButton("Preview").ClickAsync();
            await Expect(tab.Dialog).ToContainTextAsync(cause);
        }
        await tab.InspectWithPhoneAsync("topic-trim", tab.DialogButton("Preview"));
        await tab.Field("Time in UTC").FillAsync("2021-04-03");
        await tab.DialogButton("Preview").ClickAsync();
        await Expect(tab.Dialog.Last).ToContainTextAsync("This deletes 2 records before 2021-04-03 00:00:00 UTC");
        await tab.TypeAsync("Confirmation", "daily.trimmed\n");

        await Expect(tab.Main).ToContainTextAsync("The topic holds 1 record.");
        await Expect(tab.Main).ToContainTextAsync("of 2022");
        await tab.ChooseAsync("Trim topic");
        await tab.TypeAsync("Time in UTC", "2021-04-03\n");
        await Expect(tab.Page.GetByText("has no records before 2021-04-03")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task Retention_takes_units_and_asks_before_it_deletes()
    {
        await FillAsync("daily.kept");
        ConsoleTab tab = await OpenAsync("/topics/daily.kept/settings");
        await Expect(tab.Main.Locator("td.setting b").First).ToHaveTextAsync("retention.ms");
        await tab.InspectWithPhoneAsync("topic-units", tab.Button("Change retention.ms"));

        await tab.Button("Change retention.ms").ClickAsync();
        await Expect(tab.Field("Value")).ToHaveValueAsync("7 d");
        await tab.TypeAsync("Value", "3\n");
        await Expect(tab.Dialog).ToContainTextAsync("ambiguous without a unit");
        await tab.TypeAsync("Value", " s\n");
        await Expect(tab.Dialog.Last).ToContainTextAsync("A retention of 3 s deletes 3 records");
        await tab.DialogButton("Cancel").Last.ClickAsync();
        await Expect(tab.Dialog).ToHaveCountAsync(1);
        (await Client.Admin.GetTopicAsync("daily.kept")).Topic.Config.ShouldBeEmpty();
        await tab.Field("Value").FillAsync("3 d");
        await tab.DialogButton("Save").ClickAsync();
        await tab.Button("Change cleanup.policy").ClickAsync();
        await tab.Field("Value").SelectOptionAsync("compact");
        await tab.DialogButton("Save").ClickAsync();
        await tab.ConfirmAsync("Save and delete", "daily.kept");

        await Expect(tab.Snackbar("Changed cleanup.policy")).ToBeVisibleAsync();
        (await Client.Admin.GetTopicAsync("daily.kept")).Topic.Config.Values.ShouldBe(["compact", "259200000"], ignoreOrder: true);
    }

    [Fact]
    [Long("CI opens this page in another test.")]
    public async Task Produce_stores_a_long_value_whole_or_refuses_it()
    {
        await Client.Admin.CreateTopicAsync(new NewTopic("daily.long") { Partitions = 7 });
        ConsoleTab tab = await OpenAsync("/topics/daily.long");
        await tab.Button("Produce").ClickAsync();
        await tab.TypeAsync("Key", "customer-2\n");
        await Expect(tab.Field("Value")).ToBeFocusedAsync();
        await tab.Field("Headers").FillAsync("source = web");
        await tab.Field("Partitioner").SelectOptionAsync("Crc32");

        await tab.Field("Value").FillAsync(new string('"', 1_600_000));
        await tab.DialogButton("Produce").ClickAsync();
        await Expect(tab.Dialog.Locator("[data-refusal*='at most 3 MiB']")).ToBeVisibleAsync();
        await tab.Field("Value").FillAsync(new string('x', 900_000));
        await tab.Field("Value").PressAsync("Control+Enter");

        await Expect(tab.Snackbar("Produced a record")).ToBeVisibleAsync();
        BrowsedRecord record = (await ReadAsync("daily.long")).Single();
        (record.ValueBytes, record.Position.Partition).ShouldBe((900_000, KeyPartitioner.PartitionOf("customer-2"u8, 7, KeyHash.Crc32)));
        (record.Headers[0].Key, Encoding.UTF8.GetString(record.Headers[0].Value!.Value.Span)).ShouldBe(("source", "web"));
    }

    [Fact]
    [Long("CI opens this page in another test.")]
    public async Task Download_is_imported_again_and_dead_letters_go_back_to_their_topic()
    {
        await FillAsync("daily.dead", new RecordHeader(DeadLetterHeaders.Topic, "daily.copy"u8.ToArray()));
        await Client.Admin.CreateTopicAsync(new NewTopic("daily.copy") { Partitions = 1 });
        ConsoleTab tab = await OpenAsync("/topics/daily.dead");
        IDownload download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Download").ClickAsync());
        byte[] file = [.. await File.ReadAllBytesAsync(await download.PathAsync()), .. "broken"u8];

        await tab.GoToAsync("/topics/daily.copy");
        await tab.ChooseAsync("Import");
        await tab.ChooseFileAsync("File", new FilePayload { Name = "daily.jsonl", MimeType = "text/plain", Buffer = file });
        await tab.DialogButton("Import").ClickAsync();

        await Expect(tab.Dialog).ToContainTextAsync("The import stopped at line 4. 3 records were written.");
        await tab.InspectWithPhoneAsync("import", tab.DialogButton("Import"));
        (await ReadAsync("daily.copy")).Select(record => record.ToJson()).ShouldBe((await ReadAsync("daily.dead")).Select(record => record.ToJson()));
        await tab.GoToAsync("/topics/daily.dead");
        await tab.Field("Select all").CheckAsync();
        await tab.Button("Replay").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("These are dead letters of daily.copy");
        await tab.DialogButton("Replay").ClickAsync();
        await Expect(tab.Snackbar("Replayed 3 records into daily.copy")).ToBeVisibleAsync();
    }

    private ValueTask<BrowsedRecord[]> ReadAsync(string topic) =>
        Client.Records.SearchAsync(new(topic)).SelectMany(page => page.Records).ToArrayAsync();

    private async Task FillAsync(string topic, params RecordHeader[] headers)
    {
        await Client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = 1 });
        await using Producer producer = Client.CreateProducer();
        await producer.SendAsync(topic, "k-1", new { Name = "Jürgen O'Neil", City = "München" }, headers);
        await producer.SendAsync(topic, "k-10", "{\n}", headers);
        await producer.SendAsync(topic, new byte[] { 0, 0, 1, 2 }, new byte[] { 0x81, 0xA1, (byte)'a', 1 }, headers);
    }
}
