using System.Buffers.Text;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Services.Browsing.Scanning;

/// <summary>The offsets from <paramref name="From"/> up to, but not including, <paramref name="To"/>.</summary>
internal readonly record struct OffsetRange(long From, long To)
{
    public long Count => To - From;
}

/// <summary>The remaining offsets of a search. The client keeps it, so that any server can continue.</summary>
/// <param name="Skipped">The number of partitions that are complete.</param>
/// <param name="Ranges">The ranges of the next partitions. Empty if the search has not begun them.</param>
internal sealed record SearchCursor(int Skipped, IReadOnlyList<OffsetRange> Ranges)
{
    /// <summary>The most partitions that a search reads side by side. Their cursor still fits into a URL.</summary>
    public const int PartitionsMax = 256;

    private const byte Version = 1;
    private const long OffsetMax = long.MaxValue / PartitionsMax;

    /// <exception cref="FormatException">The text is not a cursor of this topic.</exception>
    public static SearchCursor Parse(string text, TopicId topic)
    {
        if (text.Length == 0)
        {
            return new SearchCursor(0, []);
        }
        try
        {
            using BinaryReader reader = new(new MemoryStream(Base64Url.DecodeFromChars(text)));
            bool isOwn = reader.ReadByte() == Version && new Guid(reader.ReadBytes(16)) == topic.Value;
            int skipped = reader.Read7BitEncodedInt();
            List<OffsetRange> ranges = [];
            while (reader.BaseStream.Position < reader.BaseStream.Length && ranges.Count <= PartitionsMax)
            {
                long from = reader.Read7BitEncodedInt64();
                ranges.Add(new OffsetRange(from, from + reader.Read7BitEncodedInt64()));
            }
            return isOwn && skipped >= 0 && ranges.Count <= PartitionsMax && ranges.All(r => r.From >= 0 && r.From <= r.To && r.To < OffsetMax)
                ? new SearchCursor(skipped, ranges) : throw new FormatException();
        }
        catch (Exception e) when (e is FormatException or IOException or ArgumentException)
        {
            throw new FormatException("The cursor is damaged, or its topic was deleted. Begin the search again.", e);
        }
    }

    public string Format(TopicId topic)
    {
        using MemoryStream bytes = new();
        using BinaryWriter writer = new(bytes);
        writer.Write(Version);
        writer.Write(topic.Value.ToByteArray());
        writer.Write7BitEncodedInt(Skipped);
        foreach (OffsetRange range in Ranges)
        {
            writer.Write7BitEncodedInt64(range.From);
            writer.Write7BitEncodedInt64(range.Count);
        }
        return Base64Url.EncodeToString(bytes.ToArray());
    }
}
