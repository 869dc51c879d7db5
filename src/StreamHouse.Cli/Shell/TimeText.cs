using System.CommandLine;
using System.CommandLine.Parsing;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>Parses and formats times and durations.</summary>
internal static class TimeText
{
    /// <summary>Parses the value of an option that takes a duration.</summary>
    public static TimeSpan ParseDuration(ArgumentResult result) => result.Read(text => Durations.Parse(text) switch
    {
        { Ticks: 0 } => throw new FormatException($"'{text}' is not a duration: it must be longer than 0."),
        { TotalSeconds: > int.MaxValue } => throw new FormatException($"'{text}' is too large."),
        var duration => duration,
    });

    /// <summary>Returns the parser of an option that takes a time.</summary>
    public static Func<ArgumentResult, DateTimeOffset?> ParseMoment(TimeProvider clock) =>
        result => result.Read(text => Times.Parse(text, clock.GetUtcNow()));

    /// <summary>Tells the user how each time on the command line was understood.</summary>
    public static void Echo(ParseResult parse, TextWriter error)
    {
        foreach (OptionResult given in parse.CommandResult.Children.OfType<OptionResult>())
        {
            if (given.Option is Option<DateTimeOffset?> option && parse.GetValue(option) is { } time)
            {
                error.WriteLine($"{given.IdentifierToken} is {Format(Math.Max(0, time.ToUnixTimeMilliseconds()))}.");
            }
        }
    }

    /// <summary>Formats a duration with its two largest units, for example <c>3 d 4 h</c>, <c>11 min 12 s</c> or <c>42 s</c>.</summary>
    public static string FormatDuration(TimeSpan duration) => duration switch
    {
        { Days: > 0 } => $"{duration.Days} d {duration.Hours} h",
        { Hours: > 0 } => $"{duration.Hours} h {duration.Minutes} min",
        { Minutes: > 0 } => $"{duration.Minutes} min {duration.Seconds} s",
        _ => $"{duration.Seconds} s",
    };

    /// <inheritdoc cref="Times.Format"/>
    public static string Format(long timestampMs) => Times.Format(timestampMs);

    /// <inheritdoc cref="Format(long)"/>
    public static string Format(DateTimeOffset time) => Format(time.ToUnixTimeMilliseconds());

    /// <summary>A time with its age.</summary>
    public static string WithAge(DateTimeOffset time, TimeProvider clock) =>
        $"{Format(time)} ({FormatDuration(new TimeSpan(Math.Max(0, (clock.GetUtcNow() - time).Ticks)))} ago)";
}
