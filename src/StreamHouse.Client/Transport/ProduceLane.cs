using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.Client.Transport;

/// <summary>
/// The connection of a lane (<see cref="LaneFormat"/>). Senders write small batches themselves, and one thread blocks for the responses. HTTP/2 passes
/// each batch through five threads of the pool, which spin after each turn.
/// </summary>
internal sealed class ProduceLane : IDisposable
{
    private const int ShortBytesMax = 64 * 1024;
    private const int KeptBytesMax = 4 << 20;
    private const int ResponseBytesMax = 4 << 20;

    private static readonly TimeSpan OpenWait = TimeSpan.FromSeconds(5);

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly Lock _gate = new();
    private readonly Queue<PendingBatch> _unsent = new();
    private readonly CancellationTokenRegistration _cut;
    private Stream _stream = Stream.Null;
    private ArrayBufferWriter<byte> _output = new();
    private long _unsentBytes;
    private bool _isSending;
    private bool _isClosed;

    // Only the receiving thread uses these.
    private byte[] _input = new byte[8192];
    private Memory<byte> _unread;

    private ProduceLane(CancellationToken cut) => _cut = cut.Register(_socket.Dispose);

    /// <summary>Gets an unexpected error of a send, before the lane closes.</summary>
    public Action<Exception>? Failed { get; set; }

    public static bool IsOfConnection(Exception e) => e is SocketException or IOException or ObjectDisposedException or OperationCanceledException;

    /// <summary>Connects, and blocks until the server accepts the ticket. Returns null if it does not.</summary>
    public static ProduceLane? TryOpen(DnsEndPoint address, Func<SslClientAuthenticationOptions>? tls, string ticket, CancellationToken cut)
    {
        ProduceLane? lane = null;
        try
        {
            lane = new ProduceLane(cut);
            if (lane.TryGreet(address, tls?.Invoke(), ticket))
            {
                return lane;
            }
        }
        catch (Exception)
        {
            // Whatever the cause, the stream stays on its call.
        }
        lane?.Dispose();
        return null;
    }

    /// <summary>Queues a batch for <see cref="Send"/>.</summary>
    public void Add(PendingBatch batch)
    {
        lock (_gate)
        {
            _unsent.Enqueue(batch);
            _unsentBytes += batch.Call.Batch.Length;
        }
    }

    /// <summary>Sends the queued batches, unless another thread does so. It never waits for the network.</summary>
    public void Send()
    {
        bool isShort;
        lock (_gate)
        {
            if (_isSending)
            {
                return;
            }
            (_isSending, isShort) = (true, _unsentBytes <= ShortBytesMax);
        }
        _ = SendAsync(isShort);
    }

    /// <summary>Blocks until the next response. Returns null if the server has ended the lane, and the call will say why.</summary>
    public ProduceStreamResponse? Receive() => BinaryPrimitives.ReadUInt32BigEndian(Read(LaneFormat.PrefixBytes)) switch
    {
        0 => null,
        > ResponseBytesMax => throw new IOException("The server's response is too large."),
        uint bytes => ProduceStreamResponse.Parser.ParseFrom(Read((int)bytes)),
    };

    /// <summary>Closes the connection. Nothing reads the memory of a batch afterwards.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isClosed = true;
        }
        _cut.Dispose();
        _socket.Dispose();
        _stream.Dispose();
    }

    private bool TryGreet(DnsEndPoint address, SslClientAuthenticationOptions? tls, string ticket)
    {
        using CancellationTokenSource wait = new(OpenWait);
        using CancellationTokenRegistration late = wait.Token.Register(_socket.Dispose);

        // After an asynchronous wait, .NET's own thread for sockets would wake for each response too.
        _socket.Connect(address.Host, address.Port);
        _stream = new PollingStream(_socket);
        if (tls is not null)
        {
            SslStream encrypted = new(_stream);
            _stream = encrypted;
            encrypted.AuthenticateAsClient(tls);
        }
        _stream.Write([.. LaneFormat.Greeting, .. Encoding.ASCII.GetBytes(ticket)]);
        return Read(LaneFormat.Greeting.Length).SequenceEqual(LaneFormat.Greeting);
    }

    // The caller may hold the lock of a partition, so its thread makes at most one short write.
    private async Task SendAsync(bool isShort)
    {
        try
        {
            if (isShort)
            {
                await WriteAsync().OffContext();
                if (!KeepsSending())
                {
                    return;
                }
            }
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            do
            {
                await WriteAsync().OffContext();
            }
            while (KeepsSending());
        }
        catch (Exception e) when (IsOfConnection(e))
        {
            // The receiving thread reports the failure. No later bytes follow the lost ones, because this keeps its role.
        }
        catch (Exception e)
        {
            Failed?.Invoke(e);
            _socket.Dispose();
        }
    }

    private async Task WriteAsync()
    {
        lock (_gate)
        {
            while (!_isClosed && _output.WrittenCount < ShortBytesMax && _unsent.TryDequeue(out PendingBatch? next))
            {
                next.IsWritten = true;
                _unsentBytes -= next.Call.Batch.Length;
                LaneFormat.Write(_output, next.ToRequest());
            }
        }
        await _stream.WriteAsync(_output.WrittenMemory).OffContext();
        _output = _output.Capacity > KeptBytesMax ? new() : _output;
        _output.ResetWrittenCount();
    }

    // False ends the caller's role.
    private bool KeepsSending()
    {
        lock (_gate)
        {
            return _isSending = !_isClosed && _unsent.Count > 0;
        }
    }

    private ReadOnlySpan<byte> Read(int bytes)
    {
        while (_unread.Length < bytes)
        {
            _input = bytes <= _input.Length ? _input : new byte[bytes];
            _unread.CopyTo(_input);
            int received = _stream.Read(_input.AsSpan(_unread.Length));
            _unread = received > 0 ? _input.AsMemory(0, _unread.Length + received) : throw new EndOfStreamException("The server closed it.");
        }
        ReadOnlySpan<byte> read = _unread.Span[..bytes];
        _unread = _unread[bytes..];
        return read;
    }

    private sealed class PollingStream(Socket socket) : NetworkStream(socket)
    {
        // Closing a socket does not end a wait for it on every system.
        private static readonly TimeSpan PollTime = TimeSpan.FromSeconds(1);

        public override int Read(Span<byte> buffer)
        {
            // TLS asks for no bytes first. An answer at once saves two system calls.
            while (!buffer.IsEmpty && !Socket.Poll(PollTime, SelectMode.SelectRead))
            {
                // A closed socket throws.
            }
            return buffer.IsEmpty ? 0 : Socket.Receive(buffer);
        }
    }
}
