using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Reading;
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

        void Register(IServiceCollection services) =>
            services.AddSingleton(new ResponseMemory(_memory, _sendClock)).AddSingleton(new UnfinishedBatches(_memory, _sendClock));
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
    public async Task A_connection_that_receives_nothing_is_closed_when_its_stream_cannot_end()
    {
        await _rig.AppendAsync(_topic, new string('x', RecordBytes));
        using Socket deaf = new(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 4096 };
        await deaf.ConnectAsync(IPAddress.Loopback, _grpc.Address.Port, Ct);
        await deaf.SendAsync(SubscriptionWithWideWindows(), Ct);
        await Eventually.TrueAsync(() => _memory.Held >= RecordBytes && _sendClock.PendingTimers > 0);

        Task<Answer> next = _http.GetAsync(Records);
        await Eventually.TrueAsync(() => _memory.IsContested);
        await Eventually.TrueAsync(() =>
        {
            _sendClock.Advance(_memory.IsContested ? TimeSpan.FromSeconds(1) : TimeSpan.Zero);
            return !_memory.IsContested;
        });

        (await next).Text.Length.ShouldBeGreaterThan(RecordBytes);
    }

    [Fact]
    public async Task Large_responses_of_one_front_end_leave_room_for_small_reads_and_for_other_front_ends()
    {
        await _rig.AppendAsync(_topic, new string('x', 100_000));
        await _rig.AppendAsync(_topic, "small");
        IDisposable stalled = _http.Service<ResponseMemory>().Hold(_memory.LimitBytes / 2, new DefaultHttpContext());

        Task<Answer> large = _http.GetAsync(Records);
        await Eventually.TrueAsync(() => _http.Service<ResponseMemory>().IsContested);

        (await _http.GetAsync("/v1/topics/t/partitions/0/records?offset=1")).Text.ShouldContain("small");
        (await _memory.ReserveAsync(1, TimeSpan.Zero, Ct)).ShouldBeGreaterThan(0);
        large.IsCompleted.ShouldBeFalse();
        stalled.Dispose();
        (await large).Text.Length.ShouldBeGreaterThan(100_000);
    }

    [Fact]
    public void Decompressed_records_grow_a_response_only_while_the_others_leave_room()
    {
        ResponseMemory responses = _http.Service<ResponseMemory>();
        using UnpackedRoom first = new(responses), second = new(responses);

        (first.Admits(RecordBytes), first.Admits(RecordBytes)).ShouldBe((true, false));
        (second.Admits(1000), second.Admits(RecordBytes)).ShouldBe((true, false));

        first.Dispose();
        _memory.Held.ShouldBe(0);
    }

    [Theory]
    [InlineData(Records)]
    [InlineData("/v1/topics/t/events?from=earliest")]
    public async Task A_large_record_of_a_small_batch_waits_for_room(string path)
    {
        using RecordBatchBuilder builder = new();
        builder.Add(1000, default, Encoding.ASCII.GetBytes(new string('x', RecordBytes)));
        (await _rig.Append(_topic, builder.Build(new RecordBatchOptions { Codec = CompressionCodec.Zstd }).ToArray())).Error.ShouldBe(default);
        _http.Service<ResponseMemory>().Count(_memory.LimitBytes / 2);

        Task reading = ReadAsync();
        await Eventually.TrueAsync(() => _http.Service<ResponseMemory>().IsContested);
        _http.Service<ResponseMemory>().Count(-_memory.LimitBytes / 2);

        await reading.WaitAsync(Eventually.Limit, Ct);

        async Task ReadAsync()
        {
            await using Stream response = await _http.Client.GetStreamAsync(path, Ct);
            await response.ReadExactlyAsync(new byte[RecordBytes], Ct);
        }
    }

    [Fact]
    public async Task A_long_text_is_escaped_in_pieces_without_harm_to_its_characters()
    {
        string text = string.Concat(Enumerable.Repeat("a\"\u20ac\n\U0001F600\\", 30_000));
        await _rig.AppendAsync(_topic, text);

        ((string)(await _http.GetAsync(Records)).Json["records"]![0]!["value"]!).ShouldBe(text);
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

    [Fact]
    public async Task A_compressed_batch_counts_until_its_last_page()
    {
        const int Count = 150, ValueBytes = 1000;
        using RecordBatchBuilder builder = new();
        for (int i = 0; i < Count; i++)
        {
            builder.Add(1000, default, new byte[ValueBytes]);
        }
        (await _rig.Append(_topic, builder.Build(new RecordBatchOptions { Codec = CompressionCodec.Lz4 }).ToArray())).Error.ShouldBe(default);

        await _http.GetAsync($"{Records}&limit=1");
        _memory.Held.ShouldBeGreaterThan(Count * ValueBytes);

        (await _http.GetAsync($"{Records}&limit={Count}")).Json["records"]!.AsArray().Count.ShouldBe(Count);
        await Eventually.TrueAsync(() => _memory.Held == 0);
    }

    // The bytes of an HTTP/2 client whose flow control never pauses the server, so that the socket does.
    private static byte[] SubscriptionWithWideWindows()
    {
        string[] fields = [":method", "POST", ":scheme", "http", ":path", "/streamhouse.v1.ConsumerService/Subscribe", ":authority", "127.0.0.1",
            "content-type", "application/grpc"];
        byte[] headers = [.. fields.Chunk(2).SelectMany(static field => (byte[])[0, .. Text(field[0]), .. Text(field[1])])];
        byte[] message = new SubscribeRequest { Topic = "t" }.ToByteArray();
        return
        [
            .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(4, 0, 0, [0, 4, 64, 0, 0, 0]), .. Frame(8, 0, 0, [64, 0, 0, 0]),
            .. Frame(1, 4, 1, headers), .. Frame(0, 1, 1, [0, 0, 0, 0, (byte)message.Length, .. message]),
        ];

        static byte[] Text(string text) => [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

        static byte[] Frame(byte kind, byte flags, byte stream, byte[] body) => [0, 0, (byte)body.Length, kind, flags, 0, 0, 0, stream, .. body];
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
