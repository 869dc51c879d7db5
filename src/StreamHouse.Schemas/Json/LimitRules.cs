namespace StreamHouse.Schemas.Json;

/// <summary>Compares bounds, lengths and patterns. A reader may only loosen them.</summary>
internal static class LimitRules
{
    public static IEnumerable<Fault> CompareNumbers(Conjunction writer, SchemaNode reader)
    {
        foreach ((NumberBound? read, int direction) in new[] { (reader.Limits.Minimum, 1), (reader.Limits.Maximum, -1) })
        {
            if (read is { } bound && writer.Bound(direction) is var written && (written is null || !bound.Admits(written.Value, direction)))
            {
                string name = direction > 0 ? "Minimum" : "Maximum";
                yield return Tightened(reader, bound.IsExclusive ? "exclusive" + name : name.ToLowerInvariant(), written is null, direction);
            }
        }

        if (reader.Limits.MultipleOf is { } divisor)
        {
            JsonNumber[] steps = [.. writer.Parts.Select(part => part.Limits.MultipleOf).OfType<JsonNumber>()];
            if (!steps.Any(step => step.IsMultipleOf(divisor)) && (writer.Types.HasFlag(JsonTypes.Fraction) || !JsonNumber.One.IsMultipleOf(divisor)))
            {
                string change = steps.Length == 0 ? "ADDED" : divisor.IsMultipleOf(steps[0]) ? "EXPANDED" : "CHANGED";
                yield return new($"MULTIPLE_OF_{change}", reader, "multipleOf", "The writer allows numbers that do not fit the reader's multipleOf");
            }
        }
    }

    public static IEnumerable<Fault> CompareStrings(Conjunction writer, SchemaNode reader)
    {
        IEnumerable<Fault> faults = CompareCounts(writer.Length, reader.Limits.Length, reader, "Length");
        return reader.Pattern is null || writer.Parts.Exists(part => part.Pattern?.Text == reader.Pattern.Text)
            ? faults
            : faults.Append(new(writer.Parts.Exists(part => part.Pattern is not null) ? "PATTERN_CHANGED" : "PATTERN_ADDED", reader, "pattern",
                "The reader demands a pattern that the writer does not"));
    }

    public static IEnumerable<Fault> CompareCounts(CountRange written, CountRange read, SchemaNode reader, string things)
    {
        if (read.Min > written.Min)
        {
            yield return Tightened(reader, "min" + things, written.Min == 0, 1);
        }

        if (read.Max < written.Max)
        {
            yield return Tightened(reader, "max" + things, written.Max == int.MaxValue, -1);
        }
    }

    /// <summary>Returns the types whose limits leave no value that fits both.</summary>
    public static JsonTypes TypesKeptApart(Conjunction a, Conjunction b) =>
        (IsAbove(a, b) || IsAbove(b, a) ? JsonTypes.Number : 0) | (AreApart(a.Length, b.Length) ? JsonTypes.String : 0)
        | (AreApart(a.Items, b.Items) ? JsonTypes.Array : 0) | (AreApart(a.Properties, b.Properties) ? JsonTypes.Object : 0);

    private static bool AreApart(CountRange a, CountRange b) => a.Intersect(b) is var both && both.Min > both.Max;

    private static bool IsAbove(Conjunction a, Conjunction b) => a.Bound(1) is { } low && b.Bound(-1) is { } high
        && low.Value.CompareTo(high.Value) is var order && (order > 0 || (order == 0 && (low.IsExclusive || high.IsExclusive)));

    private static Fault Tightened(SchemaNode reader, string keyword, bool isAdded, int direction)
    {
        string name = string.Concat(keyword.Select(c => char.IsUpper(c) ? $"_{c}" : $"{char.ToUpperInvariant(c)}"));
        return isAdded
            ? new($"{name}_ADDED", reader, keyword, $"The reader sets {keyword}, but the writer has no such limit")
            : new($"{name}_{(direction > 0 ? "INCREASED" : "DECREASED")}", reader, keyword,
                $"The reader's {keyword} is tighter than the writer's limit");
    }
}
