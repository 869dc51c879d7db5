using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using StreamHouse.Client;

namespace StreamHouse.IntegrationTests.Browser.Truth;

// A result is whole, or says that it is not.
public abstract partial class OperatorTests
{
    [Fact]
    public async Task Replay_keeps_the_order_of_a_key_that_has_changed_its_partition()
    {
        await CreateAsync("states", partitions: 2);
        await CreateAsync("states.again");
        await using Producer producer = Admin.CreateProducer();
        foreach ((int index, (string state, int partition)) in new[] { ("created", 1), ("paid", 0), ("shipped", 0) }.Index())
        {
            await producer.SendAsync("states", "order-1", state, partition: partition, timestamp: DateTimeOffset.UtcNow.AddMinutes(index - 5));
        }
        ConsoleTab tab = await VisitAsync("/topics/states");

        await tab.Field("Select all").CheckAsync();
        await tab.Button("Hex").ClickAsync();
        await Expect(tab.Row("70 61 69 64")).ToBeVisibleAsync();
        await Expect(tab.Main).ToContainTextAsync("3 selected");
        await tab.Button("Replay").ClickAsync();
        await tab.Field("Target topic").FillAsync("states.again");
        await tab.DialogButton("Replay").ClickAsync();

        await Expect(tab.Snackbar("Replayed 3 records")).ToBeVisibleAsync();
        (await ReadAsync("states.again")).Select(record => Encoding.UTF8.GetString(record.Value!.Value.Span))
            .ShouldBe(["created", "paid", "shipped"]);
    }

    [Fact]
    public async Task Search_finds_late_records_its_link_has_a_fixed_time_and_its_download_has_all_matches()
    {
        await CreateAsync("late", records: 1);
        await using Producer producer = Admin.CreateProducer();
        DateTimeOffset then = DateTimeOffset.UtcNow.AddHours(-2);
        await Task.WhenAll(Enumerable.Range(0, 620).Select(i => producer.SendAsync("late", $"k{i}", "old", timestamp: then).AsTask()));

        ConsoleTab tab = await VisitAsync("/topics/late?since=150m&until=90m");

        await Expect(tab.Row("old")).ToHaveCountAsync(50);
        await Expect(tab.Page).ToHaveURLAsync(new Regex(@"since=\d{4}-.*until=\d{4}-"));
        IDownload download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Download").ClickAsync());
        (await File.ReadAllLinesAsync(await download.PathAsync())).Select(line => Regex.Match(line, "\"offset\":([0-9]+)").Groups[1].Value)
            .ShouldBe(Enumerable.Range(1, 620).Select(offset => $"{offset}"));
        await tab.GoToAsync("/topics/late?key=k7%20");
        await tab.Button("Search without it").ClickAsync();
        await Expect(tab.Row("k77")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task Import_obeys_the_schema_and_continues_where_it_has_stopped()
    {
        await CreateAsync("typed");
        await Admin.Schemas.RegisterAsync(
            "typed-value", new(SchemaType.Avro, """{"type":"record","name":"T","fields":[{"name":"id","type":"int"}]}"""));
        ConsoleTab tab = await VisitAsync("/topics/typed");

        await tab.ChooseAsync("Import");
        await ImportAsync(tab, """{"id":1}""", """{"id":"two"}""", """{"id":3}""");
        await Expect(tab.Dialog).ToContainTextAsync("The import stopped at line 2. 1 record was written.");
        await tab.InspectAsync("import-stopped");
        await tab.Page.ReloadAsync();
        await Expect(tab.Main).ToContainTextAsync("The import of lines.jsonl stopped at line 2.");
        await tab.InspectAsync("import-notice");
        await tab.Button("Continue import").ClickAsync();
        await ImportAsync(tab, """{"id":1}""", """{"id":2}""", """{"id":3}""");

        await Expect(tab.Snackbar("Imported 2 records.")).ToBeVisibleAsync();
        await using Consumer consumer = Admin.CreateConsumer();
        consumer.Assign("typed", ConsumerStart.Earliest);
        List<byte[]> values = await consumer.Take(3).Select(record => record.Value!.Value.ToArray()).ToListAsync();
        values.Select(value => $"{value[0]} {value[^1]}").ShouldBe(["0 2", "0 4", "0 6"]);
        (await CountAsync("typed")).ShouldBe(3);
    }

    [Fact]
    public async Task Large_import_shows_its_progress_and_continues_after_a_reload()
    {
        string[] lines = [.. Enumerable.Range(1, 300_000).Select(line => $"line {line} of a file that the browser sends in many parts")];
        await CreateAsync("bulk");
        ConsoleTab tab = await VisitAsync("/topics/bulk");
        await tab.ChooseAsync("Import");
        await ImportAsync(tab, lines);
        await Expect(tab.Dialog).ToContainTextAsync(new Regex("[1-9][0-9,]* records written"));

        await tab.Page.ReloadAsync();

        await Expect(tab.Main).ToContainTextAsync("The import of lines.jsonl stopped at line");
        await Eventually.TrueAsync(async () =>
        {
            Match stop = Regex.Match(await tab.Main.InnerTextAsync(), "stopped at line ([0-9,]+)[.] +The lines before it are in the topic(.)");
            long before = long.Parse(stop.Groups[1].Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture) - 1;
            long stored = await CountAsync("bulk");
            return stop.Groups[2].Value == "." ? stored == before : stored >= before && place.Servers.Count > 1;
        });
        await tab.Button("Continue import").ClickAsync();
        await ImportAsync(tab, lines);
        await Expect(tab.Snackbar("Imported")).ToBeVisibleAsync(new() { Timeout = 3 * ConsoleTab.PatienceMs });
        (await CountAsync("bulk")).ShouldBeInRange(lines.Length, place.Servers.Count > 1 ? 2 * lines.Length : lines.Length);
    }

    private static async Task ImportAsync(ConsoleTab tab, params string[] lines)
    {
        await tab.ChooseFileAsync(
            "File", new FilePayload { Name = "lines.jsonl", MimeType = "text/plain", Buffer = Encoding.UTF8.GetBytes(string.Join('\n', lines)) });
        await tab.Field("A value").CheckAsync();
        await tab.DialogButton("Import").ClickAsync();
    }
}
