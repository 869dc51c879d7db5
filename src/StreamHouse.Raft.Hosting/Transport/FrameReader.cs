using StreamHouse.Raft.Hosting.Liveness;
using StreamHouse.Raft.Hosting.Pooling;
using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>Reads the items of a frame. It checks every length before it allocates, and throws <see cref="InvalidDataException"/>.</summary>
/// <param name="pool">Gives the entries their memory. The caller must release them.</param>
internal ref struct FrameReader(ReadOnlySpan<byte> frame, EntryPool? pool = null, NodeId from = default)
{
    /// <summary>What <see cref="PeekFirstEntryBytes"/> needs of a frame.</summary>
    public const int PeekedBytes = OutgoingMessage.HeaderBytes + OutgoingMessage.EntryHeaderBytes;

    /// <summary>The longest interval that any valid tick gives.</summary>
    private const int HeartbeatMillisecondsMax = Pacemaker.IdleHeartbeatTicks * 60_000;

    private ReadOnlySpan<byte> _rest = frame;

    /// <summary>The frame, if it lies in a slab. Its commands then refer to it, and are not copied.</summary>
    public ReadOnlyMemory<byte> Rented { get; init; }

    public readonly int RemainingBytes => _rest.Length;

    /// <summary>Returns the size that the frame claims for its first entry, or 0 if it does not begin with one.</summary>
    public static int PeekFirstEntryBytes(ReadOnlySpan<byte> start)
    {
        bool isMessage = (ItemKind)start[0] is ItemKind.Message or ItemKind.NumberedMessage;
        int count = ReadInt32LittleEndian(start[(OutgoingMessage.HeaderBytes - sizeof(int))..]);
        return isMessage && count > 0 ? ReadInt32LittleEndian(start[(PeekedBytes - sizeof(int))..]) : 0;
    }

    public ItemKind ReadKind() =>
        (ItemKind)Take(1)[0] is var kind and >= ItemKind.Heartbeat and <= ItemKind.NumberedMessage ? kind : throw Malformed("an unknown item");

    public long ReadNumber() => ReadInt64LittleEndian(Take(sizeof(long)));

    public Heartbeat ReadHeartbeat()
    {
        byte flags = Take(1)[0];
        int next = ReadInt() is var interval and > 0 and <= HeartbeatMillisecondsMax ? interval : throw Malformed("an impossible interval");
        return new((flags & 1) != 0, next) { CanServe = (flags & 2) != 0, SharesGroup = (flags & 4) != 0 };
    }

    /// <summary>Reads the number of a node's replica, if this kind of item has one.</summary>
    public ReplicaId ReadReplica(ItemKind kind, NodeId node) =>
        kind == ItemKind.NumberedMessage ? new((uint)node.Value, (uint)ReadInt()) : node.Replica;

    /// <summary>Reads a message without its addresses. The core checks what the fields mean.</summary>
    public Message ReadMessage()
    {
        Message message = new()
        {
            Kind = (MessageKind)Take(1)[0],
            Term = ReadNumber(),
            Index = ReadNumber(),
            LogTerm = ReadNumber(),
            Commit = ReadNumber(),
            Hint = ReadNumber(),
            Sequence = ReadNumber(),
        };
        int count = ReadInt();
        if (count < 0 || count > _rest.Length / OutgoingMessage.EntryHeaderBytes)
        {
            throw Malformed("more entries than bytes");
        }
        Entry[]? entries = count == 0 ? null : ReadEntries(message.Index, count);
        try
        {
            return message with { Entries = entries, Snapshot = message.Kind == MessageKind.Snapshot ? ReadSnapshot() : null };
        }
        catch (InvalidDataException)
        {
            EntrySlab.ReleaseAll(entries);
            throw;
        }
    }

    private static InvalidDataException Malformed(string problem) => new($"A frame contains {problem}. Check that all nodes run the same version.");

    /// <summary>Takes the entries out of the frame. Without a pool, they share one array.</summary>
    private Entry[] ReadEntries(long previousIndex, int count)
    {
        ReadOnlySpan<byte> start = _rest;
        for (int i = 0; i < count; i++)
        {
            Take(OutgoingMessage.EntryHeaderBytes - sizeof(int));
            Take(ReadInt());
        }
        Memory<byte> shared = pool is null ? GC.AllocateUninitializedArray<byte>(start.Length - _rest.Length) : default;
        var entries = new Entry[count];
        _rest = start;
        for (int i = 0; i < count; i++)
        {
            (long term, var kind, uint checksum, int bytes) = (ReadNumber(), (EntryKind)Take(1)[0], (uint)ReadInt(), ReadInt());
            ReadOnlyMemory<byte> data = pool is null ? CopyTo(shared.Slice(start.Length - _rest.Length, bytes))
                : kind != EntryKind.Command ? CopyTo(new byte[bytes])
                : MayStay(bytes) ? Keep(bytes)
                : CopyTo(pool.Rent(from, bytes));
            entries[i] = new(previousIndex + 1 + i, term, kind, data, checksum);
        }
        return entries;
    }

    // A small entry must not hold an oversized frame, because the pool does not limit those.
    private readonly bool MayStay(int bytes) =>
        !Rented.IsEmpty && bytes >= EntryPool.PooledBytesMin && pool!.IsOversized(bytes) == pool.IsOversized(Rented.Length);

    private Memory<byte> CopyTo(Memory<byte> target)
    {
        Take(target.Length).CopyTo(target.Span);
        return target;
    }

    private ReadOnlyMemory<byte> Keep(int bytes)
    {
        ReadOnlyMemory<byte> data = Rented.Slice(Rented.Length - _rest.Length, bytes);
        Take(bytes);
        EntrySlab.Of(data)!.Retain();
        return data;
    }

    private Snapshot ReadSnapshot()
    {
        (long index, long term, uint checksum) = (ReadNumber(), ReadNumber(), (uint)ReadInt());
        return Membership.TryDecode(Take(ReadInt()), out Membership? membership)
            ? new(index, term, membership, Take(ReadInt()).ToArray(), checksum)
            : throw Malformed("an invalid membership");
    }

    private int ReadInt() => ReadInt32LittleEndian(Take(sizeof(int)));

    private ReadOnlySpan<byte> Take(int count)
    {
        ReadOnlySpan<byte> taken = (uint)count <= (uint)_rest.Length ? _rest[..count] : throw Malformed("an item that is cut short");
        _rest = _rest[count..];
        return taken;
    }
}
