using System.Buffers;
using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>The bytes of a record in the body of a frame (docs/internals/raft-hosting.md).</summary>
internal static class RecordFormat
{
    public const int HeaderBytes = 37;

    public static int SizeOf(in LogRecord record) => HeaderBytes + record.Payload.Length;

    public static void WriteHeader(ArrayBufferWriter<byte> body, in LogRecord record)
    {
        Span<byte> bytes = body.GetSpan(HeaderBytes);
        WriteInt32LittleEndian(bytes, record.Payload.Length);
        bytes[4] = (byte)record.Kind;
        WriteInt64LittleEndian(bytes[5..], record.Group);
        WriteInt64LittleEndian(bytes[13..], record.Term);
        WriteInt64LittleEndian(bytes[21..], record.Index);
        WriteInt64LittleEndian(bytes[29..], record.Detail);
        body.Advance(HeaderBytes);
    }

    /// <summary>Reads the first record of a body whose checksum is right. The payload is a copy, so that it does not pin the whole file.</summary>
    public static LogRecord Read(ref ReadOnlySpan<byte> body)
    {
        LogRecord record = new(
            ReadInt64LittleEndian(body[5..]), (LogRecordKind)body[4], ReadInt64LittleEndian(body[13..]), ReadInt64LittleEndian(body[21..]),
            ReadInt64LittleEndian(body[29..]), body.Slice(HeaderBytes, ReadInt32LittleEndian(body)).ToArray());
        body = body[SizeOf(record)..];
        return record;
    }
}
