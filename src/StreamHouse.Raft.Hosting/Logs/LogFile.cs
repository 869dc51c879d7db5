using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>The file of the log that takes the next frames.</summary>
internal sealed class LogFile : IDisposable
{
    public const string UnfinishedName = "next.tmp";

    /// <summary>A small frame fills this much of a new file ahead with zeros. The syncs of the next frames then change no extent.</summary>
    public const int PreparedBytes = 64 << 10;

    private static readonly byte[] Zeros = new byte[PreparedBytes];

    private readonly SafeFileHandle _handle;
    private readonly string _path;
    private readonly long _salt;
    private readonly byte[] _header = new byte[FrameHeader.Bytes];
    private readonly List<ReadOnlyMemory<byte>> _parts = [];
    private readonly long _reservedBytes;
    private int _writtenEnd;

    private LogFile(SafeFileHandle handle, string path, long salt, int position) =>
        (_handle, _path, _salt, Position, _reservedBytes) = (handle, path, salt, position, RandomAccess.GetLength(handle));

    /// <summary>The position of the next frame.</summary>
    public int Position { get; private set; }

    public static string PathOf(string folder, long number) => Path.Combine(folder, number.ToString("x16", CultureInfo.InvariantCulture) + ".log");

    /// <summary>Creates a file and reserves its space. The file gets its name only when its first frame is durable.</summary>
    /// <param name="spare">A former file to use again. Its frames have another salt, so they do not count.</param>
    public static LogFile Create(string folder, long number, int bytes, string? spare = null)
    {
        string unfinished = spare ?? Path.Combine(folder, UnfinishedName);
        long salt = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
        SafeFileHandle handle = spare is null
            ? File.OpenHandle(unfinished, FileMode.Create, FileAccess.Write, preallocationSize: bytes)
            : File.OpenHandle(spare, FileMode.Open, FileAccess.Write);
        using (LogFile file = new(handle, unfinished, salt, 0))
        {
            byte[] body = new byte[2 * sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(body, number);
            BinaryPrimitives.WriteInt64LittleEndian(body.AsSpan(sizeof(long)), bytes);
            RandomAccess.SetLength(handle, Math.Clamp(RandomAccess.GetLength(handle), bytes, 2L * bytes));
            file.Write(FrameKind.Start, FrameHeader.Checksum(body), body);
            file.Sync();
        }
        File.Move(unfinished, PathOf(folder, number));
        Disk.SyncFolder(folder);
        LogFile opened = Open(PathOf(folder, number), salt, FrameHeader.AlignmentBytes);
        opened._writtenEnd = spare is null ? 0 : int.MaxValue;
        return opened;
    }

    public static LogFile Open(string path, long salt, int position) =>
        new(File.OpenHandle(path, FileMode.Open, FileAccess.Write), path, salt, position);

    /// <summary>Writes a frame and syncs it.</summary>
    /// <param name="checksum">The checksum of the records.</param>
    public void Append(uint checksum, params ReadOnlySpan<ReadOnlyMemory<byte>> records)
    {
        int next = Write(FrameKind.Records, checksum, records);
        PrepareFrom(next);
        Sync();
        Position = next;
        MarkEnd();
    }

    /// <summary>Writes the proof that the last frame was synced. Without it, a flipped bit in that frame would look like a torn write.</summary>
    public void MarkEnd() => Write(FrameKind.End);

    /// <summary>Records that a next file exists, so that recovery notices its loss.</summary>
    public void MarkContinued()
    {
        Write(FrameKind.Continued);
        Sync();
    }

    public void Sync() => Disk.Sync(_handle, _path);

    public void Dispose() => _handle.Dispose();

    // Large frames would use up the zeros at once, and each byte would be written twice.
    private void PrepareFrom(int next)
    {
        if (next >= _writtenEnd && next - Position <= PreparedBytes / 4 && next + PreparedBytes <= _reservedBytes)
        {
            RandomAccess.Write(_handle, Zeros, next);
            _writtenEnd = next + PreparedBytes;
        }
    }

    private int Write(FrameKind kind, uint checksum = 0, params ReadOnlySpan<ReadOnlyMemory<byte>> body)
    {
        int bytes = 0;
        foreach (ReadOnlyMemory<byte> piece in body)
        {
            bytes += piece.Length;
        }
        FrameHeader header = new(kind, _salt, Position, bytes, checksum);
        header.WriteTo(_header);
        _parts.Add(_header);
        _parts.AddRange(body);

        // Before it changes a part of a block that is not in its cache, the system reads that block from the disk.
        _parts.Add(Zeros.AsMemory(0, header.NextPosition - Position - FrameHeader.Bytes - bytes));
        RandomAccess.Write(_handle, _parts, Position);
        _parts.Clear();
        return header.NextPosition;
    }
}
