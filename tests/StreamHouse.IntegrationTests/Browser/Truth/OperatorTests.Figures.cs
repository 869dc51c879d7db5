using System.Globalization;
using System.Text.Json;
using Microsoft.Playwright;
using StreamHouse.Client;
using StreamHouse.WebConsole.Parts;

namespace StreamHouse.IntegrationTests.Browser.Truth;

// No false all-clear.
public abstract partial class OperatorTests
{
    [Fact]
    public async Task Figures_are_those_of_streamctl_http_and_the_metrics_in_random_states()
    {
        for (int round = 0; round < (Tier.IsLong ? 4 : 1); round++)
        {
            int seed = Random.Shared.Next();
            TestContext.Current.TestOutputHelper?.WriteLine($"The seed is {seed}.");
            await CompareFiguresAsync($"state{round}", new Random(seed));
        }
    }

    [Fact]
    public async Task Member_that_hangs_before_its_first_commit_has_a_lag()
    {
        await CreateAsync("hung", records: 300);
        await using Consumer consumer = Admin.CreateConsumer(new ConsumerOptions { Group = "hanger" });
        consumer.Subscribe(["hung"]);
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator();
        await records.MoveNextAsync();

        ConsoleTab tab = await VisitAsync("/groups?search=hanger");

        await Expect(tab.Row("hanger").Locator("td")).ToContainTextAsync(["Stable", "1", "300"]);
        await tab.GoToAsync("/topics/hung");
        await Expect(tab.Main).ToContainTextAsync("hanger (lag 300)");
    }

    [Fact]
    public async Task Rights_of_a_user_are_told_as_they_are()
    {
        await CreateAsync("payroll");
        await Admin.Security.AddAclsAsync(
        [
            new("User:vera", AccessOperation.Describe, AccessResource.Cluster, "kafka-cluster"),
            new("User:veranda", AccessOperation.Read, AccessResource.Topic, "garden"),
            new("User:*", AccessOperation.Read, AccessResource.Topic, "news"),
        ]);
        ConsoleTab tab = await VisitAsync("/users");
        await tab.Button("Add user").ClickAsync();
        await tab.TypeAsync("Name", "vera\tvera-secret\tvera-secret\n");
        await Expect(tab.Snackbar("It has rights already, from 2 ACLs")).ToBeVisibleAsync();
        await tab.Link("ACLs of vera").ClickAsync();
        await Expect(tab.Row("news")).ToBeVisibleAsync();
        await Expect(tab.Row("garden")).ToHaveCountAsync(0);
        await tab.InspectAsync("acls-of-user");

        ConsoleTab vera = await VisitAsNewUserAsync("/", "vera");
        await Expect(vera.Main).Not.ToContainTextAsync("Write a first record");
        foreach (string path in (string[])["/", "/cluster", "/replicas", "/load", "/nodes", "/topics"])
        {
            await vera.GoToAsync(path);
            await Expect(vera.Main).Not.ToContainTextAsync("payroll");
        }
        foreach (string path in (string[])["/v1/cluster", "/v1/cluster/assignments", "/v1/cluster/timeline", "/v1/cluster/replicas", "/v1/latency"])
        {
            (await GetAsync(place.Http, path, "vera")).ShouldNotContain("payroll");
        }
    }

    private static string TextOf(long figure) => figure.ToString("N0", CultureInfo.InvariantCulture);

    private static long SumOf(IEnumerable<JsonElement> rows) => rows.Sum(row => row.GetProperty("lag").GetInt64());

    private async Task CompareFiguresAsync(string topic, Random random)
    {
        (string group, string queue) = ($"{topic}-readers", $"{topic}-workers");
        (long[] lags, long records) = await CreateGroupAsync(topic, group, random);
        (int held, int finished, int dead) = (random.Next(4), random.Next(4), random.Next(4));
        await Admin.Queues.CreateAsync(topic, queue, new Dictionary<string, string> { ["errors.deadletterqueue.topic.name"] = "" });
        ReceivedRecord[] taken = [.. await ReceiveAsync(topic, queue, held + finished + dead)];
        await (finished == 0 ? Task.CompletedTask : Admin.Queues.AcknowledgeAsync(topic, queue, [.. taken[..finished].Select(r => r.Receipt)]));
        await (dead == 0 ? Task.CompletedTask : Admin.Queues.RejectAsync(topic, queue, [.. taken[^dead..].Select(r => r.Receipt)]));
        (long lag, long unfinished) = (lags.Sum(), records - finished - dead);

        JsonElement[] rows = [.. (await place.RunAsync($"group lag {group} --output json")).Json.EnumerateArray()];
        rows.Select(row => row.GetProperty("lag").GetInt64()).ShouldBe(lags);
        SumOf((await place.RunAsync($"offsets --group {group} --output json")).Json.EnumerateArray()).ShouldBe(lag);
        ConsoleTab tab = await VisitAsync($"/groups/{group}");
        await Expect(Tile(tab, "Lag")).ToHaveTextAsync(TextOf(lag));
        await Expect(tab.Field("Lag by partition").Locator("tbody td.num:not(.wide)"))
            .ToHaveTextAsync(lags.SelectMany((figure, partition) => new[] { $"{partition}", TextOf(figure), "Reset" }));
        await Expect(tab.Field("Lag by partition").Locator("tbody td.num.wide")).ToHaveTextAsync(rows.SelectMany(row => new[]
        {
            row.TryGetProperty("committed", out JsonElement at) && at.ValueKind == JsonValueKind.Number ? TextOf(at.GetInt64()) : Formats.None,
            TextOf(row.GetProperty("latest").GetInt64()),
        }));

        await tab.GoToAsync($"/groups/{queue}");
        JsonElement counts = (await place.RunAsync($"queue describe {topic} {queue} --output json")).Json;
        string[] columns = ["ready", "held", "waiting", "rejected", "dead", "expired"];
        await Expect(tab.Row(queue).Locator("td.num")).ToContainTextAsync(columns.Select(name => TextOf(counts.GetProperty(name).GetInt64())));
        await tab.GoToAsync($"/topics/{topic}/partitions");
        JsonElement[] logs =
            [.. (await place.RunAsync($"topic describe {topic} --output json")).Json.GetProperty("partitionStates").EnumerateArray()];
        foreach ((int partition, JsonElement log) in logs.Index())
        {
            ILocator cells = tab.Main.Locator("tbody tr").Nth(partition).Locator("td.num");
            await Expect(cells.Nth(1)).ToHaveTextAsync(TextOf(log.GetProperty("logStartOffset").GetInt64()));
            await Expect(cells.Nth(3)).ToHaveTextAsync(TextOf(log.GetProperty("highWatermark").GetInt64()));
        }
        await tab.GoToAsync($"/topics/{topic}");
        await Expect(tab.Main).ToContainTextAsync($"The topic holds {TextOf(records)} records.");

        foreach ((string name, long figure) in new[] { (group, lag), (queue, unfinished) })
        {
            await tab.GoToAsync($"/topics/{topic}");
            await Expect(tab.Main).ToContainTextAsync($"{name} (lag {TextOf(figure)})");
            await tab.GoToAsync($"/groups?search={name}");
            await Expect(tab.Row(name).Locator("td.num:not(.wide)")).ToHaveTextAsync(TextOf(figure));
            SumOf((await place.RunAsync($"group lag {name} --output json")).Json.EnumerateArray()).ShouldBe(figure);
            (await ReadLagAsync(name)).ShouldBe(figure);
            await Eventually.ValueAsync(() => ScrapeLagAsync(name), scraped => scraped == figure);
        }

        long total = await ReadLagAsync(search: "");
        (await place.RunAsync("status --output json")).Json.GetProperty("groups").GetProperty("lag").GetInt64().ShouldBe(total);
        await tab.GoToAsync("/");
        await Expect(Tile(tab, "Lag")).ToHaveTextAsync(Formats.Compact(total));
    }

    // Only the first partition surely has a commit. Some commits are below the first record.
    private async Task<(long[] Lags, long Records)> CreateGroupAsync(string topic, string group, Random random)
    {
        (long[] lags, long records) = (new long[random.Next(2, 5)], 0);
        await CreateAsync(topic, lags.Length);
        for (int partition = 0; partition < lags.Length; partition++)
        {
            int end = random.Next(20, 1500), start = random.Next(2) * random.Next(10);
            int? committed = partition == 0 || random.Next(2) == 0 ? random.Next(2) * random.Next(end + 1) : null;
            await WriteAsync(topic, end, partition);
            await (committed is { } offset ? Admin.Admin.CommitGroupOffsetsAsync(group, [new(topic, partition, offset)]) : Task.CompletedTask);
            await Admin.Admin.DeleteRecordsAsync(topic, new Dictionary<int, long> { [partition] = start });
            (lags[partition], records) = (end - Math.Max(start, committed ?? 0), records + end - start);
        }
        return (lags, records);
    }

    // Each server lists its own groups, and says so.
    private async Task<long> ReadLagAsync(string search)
    {
        JsonElement[] lists =
            await Task.WhenAll(place.Servers.Select(async server => JsonElement.Parse(await GetAsync(server, $"/v1/lag?search={search}"))));
        lists.Select(list => list.TryGetProperty("partial", out _)).Distinct().ShouldBe([lists.Length > 1]);
        return SumOf(lists.SelectMany(list => list.GetProperty("groups").EnumerateArray()));
    }

    private async Task<long> ScrapeLagAsync(string group) => (await Task.WhenAll(place.Servers.Select(server => GetAsync(server, "/metrics"))))
        .SelectMany(text => text.Split('\n'))
        .Where(line => line.StartsWith("streamhouse_consumer_lag{", StringComparison.Ordinal)
            && line.Contains($"\"{group}\"", StringComparison.Ordinal))
        .Sum(line => long.Parse(line[(line.LastIndexOf('}') + 1)..].Trim().Split(' ')[0], CultureInfo.InvariantCulture));

    private async Task<string> GetAsync(Uri server, string path, string user = "admin")
    {
        IAPIResponse response = await AskAsync(server, path, user);
        response.Status.ShouldBe(200, path);
        return await response.TextAsync();
    }
}
