using System.Globalization;

namespace StreamHouse.Storage.Caching;

/// <summary>Names a cached range of a segment.</summary>
/// <param name="Segment">The id of the object.</param>
/// <param name="Position">The first byte in the object.</param>
/// <param name="Length">The number of bytes.</param>
internal readonly record struct BlockId(Guid Segment, long Position, int Length)
{
    private const string Extension = ".block";
    private const int PageBytes = 4096;

    /// <summary>The space that the file takes, with a page for its header and its end.</summary>
    public long DiskBytes => (((long)Length / PageBytes) + 1) * PageBytes;

    public string FileName => string.Create(CultureInfo.InvariantCulture, $"{Segment:N}-{Position}-{Length}{Extension}");

    /// <summary>One of 256 folders. It uses the end of the id, which is random in every version of UUIDs.</summary>
    public string FolderName => Segment.ToString("N")[^2..];

    /// <summary>Parses a <see cref="FileName"/>. Null for any other name.</summary>
    public static BlockId? Parse(string fileName) =>
        Path.GetFileNameWithoutExtension(fileName).Split('-') is [string id, string start, string bytes]
        && Guid.TryParseExact(id, "N", out Guid segment)
        && long.TryParse(start, NumberStyles.None, CultureInfo.InvariantCulture, out long position)
        && int.TryParse(bytes, NumberStyles.None, CultureInfo.InvariantCulture, out int length)
        && new BlockId(segment, position, length) is var block && block.FileName == fileName
            ? block : null;
}
