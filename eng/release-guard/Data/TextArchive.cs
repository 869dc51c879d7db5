using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;

namespace StreamHouse.ReleaseGuard.Data;

/// <summary>
/// Stores files as text, byte for byte. A file is the line <c>file LENGTH PATH</c>, then a line <c>OFFSET BASE64</c> for each block
/// that is not all zeros. A packed archive has a single such file: a tar file that is compressed with Brotli.
/// </summary>
public static class TextArchive
{
    private const int BlockBytes = 96;
    private const string PackedName = "packed.tar.br";

    public static void Write(string archive, IEnumerable<(string Path, byte[] Bytes)> files) => File.WriteAllLines(
        archive,
        files.OrderBy(file => file.Path, StringComparer.Ordinal).SelectMany(file => file.Bytes.Chunk(BlockBytes).Index()
            .Where(block => block.Item.Any(b => b != 0)).Select(block => $"{block.Index * BlockBytes} {Convert.ToBase64String(block.Item)}")
            .Prepend($"file {file.Bytes.Length} {file.Path}")));

    public static void WritePacked(string archive, IEnumerable<(string Path, byte[] Bytes)> files)
    {
        using MemoryStream tar = new();
        using (TarWriter writer = new(tar, leaveOpen: true))
        {
            // The nodes' copies of a file are alike, and compress best side by side.
            foreach ((string path, byte[] bytes) in files.OrderBy(file => file.Path.Split('/', 2)[^1], StringComparer.Ordinal))
            {
                writer.WriteEntry(new GnuTarEntry(TarEntryType.RegularFile, path) { DataStream = new MemoryStream(bytes) });
            }
        }
        byte[] packed = new byte[BrotliEncoder.GetMaxCompressedLength((int)tar.Length)];
        if (!BrotliEncoder.TryCompress(tar.ToArray(), packed, out int length, quality: 9, window: 24))
        {
            throw new InvalidOperationException($"The files of {archive} cannot be compressed.");
        }
        Write(archive, [(PackedName, packed[..length])]);
    }

    public static List<(string Path, byte[] Bytes)> Read(string archive)
    {
        List<(string Path, byte[] Bytes)> files = [];
        foreach (string[] words in File.ReadLines(archive).Select(line => line.Split(' ', 3)))
        {
            if (words[0] == "file")
            {
                files.Add((words[2], new byte[int.Parse(words[1], CultureInfo.InvariantCulture)]));
            }
            else
            {
                Convert.FromBase64String(words[1]).CopyTo(files[^1].Bytes, int.Parse(words[0], CultureInfo.InvariantCulture));
            }
        }
        return files is [(PackedName, byte[] packed)] ? [.. Unpack(packed)] : files;
    }

    private static IEnumerable<(string Path, byte[] Bytes)> Unpack(byte[] packed)
    {
        using BrotliStream tar = new(new MemoryStream(packed), CompressionMode.Decompress);
        using TarReader reader = new(tar);
        while (reader.GetNextEntry() is { } entry)
        {
            byte[] bytes = new byte[entry.Length];
            entry.DataStream?.ReadExactly(bytes);
            yield return (entry.Name, bytes);
        }
    }
}
