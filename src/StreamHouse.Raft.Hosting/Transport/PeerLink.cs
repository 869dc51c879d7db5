using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.Raft.Hosting.Identity;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>The outgoing stream of one lane to one peer. It sends all waiting messages as one frame, and reconnects when the stream breaks.</summary>
internal sealed class PeerLink : IPeerLink
{
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly EndPoint _address;
    private readonly Lane _lane;
    private readonly Greeting _greeting;
    private readonly ITransportEvents _events;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _retry = new(0);
    private readonly Channel<bool> _flushes = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, AllowSynchronousContinuations = true });

    private ArrayBufferWriter<byte> _queue = new();
    private Task _running = Task.CompletedTask;
    private volatile bool _isOpen;
    private bool _hasRehearsed;
    private int _failures;

    public PeerLink(EndPoint address, Lane lane, Greeting greeting, ITransportEvents events) =>
        (_address, _lane, _greeting, _events) = (address, lane, greeting, events);

    public PeerAccess? Access { get; init; }

    public bool IsOpen => _isOpen;

    public void Start() => _running = Task.Run(RunAsync);

    public bool TrySend<T>(in T message)
        where T : struct, IOutgoing
    {
        lock (_lock)
        {
            if (!_isOpen || _queue.WrittenCount >= PeerProtocol.QueueBytesMax)
            {
                return false;
            }
            message.WriteTo(_queue);
            return true;
        }
    }

    public void Flush()
    {
        if (Volatile.Read(ref _queue).WrittenCount > 0)
        {
            _flushes.Writer.TryWrite(true);
        }
    }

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

            TimeSpan delay = TimeSpan.FromMilliseconds(Math.Min(RetryDelayMax.TotalMilliseconds, 25.0 * ++_failures));
            await ((Task)_retry.WaitAsync(delay, _stop.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ConnectAndSendAsync()
    {
        using var session = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        session.CancelAfter(ConnectTimeout);
        await using PeerConnection? connection = await PeerConnection.OpenAsync(_address, () => _events.OnPortClosed(_greeting.To), session.Token);
        if (connection is null)
        {
            return;
        }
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
        session.CancelAfter(Timeout.InfiniteTimeSpan);
        _failures = 0;
        if (_lane == Lane.Bulk && !_hasRehearsed)
        {
            // The first broken stream costs about 100 ms of JIT compilation. Break one now, so that the first election does not pay for it.
            _hasRehearsed = true;
            connection.Socket.Shutdown(SocketShutdown.Both);
        }
        else
        {
            SetOpen(true);
            _events.OnAccepted(_greeting.To);
        }
        Task sending = SendAsync(call.RequestStream, session.Token);
        Task ended = call.ResponseStream.MoveNext(CancellationToken.None);
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        SetOpen(false);
        await session.CancelAsync();
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ended.Exception?.InnerException is RpcException failure && PeerProtocol.FromStatus(failure.Status) is { } refusal)
        {
            _events.OnRefused(_greeting.To, refusal);
        }
    }

    private async Task SendAsync(IClientStreamWriter<Frame> stream, CancellationToken ct)
    {
        ArrayBufferWriter<byte> frame = new();
        while (await _flushes.Reader.WaitToReadAsync(ct))
        {
            _flushes.Reader.TryRead(out _);
            lock (_lock)
            {
                (frame, _queue) = (_queue, frame);
            }
            if (frame.WrittenCount > 0 && MemoryMarshal.TryGetArray(frame.WrittenMemory, out ArraySegment<byte> bytes))
            {
                await stream.WriteAsync(new(bytes), CancellationToken.None);
            }
            frame = frame.Capacity > PeerProtocol.QueueBytesMax ? new() : frame;
            frame.ResetWrittenCount();
        }
    }

    private void SetOpen(bool isOpen)
    {
        lock (_lock)
        {
            (_isOpen, _queue) = (isOpen, new());
        }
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
