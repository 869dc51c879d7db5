using StreamHouse.Checksums;
using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>The kinds of frames. The numbers are part of the file format.</summary>
internal enum FrameKind : byte
{
    /// <summary>The first frame of a file. Its body is the file's number and size.</summary>
    Start = 1,

    /// <summary>The records of one write.</summary>
    Records = 2,

    /// <summary>The end of the log. The next frame overwrites it.</summary>
    End = 3,

    /// <summary>The end of a file. The log continues in the next file.</summary>
    Continued = 4,
}

/// <summary>The header of a frame (docs/internals/raft-hosting.md).</summary>
/// <param name="Salt">The file's random number. It keeps a payload from posing as a frame.</param>
internal readonly record struct FrameHeader(FrameKind Kind, long Salt, int Position, int BodyBytes, uint BodyChecksum)
{
    public const int Bytes = 32;
    public const byte CurrentVersion = 2;

    /// <summary>Frames start at multiples of this, so that a write never touches a sector with acknowledged records.</summary>
    public const int AlignmentBytes = 4096;

    public byte Version { get; init; } = CurrentVersion;

    public int NextPosition => (Position + Bytes + BodyBytes + AlignmentBytes - 1) / AlignmentBytes * AlignmentBytes;

    private static ReadOnlySpan<byte> Magic => "SHRL"u8;

    /// <summary>Returns the intact header at this position of a file, or null.</summary>
    public static FrameHeader? ReadAt(ReadOnlySpan<byte> file, int position)
    {
        if (file.Length - position < Bytes)
        {
            return null;
        }
        ReadOnlySpan<byte> bytes = file.Slice(position, Bytes);
        if (!bytes.StartsWith(Magic) || ReadUInt32LittleEndian(bytes[28..]) != Checksum(bytes[..28])
            || ReadInt32LittleEndian(bytes[16..]) != position)
        {
            return null;
        }
        return new(
            (FrameKind)bytes[5], ReadInt64LittleEndian(bytes[8..]), position, ReadInt32LittleEndian(bytes[20..]), ReadUInt32LittleEndian(bytes[24..]))
        {
            Version = bytes[4],
        };
    }

    /// <summary>Returns the CRC-32C, given that of the bytes before.</summary>
    public static uint Checksum(ReadOnlySpan<byte> bytes, uint before = 0) => Crc32C.Append(before, bytes);

    public bool TryReadBody(ReadOnlySpan<byte> file, out ReadOnlySpan<byte> body)
    {
        body = file[(Position + Bytes)..];
        body = body[..Math.Clamp(BodyBytes, 0, body.Length)];
        return body.Length == BodyBytes && Checksum(body) == BodyChecksum;
    }

    public void WriteTo(Span<byte> bytes)
    {
        Magic.CopyTo(bytes);
        (bytes[4], bytes[5], bytes[6], bytes[7]) = (Version, (byte)Kind, 0, 0);
        WriteInt64LittleEndian(bytes[8..], Salt);
        WriteInt32LittleEndian(bytes[16..], Position);
        WriteInt32LittleEndian(bytes[20..], BodyBytes);
        WriteUInt32LittleEndian(bytes[24..], BodyChecksum);
        WriteUInt32LittleEndian(bytes[28..], Checksum(bytes[..28]));
    }
}
