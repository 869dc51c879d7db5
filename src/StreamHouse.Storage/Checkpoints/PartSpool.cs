using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Storage.Checkpoints;

/// <summary>Compresses pages, and joins them into the parts of a checkpoint. Beyond 32 MiB it keeps the parts in a temporary file.</summary>
internal sealed class PartSpool : IDisposable
{
    private const int HeaderBytes = 1 + (2 * sizeof(int));
    private const int PageBytesMax = 128 << 20;
    private const int PartBytes = 4 << 20;
    private const int PartsInMemory = 8;

    private readonly ArrayBufferWriter<byte> _open = new();
    private readonly List<byte[]> _first = [];
    private readonly List<int> _spilled = [];
    private FileStream? _file;

    /// <summary>Returns the pages of a part. Each is valid until the next. Without a key, it leaves out the encrypted ones.</summary>
    public static IEnumerable<RowPage> ReadPages(byte[] part, RecoveryKey? key)
    {
        byte[] buffer = [];
        for (int at = 0, stored; at < part.Length; at += HeaderBytes + stored)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(part.AsSpan(at + 1));
            stored = BinaryPrimitives.ReadInt32BigEndian(part.AsSpan(at + 1 + sizeof(int)));
            buffer = buffer.Length < length ? new byte[Math.Min(2L * length, PageBytesMax)] : buffer;
            if (!BrotliDecoder.TryDecompress(part.AsSpan(at + HeaderBytes, stored), buffer, out int written) || written != length)
            {
                throw new InvalidDataException("A page cannot be decompressed.");
            }
            if (part[at] == 0 || key is not null)
            {
                yield return new RowPage(part[at] == 0 ? new ArraySegment<byte>(buffer, 0, length) : key!.Decrypt(buffer.AsSpan(0, length)));
            }
        }
    }

    public void Add(ReadOnlySpan<byte> page, RecoveryKey? key)
    {
        page = key is null ? page : key.Encrypt(page);
        Span<byte> frame = _open.GetSpan(HeaderBytes + BrotliEncoder.GetMaxCompressedLength(page.Length));
        if (!BrotliEncoder.TryCompress(page, frame[HeaderBytes..], out int stored, quality: 1, window: 18))
        {
            throw new IOException("A page cannot be compressed.");
        }
        frame[0] = key is null ? (byte)0 : (byte)1;
        BinaryPrimitives.WriteInt32BigEndian(frame[1..], page.Length);
        BinaryPrimitives.WriteInt32BigEndian(frame[(1 + sizeof(int))..], stored);
        _open.Advance(HeaderBytes + stored);
        if (_open.WrittenCount >= PartBytes)
        {
            ClosePart();
        }
    }

    public IEnumerable<byte[]> ReadParts()
    {
        _file?.Position = 0;
        return _first.Concat(_spilled.Select(ReadSpilled)).Append(_open.WrittenSpan.ToArray()).Where(part => part.Length > 0);
    }

    public void Dispose() => _file?.Dispose();

    private static FileStream CreateFile()
    {
        string path = Path.GetTempFileName();
        FileStream file = new(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 0);
        File.Delete(path);
        return file;
    }

    private void ClosePart()
    {
        Invariant.Check(_spilled.Count == 0 || _first.Count == PartsInMemory, "The parts in memory come before those in the file.");
        if (_first.Count < PartsInMemory)
        {
            _first.Add(_open.WrittenSpan.ToArray());
        }
        else
        {
            Spill();
        }
        _open.ResetWrittenCount();
    }

    private void Spill()
    {
        try
        {
            (_file ??= CreateFile()).Write(_open.WrittenSpan);
            _spilled.Add(_open.WrittenCount);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"A checkpoint of this size needs room in the temporary folder (TMPDIR): {e.Message}", e);
        }
    }

    private byte[] ReadSpilled(int length)
    {
        byte[] part = new byte[length];
        _file!.ReadExactly(part);
        return part;
    }
}
