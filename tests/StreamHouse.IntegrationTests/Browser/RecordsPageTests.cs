using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using StreamHouse.Client;
using StreamHouse.Records;

namespace StreamHouse.IntegrationTests.Browser;

public sealed class RecordsPageTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    private const string Script = "<img src=x onerror=alert(1)><script>alert(2)</script>";

    private static readonly string[] Cities = ["Lisbon", "Osaka", "Nairobi", "Quito", "Tallinn"];

    [Fact]
    public async Task A_link_to_a_record_does_not_show_that_of_a_later_topic()
    {
        await CreateAsync("linked", 1, 1, _ => "first topic");
        ConsoleTab tab = await OpenAsync("/topics/linked/records");
        await tab.Button("Open offset 0 of partition 0").ClickAsync();
        await Expect(tab.Field("Record")).ToContainTextAsync("first topic");
        string link = new Uri(tab.Page.Url).PathAndQuery;
        await Client.Admin.DeleteTopicAsync("linked");
        await CreateAsync("linked", 1, 1, _ => "second topic");

        await tab.GoToAsync(link);

        await Expect(tab.Field("Record")).ToContainTextAsync("an earlier topic of this name");
    }

    [Fact]
    public async Task Records_are_browsed_searched_opened_copied_downloaded_and_replayed()
    {
        await CreateAsync("shop.payments", 3, 140, Payment);
        await CreateAsync("shop.payments.retry", 1, 0, Payment);
        ConsoleTab tab = await OpenAsync("/topics/shop.payments/records");
        await Expect(Rows(tab)).ToHaveCountAsync(50);
        await Expect(Rows(tab).First).ToContainTextAsync("\"id\":139,");
        await tab.Button("Show more").ClickAsync();
        await Expect(Rows(tab)).ToHaveCountAsync(100);
        await tab.Button("Oldest").ClickAsync();
        await Expect(Rows(tab).First).ToContainTextAsync("\"id\":0,");

        await tab.Button("Filters").ClickAsync();
        await SearchAsync(tab, ("Partitions", "1"), ("From offset", "45"));
        await Expect(Rows(tab)).ToHaveCountAsync(2);
        await tab.GoToAsync(
            "/topics/shop.payments/records?since=2026-03-01 14:00:10&until=2026-03-01 14:00:20&key=customer&text=Osaka&regex=id.:1[0-5]");
        await Expect(Rows(tab)).ToHaveCountAsync(1);
        await tab.Button("Clear").ClickAsync();
        await Expect(Rows(tab)).ToHaveCountAsync(50);
        await SearchAsync(tab, ("JSON path", "$.cents >"));
        await Expect(tab.Main).ToContainTextAsync("is not a comparison");
        await SearchAsync(tab, ("JSON path", "$.cents >= 4700"), ("Header", "source=web"));
        await Expect(Rows(tab)).ToHaveCountAsync(12);

        await tab.Button("Open offset 46 of partition 0").ClickAsync();
        ILocator value = tab.Field("Value");
        await Expect(value.GetByText("\"anna138@example.org\"")).ToBeVisibleAsync();
        await Expect(tab.Page).ToHaveURLAsync(new Regex("record=0-46-[0-9a-f]{8}"));
        await tab.InspectAsync("records");
        await value.GetByText("customer:").ClickAsync();
        await Expect(value.GetByText("\"anna138@example.org\"")).ToBeHiddenAsync();
        await tab.Button("Copy value").ClickAsync();
        await Expect(tab.Snackbar("Copied 1 record")).ToBeVisibleAsync();
        (await ClipboardAsync(tab)).ShouldBe(Payment(138));
        await tab.Button("Hex").ClickAsync();
        await Expect(value).ToContainTextAsync("0000  7b 22 69 64");
        await tab.Field("Record").GetByText("Close").ClickAsync();

        IDownload download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Download").ClickAsync());
        (await File.ReadAllLinesAsync(await download.PathAsync())).Select(line => (int)JsonNode.Parse(line)!["value"]!["id"]!)
            .ShouldBe(Enumerable.Range(128, 12));
        await tab.Field("Select offset 46 of partition 0").CheckAsync();
        await tab.Field("Select offset 46 of partition 1").CheckAsync();
        await tab.Button("Copy").ClickAsync();
        await Expect(tab.Snackbar("Copied 2 records")).ToBeVisibleAsync();
        (await ClipboardAsync(tab)).ShouldStartWith("""{"partition":0,"offset":46,""");
        await tab.Button("Replay").ClickAsync();
        await tab.Field("Target topic").FillAsync("shop.payments.retry");
        await tab.DialogButton("Replay").ClickAsync();
        await Expect(tab.Snackbar("Replayed 2 records")).ToBeVisibleAsync();
        (await ValuesAsync("shop.payments.retry")).ShouldBe([Payment(139), Payment(138)]);
    }

    [Fact]
    public async Task Live_tail_shows_produced_records_and_escapes_them()
    {
        await CreateAsync("records.live", 1, 0, Payment);

        // With a subject to choose, the dialog reaches down to the messages.
        await Client.Schemas.RegisterAsync("records.other", new(SchemaType.Avro, "\"int\""));
        ConsoleTab tab = await OpenAsync("/topics/records.live/records");
        await Expect(tab.Main).ToContainTextAsync("No records");
        await tab.Button("Live").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("Waiting for records");

        await tab.Button("Produce").ClickAsync();
        await tab.Field("Key").FillAsync(Script);
        await tab.Field("Headers").FillAsync($"<b>x</b>={Script}");
        await tab.DialogButton("Hex").ClickAsync();
        await tab.Field("Value").FillAsync("ff fe 0");
        await tab.DialogButton("Produce").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("not hex");
        await tab.Field("Value").FillAsync("ff fe 00");
        await tab.DialogButton("Produce").ClickAsync();
        await Expect(tab.Row("ff fe 00")).ToContainTextAsync(Script);
        await tab.Button("Open offset 0 of partition 0").ClickAsync();
        await Expect(tab.Field("Record")).ToContainTextAsync($"<b>x</b>: {Script}");
        await Expect(tab.Main.Locator("img, script")).ToHaveCountAsync(0);

        // More records than the page can show arrive during a pause. It jumps to the newest.
        await tab.Button("Pause").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("Paused");
        await ProduceAsync("records.live", 1, 1000, Payment);
        await Expect(Rows(tab)).ToHaveCountAsync(1);
        await tab.Button("Resume").ClickAsync();
        await Expect(Rows(tab).First).ToContainTextAsync("\"id\":999,");
        await Expect(Rows(tab)).ToHaveCountAsync(100);
        await Expect(tab.Main).ToContainTextAsync("skipped to keep up");
    }

    [Fact]
    [Long("CI opens this page in another test.")]
    public async Task Schema_and_masks_apply_to_a_reader_who_cannot_change_them()
    {
        const string Topic = "records.users";
        await CreateAsync(Topic, 1, 9, i => $"\n\u0005user{i}\u0012\u0006secret");
        await Fixture.AddUserAsync("rita", (AccessOperation.Read, AccessResource.Topic, Topic));
        ConsoleTab tab = await OpenAsync($"/topics/{Topic}/records");
        await tab.ChooseAsync("Decode by a file");
        await tab.ChooseFileAsync("Schema file", new FilePayload
        {
            Name = "user.proto", MimeType = "text/plain",
            Buffer = "syntax = \"proto3\";\n\nmessage User {\n  string name = 1;\n  string email = 2;\n}\n"u8.ToArray(),
        });
        await Expect(tab.Field("Message")).ToBeVisibleAsync();
        await tab.InspectAsync("records-decoding");
        await tab.DialogButton("Save").ClickAsync();
        await Expect(tab.Row("user8")).ToContainTextAsync("""{"name":"user8","email":"secret"}""");
        await tab.ChooseAsync("Masks");
        await tab.Field("JSON paths").FillAsync("$.email");
        await tab.InspectAsync("records-masks");
        await tab.DialogButton("Save").ClickAsync();
        await Expect(tab.Row("user8")).ToContainTextAsync("\"email\":\"***\"");

        ConsoleTab reader = await OpenAsync($"/topics/{Topic}/records?view=text&record=0-8", "rita");
        await Expect(reader.Field("Record")).ToContainTextAsync("\"email\":\"***\"");
        await Expect(reader.Main).Not.ToContainTextAsync("secret");
        await Expect(reader.Button("Produce").Or(reader.Button("Replay"))).ToHaveCountAsync(0);
        await reader.ChooseAsync("Masks: 1");
        await Expect(reader.Field("JSON paths")).ToHaveValueAsync("$.email");
        await Expect(reader.DialogButton("Save")).ToHaveCountAsync(0);
        await reader.GoToAsync($"/topics/{ConsoleFixture.BusyTopic}/records");
        await Expect(reader.Main).ToContainTextAsync("lacks the right");
    }

    /// <summary>Each value is an array of a million nulls, so the whole search would take minutes.</summary>
    [Fact]
    [Long("CI opens this page in another test.")]
    public async Task Endless_search_shows_its_progress_and_can_be_stopped_and_continued()
    {
        await CreateAsync("records.slow", 1, 0, Payment);
        await using (Producer producer = Client.CreateProducer(new ProducerOptions { BatchRecordsMax = 10 }))
        {
            for (int i = 0; i < 10_000; i++)
            {
                await producer.EnqueueAsync("records.slow", OptionalBytes.Null, new byte[] { 0x80, 0x89, 0x7a, 0 });
            }
        }
        await Client.Records.SetSchemaAsync("records.slow", new RecordSchema(SchemaType.Avro, """{"type":"array","items":"null"}"""));
        ConsoleTab tab = await OpenAsync("/topics/records.slow/records?text=nothing");

        await Expect(tab.Main).ToContainTextAsync(new Regex("[1-9][0-9,]* of 10,000 offsets read"));
        await tab.Button("Stop").ClickAsync();
        await tab.Button("Continue").ClickAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Progressbar)).ToBeVisibleAsync();
        await tab.Button("Stop").ClickAsync();
        await Expect(tab.Button("Continue")).ToBeVisibleAsync();
    }

    private static ILocator Rows(ConsoleTab tab) => tab.Page.Locator("tbody tr");

    private static Task<string> ClipboardAsync(ConsoleTab tab) => tab.Page.EvaluateAsync<string>("navigator.clipboard.readText()");

    private static string Payment(int id) =>
        $$"""{"id":{{id}},"cents":{{id * 37}},"paid":true,"customer":{"email":"anna{{id}}@example.org","city":"{{Cities[id % 5]}}"},"items":"""
        + """[{"sku":"A-17"}]}""";

    private static async Task SearchAsync(ConsoleTab tab, params (string Label, string Text)[] fields)
    {
        foreach ((string label, string text) in fields)
        {
            await tab.Field(label).FillAsync(text);
        }
        await tab.Field(fields[^1].Label).PressAsync("Enter");
    }

    private async Task CreateAsync(string topic, int partitions, int records, Func<int, string> value)
    {
        await Client.Admin.CreateTopicAsync(
            new NewTopic(topic) { Partitions = partitions, Config = new Dictionary<string, string> { ["retention.ms"] = "-1" } });
        await ProduceAsync(topic, partitions, records, value);
    }

    private async Task ProduceAsync(string topic, int partitions, int records, Func<int, string> value)
    {
        DateTimeOffset start = new(2026, 3, 1, 14, 0, 0, TimeSpan.Zero);
        RecordHeader[] headers = [new("source", "web"u8.ToArray())];
        await using Producer producer = Client.CreateProducer();
        for (int i = 0; i < records; i++)
        {
            await producer.EnqueueAsync(
                topic, Encoding.UTF8.GetBytes($"customer-{i % 17}"), Encoding.UTF8.GetBytes(value(i)), headers, start.AddSeconds(i), i % partitions);
        }
    }

    private ValueTask<string[]> ValuesAsync(string topic) => Client.Records.SearchAsync(new RecordQuery(topic))
        .SelectMany(page => page.Records).Select(record => Encoding.UTF8.GetString(record.Value!.Value.Span)).ToArrayAsync();
}
