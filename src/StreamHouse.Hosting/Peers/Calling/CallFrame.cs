using System.Text;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Replication.Ports;
using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamHouse.Hosting.Peers.Calling;

/// <summary>What a frame of a link for calls carries. The numbers are part of the wire format.</summary>
internal enum CallKind : byte
{
    Call = 0,
    Reply = 1,

    /// <summary>The reply of a server that does not serve the call now. The call has had no effect.</summary>
    NotTaken = 2,

    /// <summary>The caller has given up. The call still gets its reply.</summary>
    Cancel = 3,
}

/// <summary>The links for calls to one server. No call waits behind those of another lane. The numbers are part of the wire format.</summary>
internal enum CallLane : byte
{
    /// <summary>Small writes of the metadata, claims and markers. Each end has a thread for them.</summary>
    Quick = 0,
    Control = 1,

    /// <summary>Writes of objects.</summary>
    Storing = 2,

    /// <summary>Reads of objects and files.</summary>
    Reading = 3,
}

/// <summary>The header of a frame (docs/internals/links.md).</summary>
/// <param name="Kind">What the frame carries.</param>
/// <param name="Number">Pairs a reply with its call.</param>
/// <param name="Name">Names a call. Empty in all other frames.</param>
internal readonly record struct CallFrame(CallKind Kind, int Number, string Name = "")
{
    /// <summary>The size of the buffer for <see cref="ReadAsync"/>.</summary>
    public const int HeaderBytesMax = FixedBytes + byte.MaxValue;

    public const int ContentBytesMax = int.MaxValue - 1024;

    private const int FixedBytes = 6;

    /// <summary>Content up to this size is copied behind its header, so that they share a TLS record.</summary>
    private const int JoinedBytesMax = 16 << 10;

    /// <summary>Of a received frame: the bytes that follow.</summary>
    public int Length { get; init; }

    public static int LengthOf(IReadOnlyList<ReadOnlyMemory<byte>> content)
    {
        int length = 0;
        for (int i = 0; i < content.Count; i++)
        {
            length = checked(length + content[i].Length);
        }
        return length;
    }

    /// <summary>Returns the next header. Null if the link has ended.</summary>
    /// <exception cref="InvalidDataException">The frame is malformed.</exception>
    public static async ValueTask<CallFrame?> ReadAsync(Link link, byte[] buffer)
    {
        int length = await link.ReadLengthAsync(ContentBytesMax + HeaderBytesMax);
        if (length == 0 || !await link.TryFillAsync(buffer.AsMemory(0, Math.Min(length, FixedBytes))))
        {
            return null;
        }
        int nameBytes = buffer[5];
        if (length < FixedBytes + nameBytes || (CallKind)buffer[4] > CallKind.Cancel)
        {
            throw new InvalidDataException("A frame has no valid header.");
        }
        return !await link.TryFillAsync(buffer.AsMemory(FixedBytes, nameBytes)) ? null
            : new((CallKind)buffer[4], ReadInt32LittleEndian(buffer), Encoding.ASCII.GetString(buffer, FixedBytes, nameBytes))
            {
                Length = length - FixedBytes - nameBytes,
            };
    }

    /// <summary>Reads the content of a received frame. Null if the link has ended.</summary>
    public async ValueTask<RentedBytes?> ReadContentAsync(Link link)
    {
        RentedBytes content = new(Length);
        if (await link.TryFillAsync(content.Memory))
        {
            return content;
        }
        content.Dispose();
        return null;
    }

    /// <inheritdoc cref="Link.SendAsync"/>
    public async Task SendAsync(Link link, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct = default)
    {
        int length = LengthOf(content);
        bool joins = length <= JoinedBytesMax;
        int end = Link.LengthBytes + FixedBytes + Name.Length;
        using RentedBytes start = new(end + (joins ? length : 0));
        WriteHeader(start.Memory.Span, length);
        for (int i = 0; joins && i < content.Count; end += content[i++].Length)
        {
            content[i].CopyTo(start.Memory[end..]);
        }
        await link.SendAsync(start.Memory, joins ? [] : content, ct).ConfigureAwait(false);
    }

    private void WriteHeader(Span<byte> bytes, int contentBytes)
    {
        WriteInt32LittleEndian(bytes, FixedBytes + Name.Length + contentBytes);
        bytes = bytes[Link.LengthBytes..];
        WriteInt32LittleEndian(bytes, Number);
        (bytes[4], bytes[5]) = ((byte)Kind, checked((byte)Name.Length));
        Encoding.ASCII.GetBytes(Name, bytes[FixedBytes..]);
    }
}
