using System.Buffers;
using StreamHouse.Raft.Hosting.Liveness;
using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>The first byte of each item of a frame. The numbers are part of the wire format (docs/internals/raft-hosting.md).</summary>
internal enum ItemKind : byte
{
    Heartbeat = 1,
    Nudge = 2,
    Message = 3,

    /// <summary>A message, followed by the numbers of the sending and the receiving replica. In a plain message both are 1.</summary>
    NumberedMessage = 4,
}

/// <summary>An item that writes itself into the queue of a link.</summary>
internal interface IOutgoing
{
    /// <summary>About what the item takes in a frame.</summary>
    long Bytes { get; }

    /// <summary>The entries that the item refers to until it is in a frame.</summary>
    ReadOnlySpan<Entry> Entries => default;

    /// <param name="queue">Takes the bytes.</param>
    /// <param name="referring">The frame that the queue belongs to, if it may refer to entries.</param>
    void WriteTo(ArrayBufferWriter<byte> queue, OutgoingFrame? referring = null);
}

internal readonly struct OutgoingHeartbeat(Heartbeat heartbeat) : IOutgoing
{
    public long Bytes => 6;

    public void WriteTo(ArrayBufferWriter<byte> queue, OutgoingFrame? referring = null)
    {
        Span<byte> bytes = queue.GetSpan(6);
        bytes[0] = (byte)ItemKind.Heartbeat;
        bytes[1] = (byte)((heartbeat.IsAble ? 1 : 0) | (heartbeat.CanServe ? 2 : 0) | (heartbeat.SharesGroup ? 4 : 0));
        WriteInt32LittleEndian(bytes[2..], heartbeat.NextMilliseconds);
        queue.Advance(6);
    }
}

/// <summary>Tells a member that the sender knows no leader of the group.</summary>
internal readonly struct OutgoingNudge(long group) : IOutgoing
{
    public long Bytes => 9;

    public void WriteTo(ArrayBufferWriter<byte> queue, OutgoingFrame? referring = null)
    {
        Span<byte> bytes = queue.GetSpan(9);
        bytes[0] = (byte)ItemKind.Nudge;
        WriteInt64LittleEndian(bytes[1..], group);
        queue.Advance(9);
    }
}

/// <summary>A message of the core. The stream's greeting has named cluster, sender and receiver.</summary>
internal readonly struct OutgoingMessage(long group, Message message) : IOutgoing
{
    public const int EntryHeaderBytes = 17;
    public const int HeaderBytes = 62;

    public ReadOnlySpan<Entry> Entries => message.Entries.Span;

    public long Bytes
    {
        get
        {
            long bytes = HeaderBytes + (message.Snapshot?.Data.Length ?? 0);
            foreach (ref readonly Entry entry in message.Entries.Span)
            {
                bytes += EntryHeaderBytes + entry.Data.Length;
            }
            return bytes;
        }
    }

    public void WriteTo(ArrayBufferWriter<byte> queue, OutgoingFrame? referring = null)
    {
        Span<byte> bytes = queue.GetSpan(HeaderBytes);
        bool isNumbered = message.From.Disk > 1 || message.To.Disk > 1;
        (bytes[0], bytes[9]) = ((byte)(isNumbered ? ItemKind.NumberedMessage : ItemKind.Message), (byte)message.Kind);
        WriteInt64LittleEndian(bytes[1..], group);
        WriteInt64LittleEndian(bytes[10..], message.Term);
        WriteInt64LittleEndian(bytes[18..], message.Index);
        WriteInt64LittleEndian(bytes[26..], message.LogTerm);
        WriteInt64LittleEndian(bytes[34..], message.Commit);
        WriteInt64LittleEndian(bytes[42..], message.Hint);
        WriteInt64LittleEndian(bytes[50..], message.Sequence);
        WriteInt32LittleEndian(bytes[58..], message.Entries.Length);
        queue.Advance(HeaderBytes);
        foreach (ref readonly Entry entry in message.Entries.Span)
        {
            bytes = queue.GetSpan(EntryHeaderBytes);
            WriteInt64LittleEndian(bytes, entry.Term);
            bytes[8] = (byte)entry.Kind;
            WriteUInt32LittleEndian(bytes[9..], entry.Checksum);
            WriteInt32LittleEndian(bytes[13..], entry.Data.Length);
            queue.Advance(EntryHeaderBytes);
            if (referring?.TryRefer(entry.Data) != true)
            {
                entry.Data.Span.CopyTo(queue.GetSpan(entry.Data.Length));
                queue.Advance(entry.Data.Length);
            }
        }
        if (message.Snapshot is { } snapshot)
        {
            bytes = queue.GetSpan(20);
            WriteInt64LittleEndian(bytes, snapshot.Index);
            WriteInt64LittleEndian(bytes[8..], snapshot.Term);
            WriteUInt32LittleEndian(bytes[16..], snapshot.Checksum);
            queue.Advance(20);
            WriteBlock(queue, snapshot.Membership.Encode());
            WriteBlock(queue, snapshot.Data.Span);
        }
        if (isNumbered)
        {
            bytes = queue.GetSpan(8);
            WriteUInt32LittleEndian(bytes, message.From.Disk);
            WriteUInt32LittleEndian(bytes[4..], message.To.Disk);
            queue.Advance(8);
        }
    }

    private static void WriteBlock(ArrayBufferWriter<byte> queue, ReadOnlySpan<byte> block)
    {
        WriteInt32LittleEndian(queue.GetSpan(sizeof(int)), block.Length);
        queue.Advance(sizeof(int));
        queue.Write(block);
    }
}
