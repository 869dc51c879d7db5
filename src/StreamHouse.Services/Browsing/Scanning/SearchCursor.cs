using System.Buffers.Text;
using System.Text;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Reading;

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

    private const byte PlainVersion = 1;
    private const byte HistoryVersion = 2;
    private const byte LaterVersion = 3;
    private const long OffsetMax = long.MaxValue / PartitionsMax;

    /// <summary>The history of the ranges. Null without ranges, and in a cursor that a server before 0.7 can read.</summary>
    public CursorHistory? History { get; init; }

    /// <summary>
    /// For each range, the offsets to read after all ranges. A search from the newest record back to an end time leaves the unlikely ones until
    /// then. Empty if there are none, and always without a <see cref="History"/>.
    /// </summary>
    public IReadOnlyList<OffsetRange> Later { get; init; } = [];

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
            byte version = reader.ReadByte();
            bool hasHistory = version >= HistoryVersion;
            bool isOwn = version is PlainVersion or HistoryVersion or LaterVersion && new Guid(reader.ReadBytes(16)) == topic.Value;
            int skipped = reader.Read7BitEncodedInt();
            string mark = hasHistory ? Encoding.ASCII.GetString(reader.ReadBytes(reader.ReadByte())) : "";
            List<long> epochs = [];
            List<OffsetRange> ranges = [], later = [];
            while (reader.BaseStream.Position < reader.BaseStream.Length && ranges.Count <= PartitionsMax)
            {
                ranges.Add(ReadRange(reader));
                later.AddRange(version == LaterVersion ? [ReadRange(reader)] : []);
                epochs.Add(hasHistory ? reader.Read7BitEncodedInt64() - 1 : -1);
            }
            isOwn &= mark.Length == 0 || ReadHistory.IsMark(mark);
            CursorHistory? history = hasHistory ? new(mark.Length == 0 ? null : mark, epochs) : null;
            isOwn &= ranges.Concat(later).All(r => r.From >= 0 && r.From <= r.To && r.To < OffsetMax);
            return isOwn && skipped >= 0 && ranges.Count <= PartitionsMax
                ? new SearchCursor(skipped, ranges) { History = history, Later = later } : throw new FormatException();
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
        writer.Write(History is null ? PlainVersion : Later.Count == 0 ? HistoryVersion : LaterVersion);
        writer.Write(topic.Value.ToByteArray());
        writer.Write7BitEncodedInt(Skipped);
        if (History is not null)
        {
            byte[] mark = Encoding.ASCII.GetBytes(History.Mark ?? "");
            writer.Write(checked((byte)mark.Length));
            writer.Write(mark);
        }
        for (int i = 0; i < Ranges.Count; i++)
        {
            WriteRange(writer, Ranges[i]);
            if (History is not null)
            {
                if (Later.Count > 0)
                {
                    WriteRange(writer, Later[i]);
                }
                writer.Write7BitEncodedInt64(History.Epochs[i] + 1);
            }
        }
        return Base64Url.EncodeToString(bytes.ToArray());
    }

    private static OffsetRange ReadRange(BinaryReader reader)
    {
        long from = reader.Read7BitEncodedInt64();
        return new OffsetRange(from, from + reader.Read7BitEncodedInt64());
    }

    private static void WriteRange(BinaryWriter writer, OffsetRange range)
    {
        writer.Write7BitEncodedInt64(range.From);
        writer.Write7BitEncodedInt64(range.Count);
    }
}
