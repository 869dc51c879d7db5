using System.Globalization;
using System.Text.RegularExpressions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.FrontEnds.Kafka.Configs;

/// <summary>A setting that a group can have.</summary>
/// <param name="Name">Kafka's name.</param>
/// <param name="Type">Its type.</param>
/// <param name="Default">Its value in a group that has not set it.</param>
/// <param name="Accepts">Describes the valid values.</param>
/// <param name="Normalize">Returns a value as it is stored. Null if it is invalid.</param>
internal sealed partial record GroupSetting(string Name, SettingType Type, string Default, string Accepts, Func<string, string?> Normalize)
{
    private const int TextCharsMax = 249;

    /// <summary>What the setting does. Null if it is only stored.</summary>
    public string? Effect { get; private init; }

    /// <summary>Whether the setting is described only if it is set, like Kafka's internal ones.</summary>
    public bool IsHidden { get; private init; }

    /// <summary>Whether Kafka's brokers have a default for it, under the same name after <c>group.</c>.</summary>
    public bool HasBrokerName { get; private init; } = true;

    /// <summary>Lists the settings of Kafka 4 with its default bounds. Those of the two that take effect include the server's values.</summary>
    public static GroupSetting[] List(ServerLimits limits) =>
    [
        Time(GroupSettings.SessionTimeoutName, limits.ConsumerSessionTimeout, 45_000, 60_000) with
        {
            Effect = "A member of the consumer protocol is removed after this time without a heartbeat, in milliseconds.",
        },
        Time(GroupSettings.HeartbeatIntervalName, limits.ConsumerHeartbeatInterval, 5000, 15_000) with
        {
            Effect = "How often members of the consumer protocol send heartbeats, in milliseconds.",
        },
        Number("consumer.assignment.interval.ms", 0, 0, 15_000),
        Flag("consumer.assignor.offload.enable", true) with { IsHidden = true },
        Flag("errors.deadletterqueue.copy.record.enable", false) with { HasBrokerName = false },
        Text("errors.deadletterqueue.topic.name", "", "a name that does not begin with __", v => !v.StartsWith("__", StringComparison.Ordinal)),
        Number("share.assignment.interval.ms", 1000, 0, 15_000),
        Flag("share.assignor.offload.enable", true) with { IsHidden = true },
        Text("share.auto.offset.reset", "latest", "earliest, latest, or by_duration: and a duration such as PT1H", OffsetReset().IsMatch),
        Number("share.delivery.count.limit", 5, 2, 10),
        Number("share.heartbeat.interval.ms", 5000, 5000, 15_000),
        Text("share.isolation.level", "read_uncommitted", "read_committed or read_uncommitted", v => v is "read_committed" or "read_uncommitted"),
        Number("share.partition.max.record.locks", 2000, 100, 4000),
        Number("share.record.lock.duration.ms", 30_000, 15_000, 60_000),
        Flag("share.renew.acknowledge.enable", true) with { HasBrokerName = false },
        Number("share.session.timeout.ms", 45_000, 45_000, 60_000),
        Flag(GroupSettings.UnorderedSplitsName, false) with
        {
            Effect = "Whether a Kafka Streams application may read a split topic below its split offsets, out of order.",
            IsHidden = true,
            HasBrokerName = false,
        },
        Number("streams.acceptable.recovery.lag", 10_000, 0, long.MaxValue) with { Type = SettingType.Long, IsHidden = true },
        Number("streams.assignment.interval.ms", 1000, 0, 15_000),
        Text("streams.assignor.name", "sticky", "sticky", v => v == "sticky"),
        Flag("streams.assignor.offload.enable", true) with { IsHidden = true },
        Number("streams.heartbeat.interval.ms", 5000, 5000, 15_000),
        Number("streams.initial.rebalance.delay.ms", 3000, 0, int.MaxValue),
        Number("streams.num.standby.replicas", 0, 0, 2),
        Number("streams.num.warmup.replicas", 2, 0, 20) with { IsHidden = true },
        new("streams.rack.aware.assignment.tags", SettingType.List, "", $"a list of at most {TextCharsMax} characters without empty entries", Tags),
        Number("streams.session.timeout.ms", 45_000, 45_000, 60_000),
        Number("streams.task.offset.interval.ms", 60_000, 15_000, int.MaxValue) with { IsHidden = true },
    ];

    /// <summary>Splits the value of a list.</summary>
    public static string[] EntriesOf(string value) => string.IsNullOrWhiteSpace(value) ? [] : value.Split(',', StringSplitOptions.TrimEntries);

    private static GroupSetting Time(string name, TimeSpan own, long min, long max)
    {
        long ms = (long)own.TotalMilliseconds;
        return Number(name, ms, Math.Min(min, ms), Math.Max(max, ms));
    }

    private static GroupSetting Number(string name, long fallback, long min, long max) => new(
        name, SettingType.Int, fallback.ToString(CultureInfo.InvariantCulture), $"a whole number from {min} to {max}",
        value => long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) && number >= min && number <= max
            ? number.ToString(CultureInfo.InvariantCulture) : null);

    private static GroupSetting Flag(string name, bool fallback) => new(
        name, SettingType.Boolean, fallback ? "true" : "false", "true or false",
        value => bool.TryParse(value, out bool isOn) ? (isOn ? "true" : "false") : null);

    private static GroupSetting Text(string name, string fallback, string accepts, Func<string, bool> isValid) =>
        new(name, SettingType.String, fallback, accepts, value => value.Length <= TextCharsMax && isValid(value) ? value : null)
        {
            HasBrokerName = false,
        };

    private static string? Tags(string value) =>
        value.Length > TextCharsMax || EntriesOf(value).Contains("") ? null : string.Join(',', EntriesOf(value).Distinct());

    [GeneratedRegex(@"\A(?:earliest|latest|by_duration:(?i:P(?=.)(?:[0-9]+D)?(?:T(?=.)(?:[0-9]+H)?(?:[0-9]+M)?(?:[0-9]+(?:[.,][0-9]{0,9})?S)?)?))\z")]
    private static partial Regex OffsetReset();
}
