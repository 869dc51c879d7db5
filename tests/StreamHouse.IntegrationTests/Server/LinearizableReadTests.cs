using System.Net;
using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;
using FetchRequest = StreamHouse.Rpc.V1.FetchRequest;
using Level = StreamHouse.Rpc.V1.ReadConsistency;
using ReadConsistency = StreamHouse.Client.ReadConsistency;
using Topics = StreamHouse.Contracts.Topics;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>
/// Linearizable reads from a real server, through every interface that offers them. It leads one partition; another process has taken the lease of
/// the other in the metadata, unnoticed.
/// </summary>
public sealed class LinearizableReadTests : IAsyncLifetime
{
    private EmbeddedServer _server = null!;
    private GrpcChannel _channel = null!;
    private string _led = null!;
    private string _lost = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestSite.Busy.StartEmbeddedAsync();
        _channel = GrpcChannel.ForAddress(_server.Grpc);
        _led = await _channel.CreateTopicAsync(durability: TopicDurability.Object);
        _lost = await _channel.CreateTopicAsync(durability: TopicDurability.Object);
        await _channel.ProduceAsync(_led, 0, "a", "b");
        await _channel.ProduceAsync(_lost, 0, "a", "b");
        await TakeLeaseAsync(_lost);
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Over_grpc()
    {
        FetchResponse fetched = await _channel.UnaryAsync(ConsumerService.Fetch, Fetch(_led));
        (fetched.HighWatermark, fetched.Consistency).ShouldBe((2L, Level.Linearizable));
        GrpcCalls.RecordsOf(fetched.Batches.Span).ShouldBe([(0L, "a"), (1L, "b")]);
        ListOffsetsResponse led = await _channel.UnaryAsync(AdminService.ListOffsets, Latest(_led));
        (led.Consistency, led.Offsets[0].Offset).ShouldBe((Level.Linearizable, 2L));

        (await RefusalAsync(ConsumerService.Fetch, Fetch(_lost))).Detail()!.Code.ShouldBe(ErrorCode.NotLeader);
        ListOffsetsResponse lost = await _channel.UnaryAsync(AdminService.ListOffsets, Latest(_lost));
        (lost.Offsets[0].Offset, lost.Offsets[0].Error.Code).ShouldBe((-1L, ErrorCode.NotLeader));

        // The default consistency answers from memory, and the response says so.
        FetchResponse strong = await _channel.UnaryAsync(ConsumerService.Fetch, new FetchRequest { Topic = _lost });
        (strong.HighWatermark, strong.Consistency).ShouldBe((2L, Level.Strong));
    }

    [Fact]
    public async Task A_level_the_server_does_not_know_is_refused_and_not_weakened()
    {
        FetchRequest fetch = Fetch(_led);
        ListOffsetsRequest latest = Latest(_led);
        (fetch.Consistency, latest.Consistency) = ((Level)9, (Level)9);

        (await RefusalAsync(ConsumerService.Fetch, fetch)).StatusCode.ShouldBe(StatusCode.InvalidArgument);
        (await RefusalAsync(AdminService.ListOffsets, latest)).StatusCode.ShouldBe(StatusCode.InvalidArgument);
    }

    [Fact]
    public async Task Over_http()
    {
        using HttpCalls http = new(_server.Http);
        ((long)(await http.SendAsync(HttpMethod.Get, $"/v1/topics/{_led}/offsets?consistency=linearizable")).Answer!["offsets"]![0]!["offset"]!).ShouldBe(2);
        (await http.ReadAsync($"/v1/topics/{_led}/partitions/0/records?consistency=linearizable")).Count.ShouldBe(2);

        foreach (string path in (string[])["offsets?partition=0&consistency=linearizable", "partitions/0/records?offset=0&consistency=linearizable"])
        {
            (await http.SendAsync(HttpMethod.Get, $"/v1/topics/{_lost}/{path}")).Status.ShouldBe(HttpStatusCode.MisdirectedRequest);
        }
        (await http.ReadAsync($"/v1/topics/{_lost}/partitions/0/records")).Count.ShouldBe(2);
    }

    [Fact]
    public async Task By_streamctl()
    {
        CliRun offsets = await CliRun.RunAsync(_server.Grpc, "offsets", _led, "--linearizable", "-o", "json");
        offsets.Json[0].GetProperty("latest").GetInt32().ShouldBe(2, offsets.Error);
        (await CliRun.RunAsync(_server.Grpc, "consume", _led, "--linearizable", "-o", "raw")).Lines.ShouldBe(["a", "b"]);

        // The commands retry until their timeout, and the first refusal must arrive before it.
        await Task.WhenAll(ShouldRefuseAsync("offsets"), ShouldRefuseAsync("consume"));

        async Task ShouldRefuseAsync(string command)
        {
            CliRun refused = await CliRun.RunAsync(_server.Grpc, command, _lost, "--linearizable", "--timeout", "6s");
            refused.ExitCode.ShouldBe(ExitCode.Failure);
            refused.Error.ShouldContain("leads this partition");
            (await CliRun.RunAsync(_server.Grpc, command, _lost)).ExitCode.ShouldBe(ExitCode.Success);
        }
    }

    [Fact]
    public async Task By_the_client()
    {
        await using StreamHouseClient client = new(_server.Grpc.ToString());
        await using StreamHouseClient hasty = new(new StreamHouseClientOptions
        {
            Addresses = [_server.Grpc.ToString()], CallTimeout = Eventually.Limit,

            // No retry fits into the timeout, so the first refusal ends the call.
            Retry = new() { BackoffInitial = Eventually.Limit, BackoffMax = Eventually.Limit, JitterRatio = 0 },
        });
        OffsetSpec latest = OffsetSpec.Latest with { Consistency = ReadConsistency.Linearizable };
        (await client.Admin.ListOffsetsAsync(_led, latest)).ShouldHaveSingleItem().Offset.ShouldBe(2);
        (await Should.ThrowAsync<StreamHouseException>(hasty.Admin.ListOffsetsAsync(_lost, latest))).Code.ShouldBe(StreamHouseErrorCode.NotLeader);

        await using Consumer consumer = client.CreateConsumer(new ConsumerOptions { StartConsistency = ReadConsistency.Linearizable });
        consumer.Assign(_led, ConsumerStart.Earliest);
        await foreach (ConsumedRecord record in consumer.WithCancellation(Ct))
        {
            record.Offset.ShouldBe(0);
            break;
        }
    }

    private async Task TakeLeaseAsync(string topic)
    {
        await using SqlMetadataStore metadata = await SqlMetadataStore.OpenSqliteAsync(
            new SqliteOptions { Path = Path.Combine(_server.DataFolder, "metadata.db") }, TimeProvider.System, Ct);
        Topics.TopicId id = (await metadata.ListTopicsAsync(Ct)).Single(t => t.Name == topic).Id;
        (await metadata.TakeFromHolderAsync(new Topics.TopicPartition(id, 0), Guid.NewGuid(), Ct)).ShouldNotBeNull();
    }

    private Task<RpcException> RefusalAsync<TRequest, TResponse>(Method<TRequest, TResponse> method, TRequest request)
        where TRequest : class
        where TResponse : class => Should.ThrowAsync<RpcException>(_channel.UnaryAsync(method, request));

    private static FetchRequest Fetch(string topic) => new() { Topic = topic, Consistency = Level.Linearizable };

    private static ListOffsetsRequest Latest(string topic) =>
        new() { Topic = topic, Kind = ListOffsetsRequest.Types.Kind.Latest, Consistency = Level.Linearizable };
}
