using StreamHouse.Client;
using StreamHouse.PlainText;
using StreamHouse.WebConsole.Parts;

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

    internal bool ExactKey { get; set; }

    internal bool IgnoreCase { get; set; }

    internal bool HasConditions => $"{Text}{Key}{Header}{Path}{Regex}".Length > 0;

    /// <summary>The conditions besides the texts in the key and the value.</summary>
    internal int FilterCount => new[] { Header, Path, Regex, Partitions, Offset, Since, Until }.Count(text => !string.IsNullOrEmpty(text))
        + (ExactKey ? 1 : 0) + (IgnoreCase ? 1 : 0);

    internal bool IsEmpty => !HasConditions && $"{Partitions}{Offset}{Since}{Until}".Length == 0;

    internal (string Name, object? Value)[] ToAddress() =>
    [
        ("text", Text), ("key", Key), ("header", Header), ("path", Path), ("regex", Regex), ("partitions", Partitions), ("offset", Offset),
        ("since", Since), ("until", Until), ("exact", ExactKey ? "1" : null), ("anycase", IgnoreCase ? "1" : null),
    ];

    /// <summary>Replaces ages by times, so that a link finds the same records later.</summary>
    internal SearchForm FixTimes(DateTimeOffset now) =>
        this with { Since = TypedValues.FixTime(Since, now), Until = TypedValues.FixTime(Until, now) };

    /// <summary>Removes the spaces around the texts. A pasted text often has one.</summary>
    internal SearchForm Trim() => this with { Text = Text?.Trim(), Key = Key?.Trim() };

    internal Highlights ToMarks() => new(new(Key, IgnoreCase), new(Text, IgnoreCase, Regex), new(HeaderText.Split(Header ?? "")?.Value, IgnoreCase));

    /// <exception cref="ArgumentException">A field is invalid.</exception>
    internal RecordQuery ToQuery(string topic, DateTimeOffset now) => new(topic)
    {
        Text = Text, Key = Key, Header = Header, JsonPath = Path, Regex = Regex, ExactKey = ExactKey, IgnoreCase = IgnoreCase,
        Partitions =
            [.. (Partitions ?? "").Split([',', ' '], StringSplitOptions.RemoveEmptyEntries).SelectMany(ParsePartitions).Take(PartitionsMax + 1)],
        Offset = string.IsNullOrWhiteSpace(Offset) ? null : TypedValues.Whole(Offset),
        Since = ParseTime(Since, now), Until = ParseTime(Until, now),
    };

    private static IEnumerable<int> ParsePartitions(string text) =>
        text.Split('-', 2) is var ends && int.TryParse(ends[0], out int first) && int.TryParse(ends[^1], out int last) && first <= last
            ? Enumerable.Range(first, Math.Min(last - first, PartitionsMax) + 1)
            : throw new ArgumentException($"'{text}' is not a partition. Write numbers or ranges, such as 0, 4-7.");

    private static DateTimeOffset? ParseTime(string? text, DateTimeOffset now) =>
        string.IsNullOrWhiteSpace(text) ? null : TypedValues.Time(text, now);
}
