using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using StreamHouse.Raft.Hosting.Identity;
using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>Receives the frames of peers over bare TCP (docs/internals/raft-hosting.md). Thread-safe.</summary>
/// <remarks>gRPC copies each frame three times, and passes it through several threads. Here one thread for each stream waits in the kernel.</remarks>
/// <param name="findHost">Finds a running host by its number.</param>
/// <param name="secret">The secret that a hello must have.</param>
/// <param name="frameBytesMax">A larger frame ends its stream.</param>
internal sealed class PlainStreams(Func<byte, ITransportEvents?> findHost, string secret, int frameBytesMax) : IDisposable
{
    public const int HelloBytes = SecretAt + 32;

    /// <summary>The answer to an accepted hello, and now and then to frames.</summary>
    public const byte Accepted = 1;

    /// <summary>The answer to a hello for a host that does not run.</summary>
    public const byte NoHost = 2;

    /// <summary>The host number of a stream that carries calls instead of Raft's frames.</summary>
    private const byte CallsHost = byte.MaxValue;

    public static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(2);

    private const int ClusterAt = 14;
    private const int DiskAt = ClusterAt + 100;
    private const int HostAt = DiskAt + 16;
    private const int SecretAt = HostAt + 2;
    private const int SilenceMillisecondsMax = 30_000;

    private readonly Dictionary<long, Socket> _streams = [];
    private bool _isDisposed;

    /// <summary>The magic number and the version.</summary>
    public static ReadOnlySpan<byte> Magic => "SHRP\u0001"u8;

    /// <summary>Takes over a stream of calls, and answers its hello. Returns false to refuse it.</summary>
    public Func<Socket, bool>? TakeCalls { get; init; }

    public static byte[] EncodeHelloOfCalls(string secret) => EncodeHello(CallsHost, new("", default, default, default), Lane.Control, secret);

    public static byte[] EncodeHello(byte host, Greeting greeting, Lane lane, string secret)
    {
        byte[] hello = new byte[HelloBytes];
        Magic.CopyTo(hello);
        hello[5] = (byte)lane;
        WriteInt32LittleEndian(hello.AsSpan(6), greeting.From.Value);
        WriteInt32LittleEndian(hello.AsSpan(10), greeting.To.Value);
        Encoding.ASCII.GetBytes(greeting.Cluster, hello.AsSpan(ClusterAt..DiskAt));
        greeting.Disk.TryWriteBytes(hello.AsSpan(DiskAt));
        hello[HostAt] = host;

        // The web server of an older node waits for the end of a line before it refuses the hello.
        hello[HostAt + 1] = (byte)'\n';
        ProofOf(secret).CopyTo(hello, SecretAt);
        return hello;
    }

    public bool HasSecret(ReadOnlySpan<byte> hello) => CryptographicOperations.FixedTimeEquals(hello[SecretAt..], ProofOf(secret));

    /// <summary>Takes over a socket whose hello has been read and has the secret. Returns false if the greeting is refused.</summary>
    /// <param name="socket">It must not have been used asynchronously, or each read would pass through the runtime's event thread.</param>
    public async Task<bool> TryTakeAsync(Socket socket, byte[] hello)
    {
        if (hello[HostAt] == CallsHost && TakeCalls is not null)
        {
            return TakeCalls(socket);
        }
        Greeting greeting = new(
            Encoding.ASCII.GetString(hello.AsSpan(ClusterAt..DiskAt).TrimEnd((byte)0)), new NodeId(ReadInt32LittleEndian(hello.AsSpan(6))),
            new NodeId(ReadInt32LittleEndian(hello.AsSpan(10))), new Guid(hello.AsSpan(DiskAt..HostAt)));
        StreamKey key = new(hello[HostAt], greeting.From, (Lane)hello[5]);
        if (findHost(key.Host) is not { } events)
        {
            socket.Send((ReadOnlySpan<byte>)[NoHost]);
            return false;
        }
        if (key.Lane > Lane.Bulk || key.From.Value <= 0 || await events.OnGreetingAsync(greeting) is not null)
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
            _streams.Remove(key.Number, out former);
            _streams.Add(key.Number, socket);
        }
        former?.Dispose();
        new Thread(() => Run(socket, key, events)) { Name = "raft stream", IsBackground = true }.UnsafeStart();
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

    private void Run(Socket socket, StreamKey key, ITransportEvents events)
    {
        try
        {
            socket.ReceiveTimeout = socket.SendTimeout = SilenceMillisecondsMax;
            new PlainReceiver(socket, key.From, events, frameBytesMax).Run(() => findHost(key.Host) == events);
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
            if (_streams.TryGetValue(key.Number, out Socket? current) && current == socket)
            {
                _streams.Remove(key.Number);
            }
        }
        socket.Dispose();
    }

    private readonly record struct StreamKey(byte Host, NodeId From, Lane Lane)
    {
        /// <summary>A dictionary with this key is compiled ahead of time. The runtime would compile one for the struct when the first peer dies.</summary>
        public long Number => ((long)From.Value << 16) | ((long)Host << 8) | (byte)Lane;
    }
}
