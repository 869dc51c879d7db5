using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;

namespace StreamHouse.Contracts.Topics;

/// <summary>The type of a topic setting's value.</summary>
public enum TopicSettingKind
{
    /// <summary><c>true</c> or <c>false</c>.</summary>
    Flag,

    /// <summary>Text; one of <see cref="TopicSetting.Choices"/> if there are any.</summary>
    Text,

    /// <summary>A whole number of 32 bits.</summary>
    Int,

    /// <summary>A whole number of 64 bits.</summary>
    Long,

    /// <summary>A decimal number from 0 to 1.</summary>
    Ratio,

    /// <summary>Values from <see cref="TopicSetting.Choices"/>, separated by commas. May be empty.</summary>
    List,

    /// <summary>Replicas as <c>partition:broker</c>, separated by commas, or <c>*</c> for all. May be empty.</summary>
    Replicas,
}

/// <summary>A topic setting of Kafka. <see cref="TopicSettings"/> lists them all.</summary>
/// <param name="Name">Kafka's name of the setting.</param>
/// <param name="Kind">The type of its value.</param>
/// <param name="Default">Its default value.</param>
/// <param name="Description">What the setting does. If it has no effect, the reason.</param>
public sealed partial record TopicSetting(string Name, TopicSettingKind Kind, string Default, string Description)
{
    /// <summary>Whether this server uses the setting. It stores and returns the others for the tools that set them.</summary>
    public bool HasEffect { get; init; } = true;

    /// <summary>Kafka's broker setting for the default, or null.</summary>
    public string? BrokerName { get; init; }

    /// <summary>The smallest accepted number.</summary>
    public long Min { get; init; } = long.MinValue;

    /// <summary>The largest accepted number.</summary>
    public long Max { get; init; } = Kind == TopicSettingKind.Int ? int.MaxValue : long.MaxValue;

    /// <summary>The accepted texts; empty for any.</summary>
    public ImmutableArray<string> Choices { get; init; } = [];

    /// <summary>The accepted values, for messages and the guide.</summary>
    public string Accepted => Kind switch
    {
        TopicSettingKind.Flag => "true or false",
        TopicSettingKind.Int => string.Create(CultureInfo.InvariantCulture, $"a whole number from {Min} to {Max}"),
        TopicSettingKind.Long when Min == long.MinValue => "a whole number",
        TopicSettingKind.Long => string.Create(CultureInfo.InvariantCulture, $"a whole number, {Min} or more"),
        TopicSettingKind.Ratio => "a number from 0 to 1",
        TopicSettingKind.List => $"a list of {string.Join(", ", Choices)}",
        TopicSettingKind.Replicas => "a list of partition:broker, or *",
        _ => Choices.IsEmpty ? "any text" : $"one of {string.Join(", ", Choices)}",
    };

    /// <summary>Validates a value.</summary>
    /// <returns>The value in Kafka's form, for example without spaces around it.</returns>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/>, naming the setting and the accepted values.</exception>
    public string Parse(string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return Normalize(value.Trim()) ?? throw new BrokerException(
            BrokerErrorCode.InvalidConfig, $"Setting '{Name}' is '{value}'. It must be {Accepted}.{Spelling.AdviseCase(value, Normalize, Choices)}");
    }

    /// <summary>Splits the value of a list.</summary>
    public static string[] Items(string list) => list.Length == 0 ? [] : list.Split(',', StringSplitOptions.TrimEntries);

    // Returns null if the value is not accepted.
    private string? Normalize(string value) => Kind switch
    {
        TopicSettingKind.Flag => bool.TryParse(value, out bool flag) ? (flag ? "true" : "false") : null,
        TopicSettingKind.Int or TopicSettingKind.Long =>
            long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) && number >= Min && number <= Max
                ? number.ToString(CultureInfo.InvariantCulture)
                : null,
        TopicSettingKind.Ratio =>
            double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out double ratio) && ratio is >= 0 and <= 1 ? value : null,
        TopicSettingKind.List => List(value, item => Choices.Contains(item)),
        TopicSettingKind.Replicas => value == "*" ? value : List(value, item => Replica().IsMatch(item)),
        _ => Choices.IsEmpty || Choices.Contains(value) ? value : null,
    };

    private static string? List(string value, Predicate<string> isAccepted)
    {
        string[] items = Items(value);
        return Array.TrueForAll(items, isAccepted) ? string.Join(',', items) : null;
    }

    [GeneratedRegex(@"^\d+:\d+$", RegexOptions.CultureInvariant | RegexOptions.NonBacktracking)]
    private static partial Regex Replica();
}
