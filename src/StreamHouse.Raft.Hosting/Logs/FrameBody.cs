using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>Collects the records of one frame. Large payloads are not copied, because the file takes the body in pieces.</summary>
internal sealed class FrameBody
{
    private const int CopiedBytesMax = 2048;
    private const int KeptBytesMax = 8 << 20;

    private readonly List<(int At, ReadOnlyMemory<byte> Payload)> _large = [];
    private readonly List<ReadOnlyMemory<byte>> _pieces = [];
    private readonly byte[] _oldestFile = new byte[sizeof(long)];
    private ArrayBufferWriter<byte> _copied = new();

    public long Bytes { get; private set; }

    public void Add(in LogRecord record)
    {
        Bytes += RecordFormat.SizeOf(record);
        RecordFormat.WriteHeader(_copied, record);
        if (record.Payload.Length > CopiedBytesMax)
        {
            _large.Add((_copied.WrittenCount, record.Payload));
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
        int start = 0;
        foreach ((int at, ReadOnlyMemory<byte> payload) in _large)
        {
            _pieces.AddRange(_copied.WrittenMemory[start..at], payload);
            start = at;
        }
        _pieces.Add(_copied.WrittenMemory[start..]);
        file.Append(CollectionsMarshal.AsSpan(_pieces));
        _pieces.Clear();
        _large.Clear();
        (Bytes, _copied) = (0, _copied.Capacity > KeptBytesMax ? new() : _copied);
        _copied.ResetWrittenCount();
    }
}
