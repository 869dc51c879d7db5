using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Links;
using StreamHouse.Links.Settings;

namespace StreamHouse.Tests.Links;

/// <summary>A broker on loopback whose responses a test writes. By default it has the id 1, and leads the two partitions of one topic.</summary>
internal sealed class ScriptedSource : IAsyncDisposable
{
    public const string Topic = "orders";

    public static readonly Guid TopicId = new("00112233-4455-6677-8899-aabbccddeeff");

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<ApiKey, Func<ScriptedCall, Task>> _scripts = [];
    private readonly Task _serving;
    private int _connections;

    public ScriptedSource()
    {
        _listener.Start();
        On(ApiKey.ApiVersions, call => call.ReplyAsync(new ApiVersionsResponse
        {
            ApiKeys = [.. Versions.Select(v => new ApiVersionsResponse.ApiVersion
            {
                ApiKey = (short)v.Key, MinVersion = v.Value.Min, MaxVersion = v.Value.Max,
            })],
        }));
        On(ApiKey.Metadata, call => call.ReplyAsync(Describe()));
        _serving = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public string Address => $"127.0.0.1:{Port}";

    /// <summary>The number of connections so far.</summary>
    public int Connections => Volatile.Read(ref _connections);

    public Dictionary<ApiKey, (short Min, short Max)> Versions { get; } =
        SupportedApis.All.ToDictionary(a => a.Key, a => (a.VersionMin, a.VersionMax));

    /// <summary>All requests so far.</summary>
    public ConcurrentQueue<ScriptedCall> Calls { get; } = [];

    /// <summary>Runs <paramref name="script"/> for each request of an API. A request without a script closes its connection.</summary>
    public void On(ApiKey api, Func<ScriptedCall, Task> script) => _scripts[api] = script;

    public MetadataResponse Describe() => new()
    {
        ClusterId = "scripted",
        Brokers = [new() { NodeId = 1, Host = "127.0.0.1", Port = Port }],
        Topics =
        [
            new()
            {
                Name = Topic,
                TopicId = TopicId,
                Partitions = [new() { PartitionIndex = 1, LeaderId = 1, LeaderEpoch = 8 }, new() { LeaderId = 1, LeaderEpoch = 7 }],
            },
        ],
    };

    public KafkaLink Link(Func<SourceOptions, SourceOptions>? change = null)
    {
        SourceOptions options = new() { Address = Address, Timeout = 2 * Eventually.Limit };
        return new KafkaLink(change?.Invoke(options) ?? options);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving;
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        List<Task> connections = [];
        try
        {
            while (true)
            {
                Socket socket = await _listener.AcceptSocketAsync(_stop.Token);
                Interlocked.Increment(ref _connections);
                connections.Add(ServeAsync(socket));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        socket.NoDelay = true;
        await using NetworkStream stream = new(socket, ownsSocket: true);
        try
        {
            byte[] length = new byte[sizeof(int)];
            while (true)
            {
                await stream.ReadExactlyAsync(length, _stop.Token);
                byte[] frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
                await stream.ReadExactlyAsync(frame, _stop.Token);
                ScriptedCall call = new(frame, stream, _stop.Token);
                Calls.Enqueue(call);
                if (!_scripts.TryGetValue(call.Header.ApiKey, out Func<ScriptedCall, Task>? script))
                {
                    return;
                }
                await script(call).WaitAsync(_stop.Token);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The link, the script or the test has ended the connection.
        }
    }
}

/// <summary>A request to a <see cref="ScriptedSource"/>.</summary>
internal sealed class ScriptedCall
{
    private readonly Stream _stream;
    private readonly byte[] _body;
    private readonly CancellationToken _stop;

    public ScriptedCall(byte[] frame, Stream stream, CancellationToken stop)
    {
        KafkaReader reader = new(frame);
        Header = RequestHeader.Read(ref reader);
        (_body, _stream, _stop) = (frame[reader.Position..], stream, stop);
    }

    public RequestHeader Header { get; }

    public T Read<T>()
        where T : IKafkaMessage<T>
    {
        KafkaReader reader = new(_body);
        return T.Read(ref reader, Header.ApiVersion);
    }

    public byte[] FrameOf<T>(T response)
        where T : IKafkaMessage<T>
    {
        using KafkaBuffer buffer = new();
        KafkaFrame.WriteResponse(buffer, Header.ApiVersion, Header.CorrelationId, response);
        return buffer.WrittenSpan.ToArray();
    }

    public Task ReplyAsync<T>(T response)
        where T : IKafkaMessage<T> => SendAsync(FrameOf(response));

    public async Task SendAsync(byte[] bytes) => await _stream.WriteAsync(bytes, _stop);

    /// <summary>Sends bytes, and closes the connection.</summary>
    public async Task EndAsync(byte[] bytes)
    {
        await SendAsync(bytes);
        await _stream.DisposeAsync();
    }
}
