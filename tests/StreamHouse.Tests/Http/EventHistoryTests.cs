using System.Net.Http.Json;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Http;

/// <summary>The id of an event names its history, so a client that reconnects never skips a record in silence.</summary>
public sealed class EventHistoryTests : IAsyncLifetime
{
    private const string Events = "/v1/topics/t/events";

    private readonly string _root = TestSite.CreateFolder();
    private EmbeddedServer _server = null!;
    private HttpClient _http = null!;

    private string Data => Path.Combine(_root, "data");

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

    [Fact]
    public async Task The_id_of_a_lost_end_gets_a_gap_and_the_records_that_replaced_it()
    {
        await ProduceAsync("kept");
        await StopAsync();
        string copy = Path.Combine(_root, "copy");
        foreach (string file in Directory.GetFiles(Data, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(copy, Path.GetRelativePath(Data, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
        await StartAsync();
        await ProduceAsync("lost 1", "lost 2");
        string lost = await ReadFirstIdAsync();
        await StopAsync();
        Directory.Delete(Data, recursive: true);
        Directory.Move(copy, Data);

        // A backup of a running server has the epoch of its run, and the restored server begins the next one.
        await StartAsync();
        await StopAsync();
        await StartAsync();
        await ProduceAsync("new 1", "new 2", "new 3");
        await using EventStream events = await EventStream.OpenAsync(_http, Events, lost);

        ServerEvent gap = (await events.ReadAsync())!;
        (gap.Kind, gap.Data).ShouldBe(("gap", """{"partition":0,"from":3,"to":1,"replaced":true}"""));
        (await events.ReadAsync())!.Value.ShouldBe("new 1");
    }

    private async Task StartAsync()
    {
        _server = await TestSite.Quiet.In(Data).StartEmbeddedAsync();
        _http = new HttpClient { BaseAddress = _server.Http };
    }

    private async Task StopAsync()
    {
        _http.Dispose();
        await _server.DisposeAsync();
    }

    private async Task CreateAsync() => (await _http.PostAsJsonAsync("/v1/topics", new { name = "t", partitions = 1 })).EnsureSuccessStatusCode();

    private async Task ProduceAsync(params string[] values) =>
        (await _http.PostAsJsonAsync("/v1/topics/t/records", new { records = values.Select(value => new { value }) })).EnsureSuccessStatusCode();

    private async Task<string> ReadFirstIdAsync()
    {
        await using EventStream events = await EventStream.OpenAsync(_http, Events);
        string?[] lines = [await events.ReadLineAsync(), await events.ReadLineAsync(), await events.ReadLineAsync()];
        lines[2].ShouldStartWith("id: ");
        return lines[2]!["id: ".Length..];
    }
}
