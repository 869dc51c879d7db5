using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Records;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>The kinds of <see cref="TailEntry"/>. The numbers are stored.</summary>
internal enum TailEntryKind : byte
{
    /// <summary>A writer begins its epoch. The offset is the manifest's end.</summary>
    Open = 1,

    /// <summary>A batch of a writer. The offset is its first one.</summary>
    Batch = 2,

    /// <summary>The manifest has reached the offset.</summary>
    Tiered = 3,

    /// <summary>The data of a snapshot: an empty tail with this epoch, which ends at the offset.</summary>
    Snapshot = 4,
}

/// <summary>An entry of a partition's Raft log. See docs/internals/formats.md.</summary>
internal readonly record struct TailEntry(TailEntryKind Kind, long Epoch, long Offset, ReadOnlyMemory<byte> Batch = default)
{
    public const int HeaderBytes = 2 + (2 * sizeof(long));

    private const byte Version = 1;

    /// <summary>The offset after a batch's last record.</summary>
    public long EndOffset => Offset + new RecordBatchView(Batch.Span).OffsetCount;

    private MemoryManager<byte>? Manager => MemoryMarshal.TryGetMemoryManager(Batch, out MemoryManager<byte>? manager) ? manager : null;

    /// <exception cref="InvalidOperationException">A newer program wrote the entry.</exception>
    public static TailEntry Decode(ReadOnlyMemory<byte> entry)
    {
        ReadOnlySpan<byte> bytes = entry.Span;
        return bytes.Length < HeaderBytes || bytes[0] != Version || bytes[1] is < (byte)TailEntryKind.Open or > (byte)TailEntryKind.Snapshot
            ? throw new InvalidOperationException("A replica has an entry in an unknown format. Start the newer program that wrote it.")
            : new(
                (TailEntryKind)bytes[1], BinaryPrimitives.ReadInt64LittleEndian(bytes[2..]), BinaryPrimitives.ReadInt64LittleEndian(bytes[10..]),
                entry[HeaderBytes..]);
    }

    /// <summary>Keeps a pooled batch from being reused until <see cref="Release"/>.</summary>
    public void Retain() => Manager?.Pin();

    public void Release() => Manager?.Unpin();

    /// <summary>Copies the entry into memory of the host, or else of the heap.</summary>
    public Memory<byte> Encode(IReplicaHost? host = null)
    {
        Memory<byte> entry = host?.RentEntry(HeaderBytes + Batch.Length) ?? new byte[HeaderBytes + Batch.Length];
        Span<byte> bytes = entry.Span;
        (bytes[0], bytes[1]) = (Version, (byte)Kind);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[2..], Epoch);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[10..], Offset);
        Batch.Span.CopyTo(bytes[HeaderBytes..]);
        return entry;
    }
}
