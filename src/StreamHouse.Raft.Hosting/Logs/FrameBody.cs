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

    private readonly List<(int At, LogRecord Record, bool IsVerified)> _large = [];
    private readonly List<ReadOnlyMemory<byte>> _pieces = [];
    private readonly byte[] _oldestFile = new byte[sizeof(long)];
    private ArrayBufferWriter<byte> _copied = new();

    public long Bytes { get; private set; }

    /// <param name="isVerified">See <see cref="FileLog.HasVerifiedEntries"/>.</param>
    public void Add(in LogRecord record, bool isVerified)
    {
        Bytes += RecordFormat.SizeOf(record);
        RecordFormat.WriteHeader(_copied, record);
        if (record.Payload.Length > CopiedBytesMax)
        {
            _large.Add((_copied.WrittenCount, record, isVerified && record.Kind == LogRecordKind.Entry));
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
        foreach ((int at, LogRecord record, bool isVerified) in _large)
        {
            _pieces.AddRange(_copied.WrittenMemory[start..at], record.Payload);
            checksum = FrameHeader.Checksum(_copied.WrittenSpan[start..at], checksum);
            checksum = isVerified ? AddEntry(checksum, record) : FrameHeader.Checksum(record.Payload.Span, checksum);
            start = at;
        }
        _pieces.Add(_copied.WrittenMemory[start..]);
        file.Append(FrameHeader.Checksum(_copied.WrittenSpan[start..], checksum), CollectionsMarshal.AsSpan(_pieces));
        _pieces.Clear();
        _large.Clear();
        (Bytes, _copied) = (0, _copied.Capacity > KeptBytesMax ? new() : _copied);
        _copied.ResetWrittenCount();
    }

    // An entry's checksum also covers its other fields. A CRC is linear, so the checksum of those alone cancels them.
    private static uint AddEntry(uint checksum, in LogRecord record)
    {
        uint fields = Entry.Create(record.Index, record.Term, (EntryKind)(record.Detail >> 32), default).Checksum;
        return Crc32C.Combine(checksum ^ fields, (uint)record.Detail, record.Payload.Length);
    }
}
