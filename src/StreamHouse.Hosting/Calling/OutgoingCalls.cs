using System.Net.Sockets;
using StreamHouse.Contracts.Threading;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Replication;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Hosting.Calling;

/// <summary>The call stream to one server. Its thread connects, and then receives the replies and resumes their callers. Thread-safe.</summary>
/// <param name="address">The host and the peer port.</param>
/// <param name="secret">Goes into the hello.</param>
/// <param name="times">Limits the waits.</param>
internal sealed class OutgoingCalls(string address, string secret, CallTimes times) : IDisposable
{
    /// <summary>The stream takes no call while this many lack their reply. That includes those whose callers have given up.</summary>
    public const int OpenMax = 256;

    private readonly Lock _lock = new();
    private readonly Dictionary<int, TaskCompletionSource<PooledBytes>> _open = [];
    private Socket? _socket;
    private CallSender? _sender;
    private bool _isDisposed;
    private long _usedAt = Environment.TickCount64;
    private int _lastNumber;

    /// <summary>Whether the stream takes calls now.</summary>
    public bool IsOpen => Volatile.Read(ref _sender) is not null;

    /// <param name="onEnded">Called once. It learns whether the server had accepted the stream.</param>
    public void Start(Action<bool> onEnded) => new Thread(() => onEnded(Run())) { Name = "call replies", IsBackground = true }.UnsafeStart();

    /// <summary>Sends a call. Returns null without sending it if the stream is not open, or is full.</summary>
    /// <exception cref="NodeUnavailableException">The task's failure if no reply arrives.</exception>
    public Task<PooledBytes>? TryCall(CallKind kind, ReadOnlySpan<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        TaskCompletionSource<PooledBytes> reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
        CallSender? sender;
        int number;
        lock (_lock)
        {
            if ((sender = _sender) is null || _open.Count >= OpenMax)
            {
                return null;
            }
            while (!_open.TryAdd(number = ++_lastNumber, reply))
            {
                // The numbers have wrapped around, and an old call still has this one.
            }
            _usedAt = Environment.TickCount64;
        }
        sender.Send(kind, number, request);
        return AwaitAsync(reply, ct);
    }

    /// <summary>Ends the stream. Its open calls fail soon.</summary>
    public void Dispose()
    {
        Socket? socket;
        lock (_lock)
        {
            (_isDisposed, socket) = (true, _socket);
            _sender?.Break();
        }
        socket?.Dispose();
    }

    private static async Task<PooledBytes> AwaitAsync(TaskCompletionSource<PooledBytes> reply, CancellationToken ct)
    {
        await using CancellationTokenRegistration cancelled =
            ct.UnsafeRegister(static (r, token) => ((TaskCompletionSource<PooledBytes>)r!).TrySetCanceled(token), reply);
        return await reply.Task;
    }

    private bool Run()
    {
        using Socket? socket = TryCreateSocket();
        if (socket is null || !TryConnect(socket))
        {
            return false;
        }
        CallSender sender = new(socket);
        CallReceiver receiver = new(socket, CallLimits.ReplyBytesMax, times.Silence, silences => KeepsWaiting(sender, silences));
        Volatile.Write(ref _sender, sender);
        while (receiver.Receive() is var (frame, content))
        {
            Relay.Run(_ => Complete(frame, content), null);
        }
        sender.Break();
        FailOpenCalls();
        return true;
    }

    private Socket? TryCreateSocket()
    {
        try
        {
            lock (_lock)
            {
                return _socket = _isDisposed ? null : new(SocketType.Stream, ProtocolType.Tcp);
            }
        }
        catch (SocketException)
        {
            // The process has no descriptor left.
            return null;
        }
    }

    private bool TryConnect(Socket socket)
    {
        try
        {
            Uri uri = new($"tcp://{address}");
            Span<byte> answer = [0];
            socket.SendTimeout = socket.ReceiveTimeout = (int)times.Silence.TotalMilliseconds;
            socket.Connect(uri.IdnHost, uri.Port);
            socket.NoDelay = true;
            socket.Send(PlainStreams.EncodeHelloOfCalls(secret));
            socket.Receive(answer);
            socket.Blocking = false;
            return answer[0] == PlainStreams.Accepted;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or FormatException or ArgumentException or NotSupportedException)
        {
            // The calls go over HTTP, which also reports the reason.
            return false;
        }
    }

    // A network that drops packets resets nothing. Pings end such a connection.
    private bool KeepsWaiting(CallSender sender, int silences)
    {
        lock (_lock)
        {
            if (silences > CallTimes.PingsMax || (_open.Count == 0 && Environment.TickCount64 - _usedAt >= times.IdleMax.TotalMilliseconds))
            {
                _sender = null;
                return false;
            }
        }
        sender.Send(CallKind.Ping, 0);
        return true;
    }

    private void Complete(CallFrame frame, PooledBytes content)
    {
        TaskCompletionSource<PooledBytes>? call = null;
        if (frame.Kind != CallKind.Ping)
        {
            lock (_lock)
            {
                _open.Remove(frame.Number, out call);
            }
        }
        if (frame.Kind == CallKind.Reply && call?.TrySetResult(content) == true)
        {
            return;
        }
        content.Dispose();
        call?.TrySetException(new NodeUnavailableException($"{address} is starting or stopping.") { HadNoEffect = frame.Kind == CallKind.NotTaken });
    }

    private void FailOpenCalls()
    {
        TaskCompletionSource<PooledBytes>[] open;
        lock (_lock)
        {
            (_sender, open) = (null, [.. _open.Values]);
            _open.Clear();
        }
        Array.ForEach(open, call => call.TrySetException(new NodeUnavailableException($"The connection to {address} has ended.")));
    }
}
