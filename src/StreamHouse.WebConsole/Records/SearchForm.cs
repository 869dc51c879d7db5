using System.Globalization;
using StreamHouse.Client;

namespace StreamHouse.WebConsole.Records;

/// <summary>The fields of a search, as a person types them and as the address holds them.</summary>
public sealed record SearchForm
{
    // The server refuses more with a clear message, so one more is enough to get that message.
    private const int PartitionsMax = 256;

    internal string? Text { get; set; }

    internal string? Key { get; set; }

    internal string? Header { get; set; }

    internal string? Path { get; set; }

    internal string? Regex { get; set; }

    internal string? Partitions { get; set; }

    internal string? Offset { get; set; }

    internal string? Since { get; set; }

    internal string? Until { get; set; }

    internal bool HasConditions => $"{Text}{Key}{Header}{Path}{Regex}".Length > 0;

    internal bool IsEmpty => !HasConditions && $"{Partitions}{Offset}{Since}{Until}".Length == 0;

    internal (string Name, object? Value)[] ToAddress() =>
    [
        ("text", Text), ("key", Key), ("header", Header), ("path", Path), ("regex", Regex), ("partitions", Partitions), ("offset", Offset),
        ("since", Since), ("until", Until),
    ];

    /// <exception cref="ArgumentException">A field is invalid.</exception>
    internal RecordQuery ToQuery(string topic, DateTimeOffset now) => new(topic)
    {
        Text = Text, Key = Key, Header = Header, JsonPath = Path, Regex = Regex,
        Partitions =
            [.. (Partitions ?? "").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries).SelectMany(ParsePartitions).Take(PartitionsMax + 1)],
        Offset = string.IsNullOrWhiteSpace(Offset) ? null
            : long.TryParse(Offset, NumberStyles.Integer | NumberStyles.AllowThousands, CultureInfo.InvariantCulture, out long offset) ? offset
            : throw new ArgumentException($"'{Offset}' is not an offset."),
        Since = ParseTime(Since, now), Until = ParseTime(Until, now),
    };

    private static IEnumerable<int> ParsePartitions(string text) =>
        text.Split('-', 2) is var ends && int.TryParse(ends[0], out int first) && int.TryParse(ends[^1], out int last) && first <= last
            ? Enumerable.Range(first, Math.Min(last - first, PartitionsMax) + 1)
            : throw new ArgumentException($"'{text}' is not a partition. Write numbers or ranges, such as 0, 4-7.");

    private static DateTimeOffset? ParseTime(string? text, DateTimeOffset now) => text?.Trim() switch
    {
        null or "" => null,
        [.. string count, ('s' or 'm' or 'h' or 'd') and var unit] when ushort.TryParse(count, out ushort units) =>
            now.AddSeconds(-(double)units * unit switch { 's' => 1, 'm' => 60, 'h' => 3600, _ => 86_400 }),
        _ => DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
            ? time : throw new ArgumentException($"'{text}' is not a time. Write 2026-03-01 14:05 in UTC, or an age such as 15m, 2h or 7d."),
    };
}
