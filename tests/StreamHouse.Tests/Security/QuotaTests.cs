using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using StreamHouse.Client;
using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;

namespace StreamHouse.Tests.Security;

/// <summary>Quotas on all front ends. The tests check only that waits are long enough, because a busy machine makes them longer.</summary>
public sealed class QuotaTests : IAsyncLifetime
{
    private static readonly QuotaEntity Alice = new(User: "alice");
    private static readonly string Value = new('x', 10_000);

    private SecuredRig _rig = null!;
    private TopicDescription _topic = null!;

    public async ValueTask InitializeAsync()
    {
        _rig = await SecuredRig.StartAsync(limits: new LimitOptions { FailuresPerSecondMax = 10 });
        _topic = await _rig.Engine.CreateTopicAsync("t");
        await _rig.SetAclsAsync(SecuredRig.Allow("*", AclOperation.All, ResourceType.Topic, "*"));
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Kafka_producer_is_told_its_pause_and_cannot_escape_it_until_the_quota_changes()
    {
        _rig.Clock.Stop();
        await _rig.SetQuotaAsync(Alice, QuotaKind.ProducedBytes, 100);
        RawClient alice = await _rig.ConnectAsync("alice");

        ProduceResponse first = await ProduceAsync(alice);
        Task<ProduceResponse> ignoring = ProduceAsync(alice), reconnected = ProduceAsync(await _rig.ConnectAsync("alice"));
        ProduceResponse ofBob = await ProduceAsync(await _rig.ConnectAsync("bob"));

        first.ThrottleTimeMs.ShouldBeInRange(80_000, 102_000);
        ofBob.ThrottleTimeMs.ShouldBe(0);
        _rig.Engine.Status(_topic).LogEndOffset.ShouldBe(2);
        await _rig.SetQuotaAsync(Alice, QuotaKind.ProducedBytes, null);
        (await Task.WhenAll(ignoring, reconnected)).ShouldAllBe(response => response.ThrottleTimeMs == 0);
    }

    [Fact]
    public async Task Kafka_consumer_gets_small_responses_that_name_its_pause()
    {
        _rig.Clock.Stop();
        await FillAsync(3);
        await _rig.SetQuotaAsync(new QuotaEntity(ClientId: "raw"), QuotaKind.FetchedBytes, 100);

        FetchResponse response = await (await _rig.ConnectAsync("bob")).FetchAsync(RawClient.FetchOf("t", 0));

        response.Responses[0].Partitions[0].Records!.Length.ShouldBeInRange(10_000, 10_100);
        response.ThrottleTimeMs.ShouldBeInRange(80_000, 101_000);
    }

    [Fact]
    public async Task Share_consumer_gets_small_responses_that_name_its_pause()
    {
        _rig.Clock.Stop();
        await FillAsync(3);
        TopicId topic = _rig.Engine.Broker.Topics.Find("t")!.Id;
        await _rig.Engine.Broker.Queues.ResetAsync("g", topic, new Dictionary<int, long> { [0] = 0 }, Ct);
        await _rig.SetQuotaAsync(new QuotaEntity(ClientId: "raw"), QuotaKind.FetchedBytes, 100);

        ShareFetchResponse response = await (await _rig.ConnectAsync("admin")).FetchAsync(RawClient.ShareFetchOf(topic.Value));

        response.Responses[0].Partitions[0].Records.Length.ShouldBeInRange(10_000, 10_100);
        response.ThrottleTimeMs.ShouldBeInRange(80_000, 101_000);
    }

    [Fact]
    public async Task Response_counts_while_its_client_logs_in_again()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync(new SecurityOptions { SessionLifetime = TimeSpan.FromHours(1) });
        rig.Clock.Stop();
        TopicDescription topic = await rig.Engine.CreateTopicAsync("t");
        await rig.SetQuotaAsync(new QuotaEntity(User: "admin"), QuotaKind.FetchedBytes, 100);
        RawClient client = await rig.ConnectAsync("admin");

        await client.BeginAsync(
            [.. RawClient.Frame(RawClient.FetchOf("t", 0, waitMs: RawClient.EndlessMs), 12, 1),
                .. RawClient.Frame(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1, 2)]);
        await rig.Engine.AppendAsync(topic, Value);

        (await client.ReceiveAsync<FetchResponse>(12)).Response.ThrottleTimeMs.ShouldBeGreaterThan(80_000);
    }

    [Fact]
    public async Task Time_of_requests_counts_on_Kafka_and_on_HTTP_and_pauses_for_a_second_at_most()
    {
        _rig.Clock.Stop();
        RawClient client = await _rig.ConnectAsync("alice");
        await _rig.SetQuotaAsync(new QuotaEntity(User: ""), QuotaKind.RequestTime, 0.000001);
        HttpClient http = _rig.HttpOf("bob");

        (await http.GetAsync(new Uri("/v1/topics", UriKind.Relative), Ct)).StatusCode.ShouldBe(HttpStatusCode.OK);
        _rig.CallerOf("bob").DebtOf(QuotaKind.RequestTime).ShouldBe(TimeSpan.FromSeconds(1));
        (await client.CallAsync<MetadataRequest, MetadataResponse>(new(), 9)).ThrottleTimeMs.ShouldBeInRange(1, 1000);
    }

    [Fact]
    public async Task Administrator_can_undo_a_quota_of_request_time()
    {
        await _rig.SetQuotaAsync(new QuotaEntity(User: ""), QuotaKind.RequestTime, 0.000001);
        _rig.CallerOf("admin").ChargeTime(TimeSpan.FromSeconds(1));
        AlterClientQuotasRequest.Entry removal =
            new() { Entity = [new() { EntityType = "user", EntityName = null }], Ops = [new() { Key = "request_percentage", Remove = true }] };

        Task<HttpResponseMessage> byHttp = _rig.HttpOf("admin").GetAsync(new Uri("/v1/topics", UriKind.Relative), Ct);
        AlterClientQuotasResponse undone = await (await _rig.ConnectAsync("admin")).CallAsync<AlterClientQuotasRequest, AlterClientQuotasResponse>(
            new() { Entries = [removal] }, 1);

        ((await byHttp).StatusCode, undone.Entries[0].ErrorCode).ShouldBe((HttpStatusCode.OK, KafkaErrorCode.None));
        _rig.CallerOf("admin").HasQuota(QuotaKind.RequestTime).ShouldBeFalse();
    }

    [Fact]
    public async Task One_change_may_overdraw_the_mutations_and_the_next_is_refused_on_every_front_end()
    {
        _rig.Clock.Stop();
        await _rig.SetQuotaAsync(Alice, QuotaKind.Mutations, 0.1);

        CreateTopicsResponse first = await CreateAsync("a", 7), refused = await CreateAsync("b", 7), ofOldClient = await CreateAsync("c", 4);
        using HttpResponseMessage byHttp = await _rig.HttpOf("alice").DeleteAsync(new Uri("/v1/topics/t", UriKind.Relative), Ct);

        (first.Topics[0].ErrorCode, refused.Topics[0].ErrorCode).ShouldBe((KafkaErrorCode.None, KafkaErrorCode.ThrottlingQuotaExceeded));
        (ofOldClient.Topics[0].ErrorCode, byHttp.StatusCode).ShouldBe((KafkaErrorCode.None, HttpStatusCode.TooManyRequests));
        new[] { first, refused, ofOldClient }.ShouldAllBe(response => response.ThrottleTimeMs > 30_000);
        (await CreateAsync("d", 4)).Topics[0].ErrorCode.ShouldBe(KafkaErrorCode.ThrottlingQuotaExceeded, "it has ignored its pause");
        MetadataResponse byFirstUse = await (await _rig.ConnectAsync("alice")).CallAsync<MetadataRequest, MetadataResponse>(
            new() { Topics = [new() { Name = "e" }], AllowAutoTopicCreation = true }, 9);
        byFirstUse.Topics[0].ErrorCode.ShouldBe(KafkaErrorCode.LeaderNotAvailable);

        async Task<CreateTopicsResponse> CreateAsync(string name, short version) => await (await _rig.ConnectAsync("alice"))
            .CallAsync<CreateTopicsRequest, CreateTopicsResponse>(
                new() { Topics = [new() { Name = name, NumPartitions = 10, ReplicationFactor = 1 }] }, version);
    }

    [Fact]
    public async Task Producers_on_gRPC_and_HTTP_share_the_quota_of_their_user()
    {
        await _rig.SetQuotaAsync(Alice, QuotaKind.ProducedBytes, 100_000);
        await using Producer producer = _rig.ClientOf("alice").CreateProducer();
        HttpClient http = _rig.HttpOf("alice");
        long began = Stopwatch.GetTimestamp();

        for (int i = 0; i < 13; i++)
        {
            await producer.SendAsync("t", default, Encoding.UTF8.GetBytes(Value), ct: Ct);
            using StringContent body = new($$"""{"records":[{"value":"{{Value}}"}]}""", Encoding.UTF8, "application/json");
            (await http.PostAsync(new Uri("/v1/topics/t/records", UriKind.Relative), body, Ct)).EnsureSuccessStatusCode();
        }

        Stopwatch.GetElapsedTime(began).TotalSeconds.ShouldBeGreaterThan(1.4);
    }

    [Full]
    [Theory]
    [InlineData("grpc")]
    [InlineData("events")]
    [InlineData("records")]
    public async Task Consumer_on_gRPC_or_HTTP_keeps_to_the_quota_of_its_client_id(string way)
    {
        await FillAsync(32);
        await _rig.SetQuotaAsync(new QuotaEntity(ClientId: "my app"), QuotaKind.FetchedBytes, 100_000);
        HttpClient http = _rig.HttpOf("alice");
        http.DefaultRequestHeaders.Add("streamhouse-client-id", "my%20app");
        long began = Stopwatch.GetTimestamp();

        if (way == "grpc")
        {
            await using Consumer consumer = _rig.ClientOf(new LoginOptions { User = "bob", Password = "bob-secret" }, "my app")
                .CreateConsumer();
            consumer.Assign("t", ConsumerStart.Earliest);
            await consumer.FirstAsync(record => record.Offset == 31, Ct);
        }
        else if (way == "events")
        {
            await using Stream events = await http.GetStreamAsync(new Uri("/v1/topics/t/events?from=earliest", UriKind.Relative), Ct);
            await events.ReadExactlyAsync(new byte[320_000], Ct);
        }
        for (long offset = 0; way == "records" && offset < 32;)
        {
            offset = JsonElement.Parse(await http.GetStringAsync(new Uri($"/v1/topics/t/partitions/0/records?offset={offset}", UriKind.Relative), Ct))
                .GetProperty("nextOffset").GetInt64();
        }

        Stopwatch.GetElapsedTime(began).TotalSeconds.ShouldBeGreaterThan(1.1);
    }

    [Full]
    [Theory]
    [InlineData("produce")]
    [InlineData("fetch")]
    [InlineData("heartbeat")]
    [InlineData("grpc")]
    [InlineData("http")]
    public async Task Failing_request_in_a_loop_is_slowed_down(string way)
    {
        RawClient kafka = await _rig.ConnectAsync("alice");
        HttpClient http = _rig.HttpOf("alice");
        StreamHouseClient grpc = _rig.ClientOf("alice");
        long began = Stopwatch.GetTimestamp();

        for (int i = 0; i < 112; i++)
        {
            await (way switch
            {
                "produce" => kafka.ProduceAsync("missing", EngineRig.Batch(["x"])),
                "fetch" => kafka.FetchAsync(RawClient.FetchOf("t", offset: 5)),
                "heartbeat" => kafka.CallAsync<HeartbeatRequest, HeartbeatResponse>(new() { GroupId = "g" }, 4),
                "grpc" => Should.ThrowAsync<StreamHouseException>(grpc.Admin.GetStatusAsync(Ct)),
                _ => (Task)http.GetAsync(new Uri("/v1/topics/missing", UriKind.Relative), Ct),
            });
        }

        Stopwatch.GetElapsedTime(began).TotalSeconds.ShouldBeGreaterThan(1);
    }

    private static Task<ProduceResponse> ProduceAsync(RawClient client) =>
        client.CallAsync<ProduceRequest, ProduceResponse>(RawClient.ProduceOf("t", EngineRig.Batch([Value])), 9);

    private async Task FillAsync(int batches)
    {
        for (int i = 0; i < batches; i++)
        {
            await _rig.Engine.AppendAsync(_topic, Value);
        }
    }
}
