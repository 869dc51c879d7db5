using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Metrics;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Http;

/// <summary>The HTTP API of the real server, for behaviour that needs a real engine.</summary>
public sealed class HttpServerTests
{
    [Theory]
    [InlineData("local", "all", 200, "local")]
    [InlineData("object", "all", 200, "object")]
    [InlineData("local", "1", 200, "eventual")]
    [InlineData("local", "0", 202, null)]
    public async Task Every_kind_of_body_and_acknowledgement_ends_in_the_log(string durability, string acks, int status, string? reached)
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        using HttpCalls http = new(server.Http);
        await http.CreateTopicAsync("t", partitions: 1, durability);

        (HttpStatusCode first, JsonNode? answer) = await http.SendAsync(
            HttpMethod.Post, $"/v1/topics/t/records?acks={acks}", """{"records":[{"key":"k","value":"json"},{"value":"AAH/","encoding":"base64"}]}""");
        (HttpStatusCode second, _) = await http.SendAsync(
            HttpMethod.Post, $"/v1/topics/t/records?acks={acks}", "{\"value\":\"line 1\"}\n{\"value\":null}\n", "application/x-ndjson");
        (HttpStatusCode third, _) = await http.SendAsync(HttpMethod.Post, $"/v1/topics/t/records?acks={acks}", "raw", "application/octet-stream");

        new[] { (int)first, (int)second, (int)third }.ShouldAllBe(s => s == status);
        if (reached is not null)
        {
            answer!["records"]!.AsArray().Select(r => ((long)r!["offset"]!, (string)r["durability"]!)).ShouldBe([(0L, reached), (1L, reached)]);
        }
        List<JsonNode> records = [];
        while (records.Count < 5)
        {
            records.AddRange(await http.ReadAsync($"/v1/topics/t/partitions/0/records?offset={records.Count}&wait=5s"));
        }
        records.Select(r => (long)r["offset"]!).ShouldBe([0L, 1, 2, 3, 4]);
        records.Select(r => (string?)r["value"]).ShouldBe(["json", "AAH/", "line 1", null, "raw"]);
        ((string?)records[1]["valueEncoding"]).ShouldBe("base64");
    }

    [Fact]
    [Long("It restarts a process and waits for its clients. CI tests this feature with fewer starts.")]
    public async Task Records_are_found_by_offset_and_time_before_and_after_a_kill_and_group_offsets_survive_it()
    {
        using TempFolder folder = new();
        await using (ServerProcess server = await TestSite.Quiet.In(folder.Path).StartProcessAsync())
        {
            using HttpCalls http = new(server.Http);
            await http.CreateTopicAsync("t");
            await http.ProduceAsync("t", """{"records":[{"value":"a","timestamp":1000},{"value":"b","timestamp":2000},{"value":"c","timestamp":3000}]}""");
            await CheckAsync(http);
            await http.CreateTopicAsync("u", partitions: 2);
            (HttpStatusCode committed, _) = await http.SendAsync(
                HttpMethod.Put, "/v1/groups/g/offsets", """{"offsets":[{"topic":"u","partition":1,"offset":42,"metadata":"note"}]}""");
            committed.ShouldBe(HttpStatusCode.OK);
            await server.KillAsync();
        }
        await using EmbeddedServer next = await TestSite.Quiet.In(folder.Path).StartEmbeddedAsync();
        using HttpCalls again = new(next.Http);
        await CheckAsync(again);
        (_, JsonNode? offsets) = await again.SendAsync(HttpMethod.Get, "/v1/groups/g/offsets?topic=u");
        JsonNode offset = offsets!["offsets"]!.AsArray().ShouldHaveSingleItem()!;
        ((int)offset["partition"]!, (long)offset["offset"]!, (string?)offset["metadata"]).ShouldBe((1, 42L, "note"));

        static async Task CheckAsync(HttpCalls http)
        {
            const string Records = "/v1/topics/t/partitions/0/records";
            Values(await http.ReadAsync($"{Records}?offset=1")).ShouldBe(["b", "c"]);
            Values(await http.ReadAsync($"{Records}?offset=0&limit=2")).ShouldBe(["a", "b"]);
            Values(await http.ReadAsync($"{Records}?timestamp=1500")).ShouldBe(["b", "c"]);
            Values(await http.ReadAsync($"{Records}?timestamp=3001")).ShouldBeEmpty();
            (HttpStatusCode status, JsonNode? problem) = await http.SendAsync(HttpMethod.Get, $"{Records}?offset=9");
            ((int)status, (string)problem!["code"]!).ShouldBe((416, "OffsetOutOfRange"));
        }
    }

    [Fact]
    public async Task Wait_ends_with_the_next_record()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        using HttpCalls http = new(server.Http);
        await http.CreateTopicAsync("t");
        Task<List<JsonNode>> waiting = http.ReadAsync("/v1/topics/t/partitions/0/records?wait=25s");
        await http.UntilMetricAsync("streamhouse_waiting_fetches", count => count > 0);
        waiting.IsCompleted.ShouldBeFalse();

        await http.ProduceAsync("t", """{"records":[{"value":"new"}]}""");

        Values(await waiting.WaitAsync(TimeSpan.FromSeconds(10), Ct)).ShouldBe(["new"]);
    }

    [Fact]
    [Long("It restarts a process and waits for its clients. CI tests this feature with fewer starts.")]
    public async Task Reader_of_events_resumes_where_it_was_when_the_server_was_killed()
    {
        using TempFolder folder = new();
        string? lastId = null;
        List<string> seen = [];
        for (int round = 0; round < 3; round++)
        {
            // The disposal of a process kills it. The last round needs no kill.
            TestSite site = TestSite.Quiet.In(folder.Path);
            await using IRunningServer server = round < 2 ? await site.StartProcessAsync() : await site.StartEmbeddedAsync();
            using HttpCalls http = new(server.Http);
            if (round == 0)
            {
                await http.CreateTopicAsync("t", partitions: 2);
            }
            for (int i = 0; i < 4; i++)
            {
                await http.ProduceAsync("t", $$"""{"records":[{"value":"{{round}}.{{i}}","partition":{{i % 2}}}]}""");
            }
            // Each round leaves its fourth record to a later round.
            await foreach ((string id, string data) in http.FollowAsync("/v1/topics/t/events?from=earliest", lastId, round == 2 ? 6 : 3))
            {
                lastId = id;
                seen.Add((string)JsonNode.Parse(data)!["value"]!);
            }
        }
        seen.Order().ShouldBe(from round in Enumerable.Range(0, 3) from i in Enumerable.Range(0, 4) select $"{round}.{i}");
    }

    [Fact]
    public async Task Listed_segments_are_objects_that_exist_and_hold_all_records()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        using HttpCalls http = new(server.Http);
        await http.CreateTopicAsync("t", durability: "object");
        for (int i = 0; i < 3; i++)
        {
            await http.ProduceAsync("t", """{"records":[{"value":"a"},{"value":"b"}]}""");
        }

        (_, JsonNode? page) = await http.SendAsync(HttpMethod.Get, "/v1/topics/t/partitions/0/segments?limit=1");
        (_, JsonNode? all) = await http.SendAsync(HttpMethod.Get, "/v1/topics/t/partitions/0/segments");

        page!["segments"]!.AsArray().Count.ShouldBe(1);
        long end = 0;
        foreach (JsonNode? segment in all!["segments"]!.AsArray())
        {
            ((long)segment!["baseOffset"]!).ShouldBe(end);
            end = (long)segment["endOffset"]!;
            string file = Path.Combine(server.DataFolder, "objects", (string)segment["key"]!);
            new FileInfo(file).Length.ShouldBeGreaterThanOrEqualTo((long)segment["position"]! + (long)segment["bytes"]!);
        }
        end.ShouldBe(6);
    }

    [Fact]
    public async Task Without_the_object_store_the_server_is_ready_while_a_local_topic_works()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        using HttpCalls http = new(server.Http);
        string objects = Path.Combine(server.DataFolder, "objects");
        await http.CreateTopicAsync("object", durability: "object");
        (await http.ReadinessAsync(HttpStatusCode.OK)).ShouldBe(HttpStatusCode.OK);

        Directory.Move(objects, objects + ".away");
        await File.WriteAllTextAsync(objects, "in the way", Ct);

        (await http.ReadinessAsync(HttpStatusCode.ServiceUnavailable)).ShouldBe(HttpStatusCode.ServiceUnavailable);
        await http.CreateTopicAsync("local");
        (await http.ReadinessAsync(HttpStatusCode.OK)).ShouldBe(HttpStatusCode.OK);
        (_, JsonNode? health) = await http.SendAsync(HttpMethod.Get, "/health/ready");
        ((string?)health!["status"]).ShouldBe("degraded");
        await http.ProduceAsync("local", """{"records":[{"value":"a"}]}""");

        File.Delete(objects);
        Directory.Move(objects + ".away", objects);
        await Eventually.TrueAsync(async () => (string?)(await http.SendAsync(HttpMethod.Get, "/health/ready")).Answer!["status"] == "ready");
        await Eventually.TrueAsync(() => server.Log.Contains("The object store works again", StringComparison.Ordinal));
        server.Log.Split("The object store fails").Length.ShouldBe(2, server.Log);
        server.Log.Split("The object store works again").Length.ShouldBe(2, server.Log);
    }

    [Fact]
    public async Task Process_serves_the_OpenAPI_document_and_metrics_of_real_traffic_that_please_promtool()
    {
        using TempFolder folder = new();
        string first;
        await using (ServerProcess server = await TestSite.Quiet.In(folder.Path).StartProcessAsync())
        {
            using HttpCalls http = new(server.Http);
            await http.CreateTopicAsync("local");
            await http.CreateTopicAsync("object", durability: "object");
            await http.ProduceAsync("local", """{"records":[{"value":"a"},{"value":"b"},{"value":"c"}]}""");
            await http.ProduceAsync("object", """{"records":[{"value":"a"},{"value":"b"}]}""");
            (await http.ReadAsync("/v1/topics/local/partitions/0/records?offset=1")).Count.ShouldBe(2);
            first = await http.TextAsync("/metrics");
            await ShouldServeOpenApiAsync(http);
            (await server.StopAsync()).ShouldBe(0, server.Log);
        }
        await using EmbeddedServer next = await TestSite.Quiet.In(folder.Path).StartEmbeddedAsync();
        using HttpCalls again = new(next.Http);
        // These records are only in objects now.
        (await again.ReadAsync("/v1/topics/object/partitions/0/records")).Count.ShouldBe(2);
        (await again.ReadAsync("/v1/topics/object/partitions/0/records")).Count.ShouldBe(2);
        string second = await again.TextAsync("/metrics");

        // The page also has gauges with labels, and those of the runtime.
        first.Split('\n').Count(l => l.EndsWith(" gauge", StringComparison.Ordinal) && !l.Contains("_dotnet_", StringComparison.Ordinal))
            .ShouldBeGreaterThanOrEqualTo(Enum.GetValues<BrokerGauge>().Length + 3);
        Value(first, "streamhouse_append_records_total").ShouldBe(5);
        Value(first, "streamhouse_append_bytes_total").ShouldBeGreaterThan(0);
        Value(first, "streamhouse_produce_requests_total", "http", "none").ShouldBe(2);
        Value(first, "streamhouse_fetch_requests_total", "http", "none").ShouldBe(1);
        Value(first, "streamhouse_read_records_total", "tail").ShouldBe(2);
        Value(first, "streamhouse_append_duration_seconds_count", "local").ShouldBe(1);
        Value(first, "streamhouse_append_duration_seconds_count", "object").ShouldBe(1);
        Value(first, "streamhouse_nodelog_sync_duration_seconds_count").ShouldBeGreaterThanOrEqualTo(1);
        Value(first, "streamhouse_nodelog_frame_batches_sum").ShouldBeGreaterThanOrEqualTo(1);
        Value(first, "streamhouse_nodelog_size_bytes").ShouldBeGreaterThan(0);
        Value(first, "streamhouse_tail_size_bytes").ShouldBeGreaterThan(0);
        Value(first, "streamhouse_upload_duration_seconds_count", "succeeded").ShouldBe(1);
        Value(first, "streamhouse_upload_bytes_total").ShouldBeGreaterThan(0);
        Value(first, "streamhouse_commit_slices_total").ShouldBe(1);
        Value(first, "streamhouse_object_store_duration_seconds_count", "put", "succeeded").ShouldBeGreaterThanOrEqualTo(1);
        Value(first, "streamhouse_leases_taken_total").ShouldBe(2);
        Value(first, "streamhouse_topics").ShouldBe(2);
        Value(first, "streamhouse_partitions").ShouldBe(2);
        Value(second, "streamhouse_leases_taken_total").ShouldBe(2);
        Value(second, "streamhouse_read_records_total", "segment").ShouldBe(4);
        Value(second, "streamhouse_segment_cache_misses_total").ShouldBeGreaterThanOrEqualTo(1);
        Value(second, "streamhouse_segment_cache_hits_total").ShouldBeGreaterThanOrEqualTo(1);
        Value(second, "streamhouse_segment_cache_size_bytes").ShouldBeGreaterThan(0);
        RequiredTools.Require("promtool");
        (await PromTool.CheckAsync(first)).ShouldBeEmpty();
        (await PromTool.CheckAsync(second)).ShouldBeEmpty();
    }

    private static async Task ShouldServeOpenApiAsync(HttpCalls http)
    {
        (HttpStatusCode status, JsonNode? document) = await http.SendAsync(HttpMethod.Get, "/openapi/v1.json");
        status.ShouldBe(HttpStatusCode.OK);
        foreach (string path in new[] { "/v1/topics", "/v1/topics/{topic}/records", "/v1/topics/{topic}/events", "/health/ready", "/metrics" })
        {
            document!["paths"]!.AsObject().ContainsKey(path).ShouldBeTrue(path);
        }
    }

    private static IEnumerable<string> Values(List<JsonNode> records) => records.Select(r => (string)r["value"]!);

    /// <summary>The value of the only series with this name and these label values.</summary>
    private static double Value(string page, string name, params string[] labels)
    {
        string line = page.Split('\n')
            .Where(l => l.StartsWith(name + "{", StringComparison.Ordinal) || l.StartsWith(name + " ", StringComparison.Ordinal))
            .Where(l => labels.All(label => l.Contains($"\"{label}\"", StringComparison.Ordinal)))
            .ShouldHaveSingleItem($"{name} {string.Join(',', labels)}");
        return double.Parse(line[(line.LastIndexOf(' ') + 1)..], System.Globalization.CultureInfo.InvariantCulture);
    }
}
