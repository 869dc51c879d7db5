using System.Buffers.Binary;
using System.Net;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Budgets;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Http;
using StreamHouse.Tests.Rpc;
using StreamHouse.Tests.Support;
using Durability = StreamHouse.Contracts.Topics.Durability;

namespace StreamHouse.Tests.Server;

/// <summary>The responses of gRPC and HTTP share the memory for reads.</summary>
public sealed class ResponseMemoryTests : IAsyncLifetime
{
    // More than the sockets of a connection take.
    private const int RecordBytes = 12 << 20;
    private const string Records = "/v1/topics/t/partitions/0/records?offset=0";

    private readonly ManualTimeProvider _waitClock = new();
    private readonly ManualTimeProvider _sendClock = new();
    private readonly HttpClient _stalling = new(new SocketsHttpHandler { ResponseDrainTimeout = TimeSpan.Zero });
    private FetchMemory _memory = null!;
    private EngineRig _rig = null!;
    private TopicDescription _topic = null!;
    private GrpcTestServer _grpc = null!;
    private HttpTestServer _http = null!;

    public async ValueTask InitializeAsync()
    {
        _rig = await EngineRig.StartAsync();
        _topic = await _rig.CreateTopicAsync(durability: Durability.Object, config: ("max.message.bytes", "20000000"));
        _memory = new FetchMemory(RecordBytes / 2, _waitClock);
        _grpc = await GrpcTestServer.StartAsync(_rig.Broker, register: Register);
        _http = await HttpTestServer.StartAsync(_rig.Broker, new HttpApiOptions { FetchBytesMax = 1 << 20 }, Register);

        void Register(IServiceCollection services) => services.AddSingleton(new ResponseMemory(_memory, _sendClock));
    }

    public async ValueTask DisposeAsync()
    {
        _stalling.Dispose();
        await _http.DisposeAsync();
        await _grpc.DisposeAsync();
        await _rig.DisposeAsync();
    }

    [Theory]
    [InlineData("Fetch")]
    [InlineData("Subscribe")]
    [InlineData(Records)]
    [InlineData("/v1/topics/t/events?from=earliest")]
    public async Task A_client_that_does_not_receive_is_cut_off_only_when_others_need_the_memory(string path)
    {
        await _rig.AppendAsync(_topic, new string('x', RecordBytes));
        using HttpResponseMessage stalled = await StallAsync(path);
        _sendClock.Advance(2 * ResponseMemory.SendTimeMax);

        // The watch has looked when its timer is back.
        await Eventually.TrueAsync(() => _sendClock.PendingTimers > 0);
        _memory.Held.ShouldBeGreaterThanOrEqualTo(RecordBytes);

        Task<Answer> next = _http.GetAsync(Records);
        await Eventually.TrueAsync(() => _memory.IsContested);
        await Eventually.TrueAsync(() =>
        {
            _sendClock.Advance(_memory.IsContested ? TimeSpan.FromSeconds(1) : TimeSpan.Zero);
            return !_memory.IsContested;
        });

        (await next).Text.Length.ShouldBeGreaterThan(RecordBytes);
        await Should.ThrowAsync<HttpRequestException>(stalled.Content.CopyToAsync(Stream.Null, Ct).WaitAsync(Eventually.Limit, Ct));
        await Eventually.TrueAsync(() => _memory.Held == 0);
    }

    [Fact]
    public async Task A_stalled_subscription_holds_only_the_copy_of_its_records()
    {
        await _rig.AppendAsync(_topic, new string('x', RecordBytes));

        using HttpResponseMessage stalled = await StallAsync("Subscribe");

        await Eventually.TrueAsync(() => _memory.Held < 2L * RecordBytes);
    }

    [Fact]
    public async Task Small_responses_of_a_subscription_are_never_cut_off()
    {
        await _rig.AppendAsync(_topic, "a");
        using HttpRequestMessage request = CallOf("Subscribe");

        using HttpResponseMessage response = await _stalling.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Ct);
        await (await response.Content.ReadAsStreamAsync(Ct)).ReadExactlyAsync(new byte[5], Ct);

        _sendClock.PendingTimers.ShouldBe(0, "nothing watches the response");
    }

    [Fact]
    public async Task A_read_that_gets_no_memory_is_refused_and_does_not_look_like_the_end_of_the_log()
    {
        await _rig.AppendAsync(_topic, "a");
        _memory.Release(-RecordBytes);

        Task<Answer> next = _http.GetAsync(Records);
        await Eventually.TrueAsync(() => _waitClock.PendingTimers > 0);
        _waitClock.Advance(ResponseMemory.WaitMax);

        (await next).ShouldBeProblem(HttpStatusCode.TooManyRequests, BrokerErrorCode.Overloaded, "Kafka:FetchesBytesMax");
    }

    [Fact]
    public async Task A_small_compressed_batch_is_not_unpacked_into_one_huge_response()
    {
        const int Count = 40;
        using RecordBatchBuilder builder = new();
        byte[] value = [.. Enumerable.Repeat((byte)'x', 256 << 10)];
        for (int i = 0; i < Count; i++)
        {
            builder.Add(1000, default, value);
        }
        (await _rig.Append(_topic, builder.Build(new RecordBatchOptions { Codec = CompressionCodec.Zstd }).ToArray())).Error.ShouldBe(default);

        Answer page = await _http.GetAsync(Records);
        (page.Json["records"]!.AsArray().Count, (int)page.Json["nextOffset"]!).ShouldBe((4, 4));

        await using EventStream events = await EventStream.OpenAsync(_http, "/v1/topics/t/events?from=earliest");
        for (int i = 0; i < Count; i++)
        {
            ((int)(await events.ReadAsync())!.Json["offset"]!).ShouldBe(i);
            _memory.Held.ShouldBeLessThan(Count * value.Length);
        }
    }

    // Sends a request, and receives only the headers of its response.
    private async Task<HttpResponseMessage> StallAsync(string path)
    {
        using HttpRequestMessage request = path[0] == '/' ? new(HttpMethod.Get, new Uri(_http.Client.BaseAddress!, path)) : CallOf(path);
        HttpResponseMessage response = await _stalling.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Ct);

        // The watch of the responses has a timer once it knows this one.
        await Eventually.TrueAsync(() => _memory.Held >= RecordBytes && _sendClock.PendingTimers > 0);
        return response;
    }

    private HttpRequestMessage CallOf(string method)
    {
        IMessage message = method == "Fetch" ? new FetchRequest { Topic = "t" } : new SubscribeRequest { Topic = "t" };
        byte[] body = [0, 0, 0, 0, 0, .. message.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(body.AsSpan(1), body.Length - 5);
        return new(HttpMethod.Post, new Uri(_grpc.Address, $"/streamhouse.v1.ConsumerService/{method}"))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/grpc") } },
        };
    }
}
