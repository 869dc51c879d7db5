using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using FetchRequest = StreamHouse.Kafka.Messages.FetchRequest;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>A client that sends arbitrary bytes and reads frame by frame.</summary>
internal sealed class RawClient : IDisposable
{
    /// <summary>A wait that outlasts <see cref="Eventually.Limit"/>. A test fails if only this time ends it.</summary>
    public const int EndlessMs = 600_000;

    private readonly TcpClient _tcp = new() { NoDelay = true };
    private Stream _stream = null!;
    private string _clientId = "raw";

    // Far above the numbers that tests give their own requests.
    private int _correlationId = 1_000_000;

    public Socket Socket => _tcp.Client;

    public static async Task<RawClient> ConnectAsync(IPEndPoint server, Func<Stream, Task<Stream>>? secure = null, IPAddress? from = null)
    {
        RawClient client = new();
        if (from is not null)
        {
            client.Socket.Bind(new IPEndPoint(from.MapToIPv6(), 0));
        }
        await client._tcp.ConnectAsync(server);
        Stream plain = client._tcp.GetStream();
        client._stream = secure is null ? plain : await secure(plain);
        return client;
    }

    public static RawClient Connect(IPEndPoint server, string clientId)
    {
        RawClient client = new() { _clientId = clientId };
        client._tcp.Connect(server);
        client._stream = client._tcp.GetStream();
        return client;
    }

    public static byte[] Frame<TRequest>(TRequest request, short version, int correlationId, string clientId = "raw")
        where TRequest : IKafkaMessage<TRequest>
    {
        using KafkaBuffer buffer = new();
        KafkaFrame.WriteRequest(buffer, version, correlationId, clientId, request);
        return buffer.WrittenSpan.ToArray();
    }

    public static byte[] Produce(string topic, byte[]? batch, int correlationId, short acks = -1, int partition = 0, short version = 9) =>
        Frame(ProduceOf(topic, batch, acks, partition), version, correlationId);

    public static ProduceRequest ProduceOf(string topic, byte[]? batch, short acks = -1, int partition = 0, int timeoutMs = 30_000) => new()
    {
        Acks = acks,
        TimeoutMs = timeoutMs,
        TopicData =
        [
            new ProduceRequest.Topic { Name = topic, PartitionData = [new ProduceRequest.Partition { Index = partition, Records = batch }] },
        ],
    };

    public static FetchRequest FetchOf(
        string topic, long offset, int waitMs = 0, int minBytes = 1, int maxBytes = 1 << 20, int partition = 0, int partitionMaxBytes = 1 << 20) => new()
    {
        MaxWaitMs = waitMs,
        MinBytes = minBytes,
        MaxBytes = maxBytes,
        Topics =
        [
            new FetchRequest.Topic
            {
                Name = topic,
                Partitions = [new FetchRequest.Partition { PartitionIndex = partition, FetchOffset = offset, PartitionMaxBytes = partitionMaxBytes }],
            },
        ],
    };

    public async Task SendAsync(ReadOnlyMemory<byte> bytes) => await _stream.WriteAsync(bytes);

    public Task SendAsync<TRequest>(TRequest request, short version, int correlationId)
        where TRequest : IKafkaMessage<TRequest> => SendAsync(Frame(request, version, correlationId, _clientId));

    /// <summary>Sends a request whose response <see cref="ReadAsync"/> reads.</summary>
    public Task SendAsync<TRequest>(TRequest request, short version)
        where TRequest : IKafkaMessage<TRequest> => SendAsync(request, version, ++_correlationId);

    /// <summary>Sends a request, and waits until the server has begun it. The server begins all received requests before it responds.</summary>
    public async Task BeginAsync(byte[] request)
    {
        byte[] both = [.. Frame(new ApiVersionsRequest(), 0, 0), .. request];
        await SendAsync(both);
        await ReceiveAsync<ApiVersionsResponse>(0);
    }

    /// <summary>Reads the next response.</summary>
    public async Task<(int CorrelationId, TResponse Response)> ReceiveAsync<TResponse>(short version)
        where TResponse : IKafkaMessage<TResponse>
    {
        byte[] frame = await ReceiveFrameAsync() ?? throw new EndOfStreamException("The server has closed the connection.");
        KafkaReader reader = new(frame);
        int correlationId = ResponseHeader.Read(ref reader, TResponse.Api, version).CorrelationId;
        var response = TResponse.Read(ref reader, version);
        reader.Remaining.ShouldBe(0);
        return (correlationId, response);
    }

    public async Task<TResponse> CallAsync<TRequest, TResponse>(TRequest request, short version)
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : IKafkaMessage<TResponse>
    {
        await SendAsync(request, version);
        return await ReadAsync<TResponse>(version);
    }

    /// <summary>Reads the response to the latest request that the client has numbered itself.</summary>
    public async Task<TResponse> ReadAsync<TResponse>(short version)
        where TResponse : IKafkaMessage<TResponse>
    {
        (int correlationId, TResponse response) = await ReceiveAsync<TResponse>(version);
        correlationId.ShouldBe(_correlationId);
        return response;
    }

    public async Task<FetchResponse> FetchAsync(FetchRequest request, short version = 12) => await CallAsync<FetchRequest, FetchResponse>(request, version);

    public async Task<ProduceResponse.Partition> ProduceAsync(string topic, byte[]? batch, short acks = -1, int partition = 0, short version = 9)
    {
        ProduceResponse response = await CallAsync<ProduceRequest, ProduceResponse>(ProduceOf(topic, batch, acks, partition), version);
        return response.Responses.Single().PartitionResponses.Single();
    }

    /// <summary>Reads the next frame without its length. Returns null if the server has closed the connection cleanly.</summary>
    public async Task<byte[]?> ReceiveFrameAsync()
    {
        using CancellationTokenSource limit = new(Eventually.Limit);
        byte[] length = new byte[4];
        int read = await _stream.ReadAtLeastAsync(length, 4, throwOnEndOfStream: false, limit.Token);
        if (read == 0)
        {
            return null;
        }
        read.ShouldBe(4);
        byte[] frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        await _stream.ReadExactlyAsync(frame, limit.Token);
        return frame;
    }

    /// <summary>Waits until the server has closed or reset the connection. Then it closes its own side, as clients do.</summary>
    public async Task ShouldBeClosedAsync()
    {
        try
        {
            (await ReceiveFrameAsync()).ShouldBeNull("the server answered instead of closing the connection");
            FinishSending();
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            // A reset also closes the connection.
        }
    }

    /// <summary>Stops sending and keeps reading.</summary>
    public void FinishSending() => _tcp.Client.Shutdown(SocketShutdown.Send);

    /// <summary>Resets the connection.</summary>
    public void Reset()
    {
        _tcp.Client.LingerState = new LingerOption(true, 0);
        _tcp.Dispose();
    }

    /// <summary>Opens a share session with partition 0, and does not wait.</summary>
    public static ShareFetchRequest ShareFetchOf(Guid topic, string group = "g", string member = "m") =>
        new() { GroupId = group, MemberId = member, MaxRecords = 500, Topics = [new() { TopicId = topic, Partitions = [new()] }] };

    public Task<ShareFetchResponse> FetchAsync(ShareFetchRequest request) => CallAsync<ShareFetchRequest, ShareFetchResponse>(request, 2);

    public void Dispose()
    {
        _stream?.Dispose();
        _tcp.Dispose();
    }
}
