using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.Client;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Http;

/// <summary>Event ids and other positions name their history, so a reader that continues never skips a record in silence.</summary>
public sealed class EventHistoryTests : IAsyncLifetime
{
    private const string Events = "/v1/topics/t/events";
    private const string Records = "/v1/topics/t/partitions/0/records";
    private const string Tail = "/v1/topics/t/records?order=live";

    private readonly string _root = TestSite.CreateFolder();
    private EmbeddedServer _server = null!;
    private HttpClient _http = null!;

    private string Data => Path.Combine(_root, "data");

    private string Copy => Path.Combine(_root, "copy");

    public async ValueTask InitializeAsync()
    {
        await StartAsync();
        await CreateAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task A_stream_without_records_resumes_where_it_began()
    {
        await ProduceAsync("before");
        string id = await ReadFirstIdAsync();
        await StopAsync();
        await StartAsync();
        await ProduceAsync("while away");

        await using EventStream events = await EventStream.OpenAsync(_http, Events, id);

        (await events.ReadAsync())!.Value.ShouldBe("while away");
    }

    [Fact]
    public async Task The_id_of_a_deleted_topic_gets_a_gap_and_all_records_of_the_next()
    {
        await ProduceAsync("old 0", "old 1");
        string id = await ReadFirstIdAsync();
        (await _http.DeleteAsync("/v1/topics/t")).EnsureSuccessStatusCode();
        await CreateAsync();
        await ProduceAsync("new 0", "new 1", "new 2");

        await using EventStream events = await EventStream.OpenAsync(_http, Events, id);

        ServerEvent gap = (await events.ReadAsync())!;
        (gap.Kind, gap.Data).ShouldBe(("gap", """{"partition":0,"from":2,"to":0,"replaced":true}"""));
        (await events.ReadAsync())!.Value.ShouldBe("new 0");
    }

    // The copy of a running server has the client's epoch, and the restored server begins the next one.
    [Fact]
    public async Task The_id_of_a_lost_end_gets_a_gap_and_the_records_that_replaced_it()
    {
        await ProduceAsync("kept");
        string kept = await ReadFirstIdAsync();
        CopyData();
        await ProduceAsync("lost 1", "lost 2");
        string lost = await ReadFirstIdAsync();
        string poll = await PollAsync();
        await RestoreAsync();

        foreach (string id in (string[])[lost, lost.Split('.')[0]])
        {
            await using EventStream events = await EventStream.OpenAsync(_http, Events, id);
            ServerEvent gap = (await events.ReadAsync())!;
            (gap.Kind, gap.Data).ShouldBe(("gap", """{"partition":0,"from":3,"to":1,"replaced":true}"""));
            (await events.ReadAsync())!.Value.ShouldBe("new 1");
        }
        await using EventStream sound = await EventStream.OpenAsync(_http, Events, kept);
        (await sound.ReadAsync())!.Value.ShouldBe("new 1");
        await RefusedAsync(poll, HttpStatusCode.RequestedRangeNotSatisfiable, "Read again from offset 1. Leave out 'history'");
    }

    [Fact]
    public async Task Positions_of_a_lost_history_are_noticed_although_the_new_one_has_their_epoch()
    {
        await ProduceAsync("kept");
        await RestartAsync(CopyData);
        await ProduceAsync("lost 1", "lost 2");
        (string id, string poll, string raw, string tail) = (await ReadFirstIdAsync(), await PollAsync(), await PollRawAsync(), await TailAsync());
        await RestoreAsync();
        (await ReadFirstIdAsync()).ShouldStartWith(id.Replace("0:3:", "0:4:").Split('.')[0], customMessage: "The epoch repeats.");

        string next;
        await using (EventStream events = await EventStream.OpenAsync(_http, Events, id))
        {
            ServerEvent gap = (await events.ReadAsync())!;
            (gap.Kind, gap.Data).ShouldBe(("gap", """{"partition":0,"from":3,"to":0,"replaced":true}"""));
            (await events.ReadAsync())!.Value.ShouldBe("kept");
            next = (await events.ReadAsync())!.Id;
        }
        await using EventStream resumed = await EventStream.OpenAsync(_http, Events, next);
        (await resumed.ReadAsync())!.Value.ShouldBe("new 2");
        await RefusedAsync(poll, HttpStatusCode.RequestedRangeNotSatisfiable, "from its start");
        await RefusedAsync(raw, HttpStatusCode.RequestedRangeNotSatisfiable, "from its start");
        await RefusedAsync(tail, HttpStatusCode.BadRequest, "restored");
        (await _http.GetStringAsync($"{Records}?offset=3")).ShouldContain("new 3");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Bare_offset_of_a_deleted_topic_is_refused_by_a_server_that_has_not_handed_it_out(bool restartsFirst)
    {
        await ProduceAsync("old 0", "old 1");
        await _http.GetStringAsync(Records);
        await (restartsFirst ? RestartAsync() : Task.CompletedTask);
        await CreateAnewAsync();
        await (restartsFirst ? Task.CompletedTask : RestartAsync());

        await RefusedAsync($"{Records}?offset=2", HttpStatusCode.RequestedRangeNotSatisfiable, "pass topicId=");

        JsonNode first = (await _http.GetFromJsonAsync<JsonNode>($"{Records}?offset=0&limit=1"))!;
        (await _http.GetStringAsync($"{Records}?offset=2&topicId={first["topicId"]}")).ShouldContain("new 2");
        (await _http.GetStringAsync($"{Records}?offset=1")).ShouldContain("new 1");
        (await _http.GetStringAsync($"{Records}?offset=1")).ShouldContain("new 1", customMessage: "The first answer may have been lost.");
    }

    [Fact]
    public async Task Bare_offset_from_the_middle_of_a_page_is_refused_unless_it_is_the_log_start()
    {
        await ProduceAsync("old 0", "old 1", "old 2");
        await _http.GetStringAsync(Records);
        await CreateAnewAsync();
        await RefusedAsync($"{Records}?offset=2", HttpStatusCode.RequestedRangeNotSatisfiable, "pass topicId=");

        (await _http.DeleteAsync($"{Records}?before=2")).EnsureSuccessStatusCode();

        (await _http.GetStringAsync($"{Records}?offset=2")).ShouldContain("new 2");
    }

    [Fact]
    public async Task Positions_survive_restarts()
    {
        await ProduceAsync("before");
        (string poll, string raw, string tail) = (await PollAsync(), await PollRawAsync(), await TailAsync());
        await RestartAsync();
        await ProduceAsync("after");

        foreach (string next in (string[])[$"{Records}?offset=1", poll, raw, tail])
        {
            (await _http.GetStringAsync(next)).ShouldContain("after");
        }
        await RefusedAsync($"{Records}?offset=1&history=x", HttpStatusCode.BadRequest, "damaged");
        await RefusedAsync($"{Records}?history=1", HttpStatusCode.BadRequest, "needs the");
    }

    [Theory]
    [InlineData(OffsetReset.Latest)]
    [InlineData(OffsetReset.Fail)]
    public async Task Consumer_notices_a_lost_history_also_in_a_quiet_partition(OffsetReset reset)
    {
        (await _http.PatchAsJsonAsync("/v1/topics/t", new { partitions = 2 })).EnsureSuccessStatusCode();
        await ProduceAsync("kept");
        await RestartAsync(CopyData);
        await ProduceAsync("lost 1", "lost 2");
        await ProduceAsync(partition: 1, "lost in 1");
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [_server.Grpc.ToString()] });
        await using Consumer consumer = client.CreateConsumer(new ConsumerOptions { OffsetReset = reset });
        consumer.Assign("t", ConsumerStart.At(3), [0]);
        consumer.Seek("t", 1, ConsumerStart.At(0));
        (await ReadAsync(consumer, 1)).ShouldBe([(1, 0)]);
        consumer.Pause("t");
        await RestoreAsync($"GrpcPort={_server.Grpc.Port}");
        await ProduceAsync(partition: 1, "new in 1");

        consumer.Resume("t");

        if (reset == OffsetReset.Fail)
        {
            (await ReadAsync(consumer, 1).ShouldThrowAsync<StreamHouseException>()).Message.ShouldContain("restored");
            return;
        }
        (await ReadAsync(consumer, 5)).ShouldBe([(0, 0), (0, 1), (0, 2), (0, 3), (1, 0)], ignoreOrder: true);
    }

    private static async Task<List<(int Partition, long Offset)>> ReadAsync(Consumer consumer, int count)
    {
        List<(int, long)> read = [];
        using CancellationTokenSource limit = new(Eventually.Limit);
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator(limit.Token);
        while (read.Count < count && await records.MoveNextAsync())
        {
            read.Add((records.Current.Partition, records.Current.Offset));
        }
        return read;
    }

    private void CopyData()
    {
        string[] files = Directory.GetFiles(Data, "*", SearchOption.AllDirectories);
        foreach (string file in files.Where(static file => Path.GetExtension(file) is not (".lock" or ".spare")))
        {
            string target = Path.Combine(Copy, Path.GetRelativePath(Data, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }

    // The new history passes the offsets of the lost one.
    private async Task RestoreAsync(params string[] settings)
    {
        await StopAsync();
        Directory.Delete(Data, recursive: true);
        Directory.Move(Copy, Data);
        await StartAsync(settings);
        await ProduceAsync("new 1", "new 2", "new 3");
    }

    private async Task RestartAsync(Action? whileStopped = null)
    {
        await StopAsync();
        whileStopped?.Invoke();
        await StartAsync();
    }

    // These three return the request that continues at the end of the log.
    private async Task<string> PollAsync()
    {
        JsonNode page = (await _http.GetFromJsonAsync<JsonNode>(Records))!;
        return $"{Records}?offset={page["nextOffset"]}&topicId={page["topicId"]}&history={page["history"]}";
    }

    private async Task<string> PollRawAsync()
    {
        using HttpRequestMessage request = new(HttpMethod.Get, $"{Records}?from=latest") { Headers = { { "Accept", "application/octet-stream" } } };
        using HttpResponseMessage none = await _http.SendAsync(request);
        return $"{Records}?offset={Header("Next-Offset")}&history={Header("History")}";

        string Header(string name) => none.Headers.GetValues($"Streamhouse-{name}").Single();
    }

    private async Task<string> TailAsync() => $"{Tail}&cursor={(await _http.GetFromJsonAsync<JsonNode>(Tail))!["cursor"]}";

    private async Task RefusedAsync(string path, HttpStatusCode status, string words)
    {
        using HttpResponseMessage answer = await _http.GetAsync(path);
        (await answer.Content.ReadAsStringAsync()).ShouldContain(words);
        answer.StatusCode.ShouldBe(status);
    }

    private async Task StartAsync(params string[] settings)
    {
        _server = await TestSite.Quiet.With(settings).In(Data).StartEmbeddedAsync();
        _http = new HttpClient { BaseAddress = _server.Http };
    }

    private async Task StopAsync()
    {
        _http.Dispose();
        await _server.DisposeAsync();
    }

    private async Task CreateAsync() => (await _http.PostAsJsonAsync("/v1/topics", new { name = "t", partitions = 1 })).EnsureSuccessStatusCode();

    private async Task CreateAnewAsync()
    {
        (await _http.DeleteAsync("/v1/topics/t")).EnsureSuccessStatusCode();
        await CreateAsync();
        await ProduceAsync("new 0", "new 1", "new 2");
    }

    private Task ProduceAsync(params string[] values) => ProduceAsync(partition: 0, values);

    private async Task ProduceAsync(int partition, params string[] values) =>
        (await _http.PostAsJsonAsync("/v1/topics/t/records", new { records = values.Select(value => new { value, partition }) })).EnsureSuccessStatusCode();

    private async Task<string> ReadFirstIdAsync()
    {
        await using EventStream events = await EventStream.OpenAsync(_http, Events);
        string?[] lines = [await events.ReadLineAsync(), await events.ReadLineAsync(), await events.ReadLineAsync()];
        lines[2].ShouldStartWith("id: ");
        return lines[2]!["id: ".Length..];
    }
}
