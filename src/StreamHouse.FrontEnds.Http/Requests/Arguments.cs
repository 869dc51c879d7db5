using System.Globalization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.FrontEnds.Http.Requests;

/// <summary>Parses and checks query parameters. Errors name the parameter.</summary>
internal static class Arguments
{
    /// <summary>Checks that a number is in a range. Returns the default for a missing one.</summary>
    public static int InRange(string name, int? value, int fallback, int min, int max) =>
        (int)InRange(name, (long?)value, fallback, min, max);

    /// <summary>Checks that a number is in a range. Returns the default for a missing one.</summary>
    public static long InRange(string name, long? value, long fallback, long min, long max)
    {
        long given = value ?? Math.Min(fallback, max);
        return given >= min && given <= max
            ? given
            : throw Invalid($"'{name}' is {given}. It must be from {min} to {max}.");
    }

    /// <summary>Parses a time: milliseconds since 1970, or ISO 8601 (UTC unless it has an offset). Returns milliseconds since 1970.</summary>
    public static long TimestampMs(string name, string value)
    {
        if (long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out long ms))
        {
            return ms;
        }
        return DateTimeOffset.TryParse(value, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
            && time >= DateTimeOffset.UnixEpoch
            ? time.ToUnixTimeMilliseconds()
            : throw Invalid($"'{name}' is '{value}'. It must be milliseconds since 1970 or a time such as 2026-01-31T12:00:00Z.");
    }

    /// <summary>Parses a duration: milliseconds, or a number with the unit <c>ms</c>, <c>s</c> or <c>m</c>. A missing one is zero.</summary>
    public static TimeSpan Duration(string name, string? value, TimeSpan max)
    {
        if (value is null)
        {
            return TimeSpan.Zero;
        }
        (string digits, double unitMs) = value switch
        {
            _ when value.EndsWith("ms", StringComparison.Ordinal) => (value[..^2], 1),
            _ when value.EndsWith('s') => (value[..^1], 1000),
            _ when value.EndsWith('m') => (value[..^1], 60_000),
            _ => (value, 1.0),
        };
        if (!double.TryParse(digits, NumberStyles.AllowDecimalPoint | NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out double number))
        {
            throw Invalid($"'{name}' is '{value}'. It must be milliseconds, or a number with ms, s or m.");
        }
        double ms = number * unitMs;
        return ms >= 0 && ms <= max.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(ms)
            : throw Invalid(string.Create(CultureInfo.InvariantCulture, $"'{name}' is '{value}'. It must be from 0 to {max.TotalSeconds} s."));
    }

    /// <summary>Parses the consistency of a read. The default is strong.</summary>
    public static ReadConsistency Consistency(string name, string? value) => value switch
    {
        "eventual" => ReadConsistency.Eventual,
        null or "strong" => ReadConsistency.Strong,
        "linearizable" => ReadConsistency.Linearizable,
        _ => throw Invalid($"'{name}' is '{value}'. It must be eventual, strong or linearizable."),
    };

    /// <summary>Returns the name of a consistency in requests and responses.</summary>
    public static string NameOf(ReadConsistency consistency) => consistency switch
    {
        ReadConsistency.Strong => "strong",
        ReadConsistency.Linearizable => "linearizable",
        _ => "eventual",
    };

    public static BrokerException Invalid(string message) => new(BrokerErrorCode.InvalidRequest, message);
}
