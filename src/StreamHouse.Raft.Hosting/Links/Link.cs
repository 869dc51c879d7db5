using System.Net.Security;
using System.Security.Authentication;
using System.Text;
using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamHouse.Raft.Hosting.Links;

/// <summary>An encrypted connection that carries frames (docs/internals/links.md). One caller reads; any thread may send.</summary>
/// <remarks>A broken link throws nothing. Its reader sees the end, and later frames are dropped.</remarks>
internal sealed class Link(LinkTls tls) : IDisposable
{
    /// <summary>Each frame begins with the length of the rest. An empty one is a ping.</summary>
    public const int LengthBytes = sizeof(int);

    /// <summary>A link ends after this many pings of its own without a byte from the other end.</summary>
    public const int SilentPingsMax = 5;

    /// <summary>Bounds a hello and an answer.</summary>
    private const int NoteBytesMax = 4 << 10;

    private static readonly byte[] Ping = new byte[LengthBytes];

    private readonly SemaphoreSlim _turn = new(1);
    private readonly byte[] _length = new byte[LengthBytes];
    private Timer? _pings;
    private int _silentPings;

    /// <summary>Names the format and its version in the TLS handshake.</summary>
    public static SslApplicationProtocol Protocol { get; } = new("streamhouse-link/1");

    /// <summary>Runs with each ping, on a thread of the pool.</summary>
    public Action? OnPing { get; set; }

    /// <inheritdoc cref="LinkSocket.Blocks"/>
    public bool Blocks { get => tls.Socket.Blocks; set => tls.Socket.Blocks = value; }

    /// <summary>Starts the pings. A network that drops packets resets nothing, so only their absence ends such a link.</summary>
    public void KeepAlive(TimeSpan interval)
    {
        // The timer does not repeat by itself. After a pause of this process, the overdue pings would count as the other end's silence.
        _pings = new(_ =>
        {
            PingOrEnd();
            _pings!.Change(interval, Timeout.InfiniteTimeSpan);
        });
        _pings.Change(interval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Waits for the next frame, and returns its length. 0 at the end of the link.</summary>
    /// <exception cref="InvalidDataException">The frame is larger than <paramref name="bytesMax"/>.</exception>
    public async ValueTask<int> ReadLengthAsync(int bytesMax)
    {
        while (await TryFillAsync(_length).ConfigureAwait(false))
        {
            int length = ReadInt32LittleEndian(_length);
            if (length != 0)
            {
                return (uint)length <= bytesMax ? length : throw new InvalidDataException("A frame is too large.");
            }
        }
        return 0;
    }

    /// <summary>Reads a part of a frame. Returns false if the link ends first.</summary>
    public async ValueTask<bool> TryFillAsync(Memory<byte> target)
    {
        try
        {
            for (int read = 1; !target.IsEmpty && read > 0; target = target[read..])
            {
                read = await tls.ReadAsync(target).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (IsBroken(e))
        {
            Break();
        }
        return target.IsEmpty;
    }

    /// <summary>Reads a small frame. Empty at the end of the link.</summary>
    /// <exception cref="InvalidDataException">The frame is not small.</exception>
    public async Task<byte[]> ReadNoteAsync()
    {
        byte[] note = new byte[await ReadLengthAsync(NoteBytesMax).ConfigureAwait(false)];
        return await TryFillAsync(note).ConfigureAwait(false) ? note : [];
    }

    public ValueTask SendNoteAsync(byte[] note)
    {
        byte[] frame = [.. Ping, .. note];
        WriteInt32LittleEndian(frame, note.Length);
        return SendAsync(frame, []);
    }

    /// <summary>Accepts a hello with <see cref="LinkFault.None"/>, or tells the other end why its link ends.</summary>
    public ValueTask AnswerAsync(LinkFault fault, string reason = "") => SendNoteAsync([(byte)fault, .. Encoding.UTF8.GetBytes(reason)]);

    /// <summary>Reads the result of <see cref="AnswerAsync"/>. Null at the end of the link.</summary>
    public async Task<LinkFailure?> ReadAnswerAsync()
    {
        try
        {
            return await ReadNoteAsync().ConfigureAwait(false) is [byte fault, .. byte[] reason]
                ? new((LinkFault)fault, Encoding.UTF8.GetString(reason))
                : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Sends a frame after the earlier ones. It never blocks, and reads the memory until the task has ended.</summary>
    /// <param name="start">Begins with the frame's length.</param>
    /// <param name="rest">The further pieces.</param>
    /// <param name="ct">Cancels only the wait for earlier frames. Nothing was sent then.</param>
    public async ValueTask SendAsync(ReadOnlyMemory<byte> start, IReadOnlyList<ReadOnlyMemory<byte>> rest, CancellationToken ct = default)
    {
        await _turn.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            await tls.GatherAsync(start).ConfigureAwait(false);
            for (int i = 0; i < rest.Count; i++)
            {
                await tls.GatherAsync(rest[i]).ConfigureAwait(false);
            }
            await tls.Socket.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception e) when (IsBroken(e))
        {
            Break();
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <inheritdoc cref="LinkSocket.Break"/>
    public void Break() => tls.Socket.Break();

    public void Dispose()
    {
        _pings?.Dispose();
        tls.Dispose();
    }

    // A disposed stream throws an InvalidOperationException.
    private static bool IsBroken(Exception e) => e is IOException or AuthenticationException or InvalidOperationException;

    private void PingOrEnd()
    {
        _silentPings = tls.Socket.HasHeard() ? 0 : _silentPings + 1;
        if (_silentPings >= SilentPingsMax)
        {
            Break();
        }
        else if (_turn.CurrentCount > 0)
        {
            _ = SendAsync(Ping, []).AsTask();
        }
        OnPing?.Invoke();
    }
}
