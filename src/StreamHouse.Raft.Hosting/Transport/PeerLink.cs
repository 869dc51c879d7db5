using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.Raft.Hosting.Identity;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>The outgoing stream of one lane to one peer. It reconnects when the stream breaks.</summary>
internal sealed class PeerLink : IPeerLink
{
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private readonly EndPoint _address;
    private readonly Lane _lane;
    private readonly Greeting _greeting;
    private readonly ITransportEvents _events;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _retry = new(0);
    private volatile LinkQueue? _queue;
    private Task _running = Task.CompletedTask;
    private bool _hasRehearsed;
    private bool _wasPlainRefused;
    private bool _wasGrpcAccepted;
    private int _failures;

    public PeerLink(EndPoint address, Lane lane, Greeting greeting, ITransportEvents events) =>
        (_address, _lane, _greeting, _events) = (address, lane, greeting, events);

    public PeerAccess? Access { get; init; }

    public bool IsOpen => _queue is not null;

    public void Start() => _running = Task.Run(RunAsync);

    public bool TrySend<T>(in T message)
        where T : struct, IOutgoing => _queue?.TryAdd(message) ?? false;

    public void Flush() => _queue?.Flush();

    public void RetryNow()
    {
        if (_retry.CurrentCount == 0)
        {
            _retry.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    private async Task RunAsync()
    {
        try
        {
            await KeepConnectedAsync();
        }
        catch (Exception e)
        {
            _events.OnFailed(e);
        }
    }

    private async Task KeepConnectedAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await ConnectAndSendAsync();
            }
            catch (RpcException e) when (PeerProtocol.FromStatus(e.Status) is { } refusal)
            {
                _events.OnRefused(_greeting.To, refusal);
            }
            catch (Exception e) when (e is RpcException or SocketException or IOException or OperationCanceledException or InvalidOperationException)
            {
                // The stream has broken. Reconnect; the heartbeats decide whether the peer is down.
            }

            TimeSpan delay = _wasPlainRefused ? TimeSpan.Zero
                : TimeSpan.FromMilliseconds(Math.Min(RetryDelayMax.TotalMilliseconds, 25.0 * ++_failures));
            await ((Task)_retry.WaitAsync(delay, _stop.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ConnectAndSendAsync()
    {
        // gRPC follows a refused hello. It tells the reason, and an older node takes nothing else.
        (byte? plainHost, _wasPlainRefused) = (_wasPlainRefused ? null : Access?.PlainHost, false);
        using var session = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        session.CancelAfter(ConnectTimeout);
        await using PeerConnection? connection = await PeerConnection.OpenAsync(_address, () => _events.OnPortClosed(_greeting.To), session.Token);
        if (connection is null)
        {
            return;
        }
        try
        {
            await (plainHost is { } host ? RunPlainAsync(host, connection, session) : RunGrpcAsync(connection, session));
        }
        finally
        {
            _queue?.Close();
            _queue = null;
        }
    }

    // A network that drops packets resets nothing. The receiver answers frames now and then, and its silence ends the connection.
    private async Task RunPlainAsync(byte host, PeerConnection connection, CancellationTokenSource session)
    {
        byte[] answers = new byte[16];
        await connection.WriteAsync(PlainStreams.EncodeHello(host, _greeting, _lane, Access!.Secret), session.Token);
        if (await connection.ReadAsync(answers, session.Token) == 0 || answers[0] != PlainStreams.Accepted)
        {
            _wasPlainRefused = answers[0] != PlainStreams.NoHost;
            return;
        }
        Open(connection, frame => connection.WriteAsync(frame, CancellationToken.None), connection.Socket.SendAsync);
        await using Timer pings = new(_ => _queue?.Flush(evenIfEmpty: true), null, PlainStreams.PingInterval, PlainStreams.PingInterval);
        do
        {
            session.CancelAfter(PlainStreams.PingInterval + ConnectTimeout);
        }
        while (await connection.ReadAsync(answers, session.Token) > 0);
    }

    private async Task RunGrpcAsync(PeerConnection connection, CancellationTokenSource session)
    {
        using GrpcChannel channel = ChannelOver(Access?.Encrypt is { } encrypt ? await encrypt(connection, _address, session.Token) : connection);
        Metadata headers = PeerProtocol.ToHeaders(_greeting);
        if (Access is not null)
        {
            headers.Add(Access.Header, Access.Secret);
        }
        using AsyncDuplexStreamingCall<Frame, Frame> call = channel.CreateCallInvoker().AsyncDuplexStreamingCall(
            PeerProtocol.MethodOf(_lane, Access?.Service ?? PeerProtocol.Service), null, new CallOptions(headers, cancellationToken: session.Token));
        if (!await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            return;
        }

        // The reason for the refusal may have ended between the two attempts, as it often does while nodes start.
        if (Access?.PlainHost is not null && !_wasGrpcAccepted)
        {
            (_wasGrpcAccepted, _failures) = (true, 0);
            return;
        }
        session.CancelAfter(Timeout.InfiniteTimeSpan);
        Open(connection, SendAsync, pieces => call.RequestStream.WriteAsync(Frame.Of(pieces), CancellationToken.None));
        Task ended = call.ResponseStream.MoveNext(CancellationToken.None);
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ended.Exception?.InnerException is RpcException failure && PeerProtocol.FromStatus(failure.Status) is { } refusal)
        {
            _events.OnRefused(_greeting.To, refusal);
        }

        ValueTask SendAsync(ReadOnlyMemory<byte> frame)
        {
            MemoryMarshal.TryGetArray(frame[LinkQueue.LengthBytes..], out ArraySegment<byte> bytes);
            return new(call.RequestStream.WriteAsync(new(bytes), CancellationToken.None));
        }
    }

    private void Open(PeerConnection connection, Func<ReadOnlyMemory<byte>, ValueTask> send, Func<List<ArraySegment<byte>>, Task> sendPieces)
    {
        (_wasGrpcAccepted, _failures) = (false, 0);
        if (_lane == Lane.Bulk && !_hasRehearsed)
        {
            // The first broken stream costs about 100 ms of JIT compilation. Break one now, so that the first election does not pay for it.
            _hasRehearsed = true;
            connection.Break();
            return;
        }
        _queue = new(Access?.QueueBytesMax ?? PeerProtocol.QueueBytesMax, send, sendPieces, connection.Break);
        _events.OnAccepted(_greeting.To);
    }

    private static GrpcChannel ChannelOver(Stream? connection)
    {
        SocketsHttpHandler handler = new()
        {
            ConnectCallback = (_, _) => new(Interlocked.Exchange(ref connection, null) ?? throw new IOException("The connection has ended.")),
            UseProxy = false,
            ActivityHeadersPropagator = null,
            // A network that drops packets resets nothing. Pings end such a connection.
            KeepAlivePingDelay = TimeSpan.FromSeconds(2),
            KeepAlivePingTimeout = ConnectTimeout,
        };
        return GrpcChannel.ForAddress("http://peer", new() { HttpHandler = handler, DisposeHttpClient = true, MaxReceiveMessageSize = 0 });
    }
}
