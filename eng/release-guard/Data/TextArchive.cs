using System.Globalization;

namespace StreamHouse.ReleaseGuard.Data;

/// <summary>
/// Stores files as text, byte for byte. A file is the line <c>file LENGTH PATH</c>, then a line <c>OFFSET BASE64</c> for each block
/// that is not all zeros.
/// </summary>
public static class TextArchive
{
    private const int BlockBytes = 96;

    public static void Write(string archive, IEnumerable<(string Path, byte[] Bytes)> files) => File.WriteAllLines(
        archive,
        files.OrderBy(file => file.Path, StringComparer.Ordinal).SelectMany(file => file.Bytes.Chunk(BlockBytes).Index()
            .Where(block => block.Item.Any(b => b != 0)).Select(block => $"{block.Index * BlockBytes} {Convert.ToBase64String(block.Item)}")
            .Prepend($"file {file.Bytes.Length} {file.Path}")));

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
        return files;
    }
}
