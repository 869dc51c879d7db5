using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using StreamHouse.Checksums;

namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>Collects the records of one frame. Large payloads are not copied, because the file takes the body in pieces.</summary>
internal sealed class FrameBody
{
    private const int CopiedBytesMax = 2048;
    private const int KeptBytesMax = 8 << 20;

    private readonly List<(int At, LogRecord Record)> _large = [];
    private readonly List<ReadOnlyMemory<byte>> _pieces = [];
    private readonly byte[] _oldestFile = new byte[sizeof(long)];
    private ArrayBufferWriter<byte> _copied = new();

    public long Bytes { get; private set; }

    /// <summary>See <see cref="FileLog.HasVerifiedEntries"/>.</summary>
    public bool HasVerifiedEntries { get; set; }

    public void Add(in LogRecord record)
    {
        Bytes += RecordFormat.SizeOf(record);
        RecordFormat.WriteHeader(_copied, record);
        if (record.Payload.Length > CopiedBytesMax)
        {
            _large.Add((_copied.WrittenCount, record));
        }
        else
        {
            _copied.Write(record.Payload.Span);
        }
    }

    /// <summary>Appends the frame to a file, and forgets its records.</summary>
    /// <param name="oldestFile">The oldest file that is still needed. The body begins with it, so that recovery notices its loss.</param>
    public void WriteTo(LogFile file, long oldestFile)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_oldestFile, oldestFile);
        _pieces.Add(_oldestFile);
        (int start, uint checksum) = (0, FrameHeader.Checksum(_oldestFile));
        foreach ((int at, LogRecord record) in _large)
        {
            _pieces.AddRange(_copied.WrittenMemory[start..at], record.Payload);
            checksum = AddPayload(FrameHeader.Checksum(_copied.WrittenSpan[start..at], checksum), record);
            start = at;
        }
        _pieces.Add(_copied.WrittenMemory[start..]);
        file.Append(FrameHeader.Checksum(_copied.WrittenSpan[start..], checksum), CollectionsMarshal.AsSpan(_pieces));
        _pieces.Clear();
        _large.Clear();
        (Bytes, _copied) = (0, _copied.Capacity > KeptBytesMax ? new() : _copied);
        _copied.ResetWrittenCount();
    }

    private uint AddPayload(uint checksum, in LogRecord record)
    {
        if (!HasVerifiedEntries || record.Kind != LogRecordKind.Entry)
        {
            return FrameHeader.Checksum(record.Payload.Span, checksum);
        }

        // An entry's checksum also covers its other fields. A CRC is linear, so the checksum of those alone cancels them.
        uint fields = Entry.Create(record.Index, record.Term, (EntryKind)(record.Detail >> 32), default).Checksum;
        return Crc32C.Combine(checksum ^ fields, (uint)record.Detail, record.Payload.Length);
    }
}
