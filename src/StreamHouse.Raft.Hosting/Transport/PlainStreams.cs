using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using StreamHouse.Raft.Hosting.Identity;
using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>Receives the frames of a managed host's peers over bare TCP (docs/internals/raft-hosting.md). Thread-safe.</summary>
/// <remarks>gRPC copies each frame three times, and passes it through several threads. Here one thread for each stream waits in the kernel.</remarks>
/// <param name="host">Returns the host for a new stream. Null while none runs.</param>
/// <param name="secret">The secret that a hello must have.</param>
/// <param name="frameBytesMax">A larger frame ends its stream.</param>
internal sealed class PlainStreams(Func<ITransportEvents?> host, string secret, int frameBytesMax) : IDisposable
{
    public const int HelloBytes = SecretAt + 32;

    public static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(2);

    private const int ClusterAt = 14;
    private const int SecretAt = ClusterAt + 100;
    private const int SilenceMillisecondsMax = 30_000;
    private const int BufferBytes = 16 << 10;

    private readonly Dictionary<(NodeId, Lane), Socket> _streams = [];
    private bool _isDisposed;

    /// <summary>The magic number and the version.</summary>
    public static ReadOnlySpan<byte> Magic => "SHRP\u0001"u8;

    public static byte[] EncodeHello(Greeting greeting, Lane lane, string secret)
    {
        byte[] hello = new byte[HelloBytes];
        Magic.CopyTo(hello);
        hello[5] = (byte)lane;
        WriteInt32LittleEndian(hello.AsSpan(6), greeting.From.Value);
        WriteInt32LittleEndian(hello.AsSpan(10), greeting.To.Value);
        Encoding.ASCII.GetBytes(greeting.Cluster, hello.AsSpan(ClusterAt..SecretAt));
        ProofOf(secret).CopyTo(hello, SecretAt);
        return hello;
    }

    public bool HasSecret(ReadOnlySpan<byte> hello) => CryptographicOperations.FixedTimeEquals(hello[SecretAt..], ProofOf(secret));

    /// <summary>Takes over a socket whose hello has been read and has the secret. Returns false if the greeting is refused.</summary>
    /// <param name="socket">It must not have been used asynchronously, or each read would pass through the runtime's event thread.</param>
    public async Task<bool> TryTakeAsync(Socket socket, byte[] hello)
    {
        Greeting greeting = new(
            Encoding.ASCII.GetString(hello.AsSpan(ClusterAt..SecretAt).TrimEnd((byte)0)), new NodeId(ReadInt32LittleEndian(hello.AsSpan(6))),
            new NodeId(ReadInt32LittleEndian(hello.AsSpan(10))), Guid.Empty);
        var lane = (Lane)hello[5];
        if (lane > Lane.Bulk || greeting.From.Value <= 0 || host() is not { } events || await events.OnGreetingAsync(greeting) is not null)
        {
            return false;
        }
        Socket? former;
        lock (_streams)
        {
            if (_isDisposed)
            {
                return false;
            }
            _streams.Remove((greeting.From, lane), out former);
            _streams.Add((greeting.From, lane), socket);
        }
        former?.Dispose();
        new Thread(() => Run(socket, greeting.From, lane, events)) { Name = "raft stream", IsBackground = true }.UnsafeStart();
        return true;
    }

    public void Dispose()
    {
        Socket[] open;
        lock (_streams)
        {
            (_isDisposed, open) = (true, [.. _streams.Values]);
        }
        Array.ForEach(open, socket => socket.Dispose());
    }

    private static byte[] ProofOf(string secret) => SHA256.HashData(Encoding.UTF8.GetBytes(secret));

    private void Run(Socket socket, NodeId from, Lane lane, ITransportEvents events)
    {
        try
        {
            socket.ReceiveTimeout = socket.SendTimeout = SilenceMillisecondsMax;
            Receive(socket, from, events);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or InvalidDataException)
        {
            // The peer is gone, has opened a new stream, or has sent a malformed frame.
        }
        catch (Exception e)
        {
            events.OnFailed(e);
        }
        lock (_streams)
        {
            if (_streams.GetValueOrDefault((from, lane)) == socket)
            {
                _streams.Remove((from, lane));
            }
        }
        socket.Dispose();
    }

    private void Receive(Socket socket, NodeId from, ITransportEvents events)
    {
        (byte[] buffer, int start, int end, long answerAt) = (new byte[BufferBytes], 0, 0, long.MinValue);
        while (true)
        {
            if (Environment.TickCount64 >= answerAt)
            {
                answerAt = Environment.TickCount64 + (long)(PingInterval / 2).TotalMilliseconds;
                socket.Send((ReadOnlySpan<byte>)[1]);
            }
            int length = end - start < LinkQueue.LengthBytes ? 0 : ReadInt32LittleEndian(buffer.AsSpan(start));
            int needed = LinkQueue.LengthBytes + ((uint)length <= frameBytesMax ? length : throw new InvalidDataException("A frame is too large."));
            if (end - start >= needed)
            {
                // A ping proves only the connection, so the host does not see it.
                if (length > 0 ? !events.OnFrame(from, buffer.AsSpan(start + LinkQueue.LengthBytes, length)) : host() != events)
                {
                    return;
                }
                start += needed;
                continue;
            }
            if (start > 0 || needed > buffer.Length)
            {
                bool fits = needed <= buffer.Length && buffer.Length <= LinkQueue.KeptBytesMax;
                byte[] next = fits ? buffer : GC.AllocateUninitializedArray<byte>(needed + (needed / 4) + BufferBytes);
                buffer.AsSpan(start..end).CopyTo(next);
                (buffer, start, end) = (next, 0, end - start);
            }

            // Reading far beyond this frame would only leave more bytes to move.
            int read = socket.Receive(buffer.AsSpan(end..Math.Min(buffer.Length, needed + BufferBytes)));
            if (read == 0)
            {
                return;
            }
            end += read;
        }
    }
}
