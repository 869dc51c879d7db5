using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Http;
using StreamHouse.FrontEnds.Http.Consume;
using StreamHouse.Services.Reading;

namespace StreamHouse.Tests.Http;

public sealed class ConsumeEndpointTests : HttpApiTest
{
    internal override HttpApiOptions Options => new() { FetchWaitMax = TimeSpan.FromSeconds(300) };

    [Fact]
    public async Task Reading_resumes_at_the_next_offset()
    {
        await ProduceAsync(7);
        Answer first = await Server.GetAsync("/v1/topics/t/partitions/0/records?limit=3");
        Values(first).ShouldBe(["0", "1", "2"]);
        ((long)first.Json["nextOffset"]!).ShouldBe(3);
        ((long)first.Json["highWatermark"]!).ShouldBe(7);
        Answer rest = await Server.GetAsync("/v1/topics/t/partitions/0/records?offset=3");
        Values(rest).ShouldBe(["3", "4", "5", "6"]);
        ((long)rest.Json["nextOffset"]!).ShouldBe(7);
        Answer end = await Server.GetAsync("/v1/topics/t/partitions/0/records?offset=7");
        Values(end).ShouldBeEmpty();
        ((long)end.Json["nextOffset"]!).ShouldBe(7);
    }

    [Fact]
    public async Task The_position_in_a_deleted_topic_is_neither_read_nor_committed_in_the_next()
    {
        await ProduceAsync(2);
        string id = (string)(await Server.GetAsync("/v1/topics/t/partitions/0/records")).Json["topicId"]!;
        string next = $"/v1/topics/t/partitions/0/records?offset=2&topicId={id}";
        Values(await Server.GetAsync(next)).ShouldBeEmpty();
        await Server.SendAsync(HttpMethod.Delete, "/v1/topics/t");
        await ProduceAsync(3);

        Answer read = await Server.GetAsync(next);
        Answer commit = await Server.SendAsync(
            HttpMethod.Put, "/v1/groups/g/offsets", $$"""{"offsets":[{"topic":"t","topicId":"{{id}}","partition":0,"offset":2}]}""");

        (read.Status, commit.Status).ShouldBe((HttpStatusCode.NotFound, HttpStatusCode.NotFound));
    }

    [Fact]
    public async Task A_reader_that_passes_only_its_offset_skips_nothing_of_the_next_topic()
    {
        const string Path = "/v1/topics/t/partitions/0/records";
        await ProduceAsync(2);
        Values(await Server.GetAsync($"{Path}?offset=0")).ShouldBe(["0", "1"]);
        await Server.SendAsync(HttpMethod.Delete, "/v1/topics/t");
        await ProduceAsync(4);

        Answer refused = await Server.GetAsync($"{Path}?offset=2");
        Answer repeated = await Server.GetAsync($"{Path}?offset=2");
        Answer seek = await Server.GetAsync($"{Path}?offset=3");

        (refused.Status, repeated.Status).ShouldBe((HttpStatusCode.RequestedRangeNotSatisfiable, HttpStatusCode.RequestedRangeNotSatisfiable));
        seek.Status.ShouldBe(HttpStatusCode.RequestedRangeNotSatisfiable);
        string consent = $"topicId={(await Server.GetAsync($"{Path}?offset=0")).Json["topicId"]}";
        Values(await Server.GetAsync($"{Path}?offset=3&{consent}")).ShouldBe(["3"]);
        ((string)refused.Json["detail"]!).ShouldContain(consent);
        Values(await Server.GetAsync($"{Path}?offset=2&{consent}")).ShouldBe(["2", "3"]);
    }

    [Fact]
    public async Task Another_read_that_ends_at_the_offset_of_a_deleted_topic_does_not_clear_it()
    {
        const string Path = "/v1/topics/t/partitions/0/records";
        await ProduceAsync(2);
        await Server.GetAsync(Path);
        await Server.SendAsync(HttpMethod.Delete, "/v1/topics/t");
        await ProduceAsync(2);

        Values(await Server.GetAsync(Path)).ShouldBe(["0", "1"]);

        (await Server.GetAsync($"{Path}?offset=2")).Status.ShouldBe(HttpStatusCode.RequestedRangeNotSatisfiable);
    }

    [Fact]
    public async Task A_reader_that_begins_again_passes_over_the_offset_at_which_another_is_still_refused()
    {
        const string Path = "/v1/topics/t/partitions/0/records";
        await ProduceAsync(2);
        await Server.GetAsync(Path);
        await Server.SendAsync(HttpMethod.Delete, "/v1/topics/t");
        await ProduceAsync(4);

        Values(await Server.GetAsync($"{Path}?limit=2")).ShouldBe(["0"]);
        Values(await Server.GetAsync($"{Path}?limit=2&offset=1")).ShouldBe(["1", "2"]);

        (await Server.GetAsync($"{Path}?offset=2")).Status.ShouldBe(HttpStatusCode.RequestedRangeNotSatisfiable);
    }

    [Fact]
    public async Task A_reader_that_was_refused_and_begins_again_gets_past_its_former_offset()
    {
        const string Path = "/v1/topics/t/partitions/0/records?limit=1";
        await ProduceAsync(2);
        await Server.GetAsync(Path);
        await Server.GetAsync($"{Path}&offset=1");
        await Server.SendAsync(HttpMethod.Delete, "/v1/topics/t");
        await ProduceAsync(3);
        (await Server.GetAsync($"{Path}&offset=2")).Status.ShouldBe(HttpStatusCode.RequestedRangeNotSatisfiable);

        for (int offset = 0; offset < 3; offset++)
        {
            Values(await Server.GetAsync($"{Path}&offset={offset}")).ShouldBe([$"{offset}"]);
        }
    }

    [Fact]
    public void An_offset_that_two_histories_have_handed_out_is_checked_against_the_older_one()
    {
        BareOffsets offsets = new();
        BareOffsets.Reader reader = new("user", IPAddress.Loopback, "t", 0);

        offsets.Move(reader, offset: null, next: 1, default, new ReadHistory(1, null));
        offsets.Move(reader, offset: null, next: 1, default, new ReadHistory(2, null));

        offsets.Find(reader, 1)!.History.Epoch.ShouldBe(1);
    }

    [Fact]
    public void A_busy_reader_displaces_no_slow_one_and_readers_that_never_return_are_forgotten()
    {
        BareOffsets offsets = new();
        BareOffsets.Reader reader = new("user", IPAddress.Loopback, "t", 0);
        offsets.Move(reader, offset: null, next: 1, default, ReadHistory.None);
        offsets.Move(reader, offset: null, next: 1, default, ReadHistory.None);

        for (long offset = 1; offset < 3 * BareOffsets.HalfMax; offset++)
        {
            offsets.Move(reader, offset, offset + 1, default, ReadHistory.None);
        }
        offsets.Find(reader, 1).ShouldNotBeNull();

        for (int partition = 1; partition <= 2 * BareOffsets.HalfMax; partition++)
        {
            offsets.Move(reader with { Partition = partition }, offset: null, next: 1, default, ReadHistory.None);
        }
        offsets.Find(reader, 1).ShouldBeNull();
    }

    [Fact]
    public async Task Batches_cut_into_pieces_are_read_whole()
    {
        Faults.PieceBytesMax = 13;
        await ProduceAsync(5);
        Values(await Server.GetAsync("/v1/topics/t/partitions/0/records?offset=2")).ShouldBe(["2", "3", "4"]);
    }

    [Theory]
    [InlineData("timestamp=3000", new[] { "3", "4" })]
    [InlineData("timestamp=1970-01-01T00:00:03.5Z", new[] { "4" })]
    [InlineData("timestamp=9000", new string[0])]
    [InlineData("from=earliest&limit=1", new[] { "0" })]
    [InlineData("from=latest", new string[0])]
    public async Task Reading_starts_at_a_time_or_an_end_of_the_log(string query, string[] expected)
    {
        await ProduceAsync(5);
        Values(await Server.GetAsync($"/v1/topics/t/partitions/0/records?{query}")).ShouldBe(expected);
    }

    [Fact]
    public async Task A_wait_ends_with_the_first_new_record()
    {
        await Server.CreateTopicAsync("t");
        Task<Answer> waiting = Server.GetAsync("/v1/topics/t/partitions/0/records?wait=300s");
        await Eventually.TrueAsync(() => Faults.WaitingFetches == 1);
        await Server.PostAsync("/v1/topics/t/records", """{"records":[{"value":"new"}]}""");
        Values(await waiting).ShouldBe(["new"]);
    }

    [Fact]
    public async Task A_wait_ends_on_time_without_records()
    {
        await Server.CreateTopicAsync("t");
        Answer answer = await Server.GetAsync("/v1/topics/t/partitions/0/records?wait=50");
        answer.Status.ShouldBe(HttpStatusCode.OK);
        Values(answer).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_wait_ends_when_the_client_disconnects()
    {
        await Server.CreateTopicAsync("t");
        using var leaving = new CancellationTokenSource();
        Task<HttpResponseMessage> waiting = Server.Client.GetAsync("/v1/topics/t/partitions/0/records?wait=300s", leaving.Token);
        await Eventually.TrueAsync(() => Faults.WaitingFetches == 1);
        await leaving.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(waiting);
        await Eventually.TrueAsync(() => Faults.WaitingFetches == 0);
    }

    [Fact]
    public async Task A_wait_ends_with_a_retriable_error_when_the_server_stops()
    {
        await Server.CreateTopicAsync("t");
        Task<Answer> waiting = Server.GetAsync("/v1/topics/t/partitions/0/records?wait=300s");
        await Eventually.TrueAsync(() => Faults.WaitingFetches == 1);
        await Server.StopAsync(Eventually.Limit);
        (await waiting).ShouldBeProblem(HttpStatusCode.ServiceUnavailable, BrokerErrorCode.ShuttingDown, "shutting down");
        Server.Logs.All.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_single_record_can_be_read_as_raw_bytes()
    {
        await Server.CreateTopicAsync("t");
        await Server.PostAsync("/v1/topics/t/records", """{"records":[{"key":"k","value":"AAEC/w==","encoding":"base64","keyEncoding":"string"},{"value":null}]}""");
        using HttpResponseMessage first = await RawAsync("offset=0");
        (await first.Content.ReadAsByteArrayAsync()).ShouldBe([0, 1, 2, 255]);
        first.Content.Headers.ContentType!.MediaType.ShouldBe("application/octet-stream");
        first.Headers.GetValues("Streamhouse-Offset").ShouldBe(["0"]);
        first.Headers.GetValues("Streamhouse-Next-Offset").ShouldBe(["1"]);
        first.Headers.GetValues("Streamhouse-Key-Base64").ShouldBe(["aw=="]);
        using HttpResponseMessage none = await RawAsync("offset=1");
        none.Headers.GetValues("Streamhouse-Value-Null").ShouldBe(["true"]);
        using HttpResponseMessage end = await RawAsync("offset=2");
        end.StatusCode.ShouldBe(HttpStatusCode.NoContent);
    }

    [Fact]
    public async Task Bytes_that_do_not_fit_the_encoding_are_marked_as_base64()
    {
        await Server.CreateTopicAsync("t");
        await Server.PostAsync("/v1/topics/t/records", """{"records":[{"key":"/w==","value":"AP8=","encoding":"base64"},{"value":"not json"}]}""");
        JsonNode binary = (await Server.GetAsync("/v1/topics/t/partitions/0/records?limit=1")).Json["records"]![0]!;
        binary.ToJsonString().ShouldContain("\"key\":\"/w==\",\"keyEncoding\":\"base64\",\"value\":\"AP8=\",\"valueEncoding\":\"base64\"");
        JsonNode text = (await Server.GetAsync("/v1/topics/t/partitions/0/records?offset=1&encoding=json")).Json["records"]![0]!;
        ((string?)text["value"]).ShouldBe("bm90IGpzb24=");
        ((string?)text["valueEncoding"]).ShouldBe("base64");
    }

    [Theory]
    [InlineData("wait=-1", "'wait'")]
    [InlineData("wait=-5s", "'wait'")]
    [InlineData("wait=301s", "300 s")]
    [InlineData("wait=soon", "'wait'")]
    [InlineData("wait=NaN", "'wait'")]
    [InlineData("limit=0", "'limit'")]
    [InlineData("limit=10001", "10000")]
    [InlineData("limit=many", "limit")]
    [InlineData("maxBytes=0", "'maxBytes'")]
    [InlineData("offset=-1", "'offset'")]
    [InlineData("offset=1&from=latest", "only one")]
    [InlineData("from=middle", "'from'")]
    [InlineData("timestamp=yesterday", "'timestamp'")]
    [InlineData("timestamp=-1", "'timestamp'")]
    [InlineData("encoding=hex", "'encoding'")]
    [InlineData("keyEncoding=json", "'keyEncoding'")]
    [InlineData("offsett=1", "'offsett'")]
    public async Task A_bad_parameter_is_named(string query, string words)
    {
        await Server.CreateTopicAsync("t");
        (await Server.GetAsync($"/v1/topics/t/partitions/0/records?{query}"))
            .ShouldBeProblem(HttpStatusCode.BadRequest, BrokerErrorCode.InvalidRequest, words);
    }

    [Fact]
    public async Task Errors_name_the_missing_topic_or_partition()
    {
        await Server.CreateTopicAsync("t", 2);
        (await Server.GetAsync("/v1/topics/nope/partitions/0/records")).ShouldBeProblem(HttpStatusCode.NotFound, BrokerErrorCode.UnknownTopic, "'nope'");
        (await Server.GetAsync("/v1/topics/t/partitions/2/records")).ShouldBeProblem(HttpStatusCode.NotFound, BrokerErrorCode.UnknownPartition, "0 to 1");
        (await Server.GetAsync("/v1/topics/t/partitions/x/records")).ShouldBeProblem(HttpStatusCode.BadRequest, BrokerErrorCode.InvalidRequest, "partition");
        (await Server.GetAsync("/v1/topics/t/partitions/0/records?offset=5"))
            .ShouldBeProblem(HttpStatusCode.RequestedRangeNotSatisfiable, BrokerErrorCode.OffsetOutOfRange, "5");
    }

    private async Task ProduceAsync(int records)
    {
        await Server.CreateTopicAsync("t");
        string body = string.Join(',', Enumerable.Range(0, records).Select(i => $$"""{"value":"{{i}}","timestamp":{{i * 1000}}}"""));
        (await Server.PostAsync("/v1/topics/t/records", $$"""{"records":[{{body}}]}""")).Status.ShouldBe(HttpStatusCode.OK);
    }

    private async Task<HttpResponseMessage> RawAsync(string query)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v1/topics/t/partitions/0/records?{query}");
        request.Headers.Accept.ParseAdd("application/octet-stream");
        return await Server.Client.SendAsync(request);
    }

    private static string[] Values(Answer answer) => [.. answer.Json["records"]!.AsArray().Select(r => (string)r!["value"]!)];
}
