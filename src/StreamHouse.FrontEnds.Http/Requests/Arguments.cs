using System.Globalization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.PlainText;
using StreamHouse.Records.Json;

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

    /// <summary>Parses a time. Returns milliseconds since 1970.</summary>
    public static long TimestampMs(string name, string value) =>
        Parsed($"'{name}': ", () => Times.ParseMs(value, DateTimeOffset.UtcNow)) is >= 0 and var ms
            ? ms : throw Invalid($"'{name}' is '{value}'. It must not be before 1970.");

    /// <summary>Parses the parameters <c>encoding</c> and <c>keyEncoding</c>.</summary>
    public static FieldEncodings Encodings(string? encoding, string? keyEncoding) => Parsed("", () => FieldEncodings.Parse(encoding, keyEncoding));

    /// <summary>Parses a duration. A number without a unit counts milliseconds. A missing one is zero.</summary>
    public static TimeSpan Duration(string name, string? value, TimeSpan max) => value is null ? TimeSpan.Zero
        : !value.StartsWith('-') && Parsed($"'{name}': ", () => Durations.Parse(value, bareUnit: "ms")) is var time && time <= max ? time
        : throw Invalid(string.Create(CultureInfo.InvariantCulture, $"'{name}' is '{value}'. It must be from 0 to {max.TotalSeconds} s."));

    /// <summary>Runs a parser, and makes its error that of the request.</summary>
    public static T Parsed<T>(string prefix, Func<T> parse, string suffix = "")
    {
        try
        {
            return parse();
        }
        catch (Exception e) when (e is FormatException or InvalidDataException)
        {
            throw Invalid(prefix + e.Message + suffix);
        }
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
