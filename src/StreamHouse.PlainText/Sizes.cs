namespace StreamHouse.PlainText;

/// <summary>Reads sizes: <c>1048576</c>, <c>1.5 MB</c> and <c>64MiB</c>. A kB has 1,000 bytes, and a KiB has 1,024.</summary>
internal static class Sizes
{
    private const string Expected = "is not a size such as 4096, 500 kB or 64 MiB.";

    private static readonly (long Size, string Name)[] Units =
    [
        (1L << 50, "PiB"), (1_000_000_000_000_000, "PB"), (1L << 40, "TiB"), (1_000_000_000_000, "TB"), (1 << 30, "GiB"), (1_000_000_000, "GB"),
        (1 << 20, "MiB"), (1_000_000, "MB"), (1 << 10, "KiB"), (1000, "kB"), (1, "B"),
    ];

    /// <exception cref="FormatException">The message quotes the text and names the cause.</exception>
    public static long Parse(string text)
    {
        if (Amounts.Split(text) is not [var (number, typed)])
        {
            throw Amounts.Refuse(text, Expected);
        }
        string name = typed.ToUpperInvariant() switch
        {
            "" or "BYTE" or "BYTES" => "B",
            ("K" or "M" or "G" or "T") and var prefix =>
                throw Amounts.Refuse(text, $"is ambiguous. Write {prefix}B for steps of 1,000, or {prefix}iB for steps of 1,024."),
            [_, 'I'] => typed + "B",
            _ => typed,
        };
        return Array.Find(Units, unit => unit.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Size switch
        {
            0 => throw Amounts.Refuse(text, Expected),
            1 when number.Scale > 0 => throw Amounts.Refuse(text, $"{Expected} A number of bytes has no point."),
            var size => Amounts.Scale(text, number, size, long.MaxValue),
        };
    }

    /// <summary>Reads bytes per second. The <c>/s</c> is optional.</summary>
    public static long ParseRate(string text) => text.TrimEnd() switch
    {
        [.., 'K' or 'M' or 'G', 'b', '/', 's'] =>
            throw Amounts.Refuse(text, "is ambiguous: b stands for bits. Write a rate in bytes, such as 10 MB/s."),
        [.. var size, '/', 's'] => Parse(size),
        _ => Parse(text),
    };

    /// <summary>Writes a size exactly, such as <c>64 MiB</c> or <c>1048588 B</c>.</summary>
    public static string Format(long bytes) => Amounts.Format(bytes, Units);
}
