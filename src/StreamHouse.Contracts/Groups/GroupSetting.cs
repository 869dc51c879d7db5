using System.Globalization;
using System.Text.RegularExpressions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Groups;

/// <summary>A setting that a group can have.</summary>
/// <param name="Name">Kafka's name.</param>
/// <param name="Type">Its type.</param>
/// <param name="Default">Its value in a group that has not set it, unless <see cref="QueueDefaults"/> has another.</param>
/// <param name="Accepts">Describes the valid values.</param>
/// <param name="Normalize">Returns a value as it is stored. Null if it is invalid.</param>
public sealed partial record GroupSetting(string Name, TopicSettingKind Type, string Default, string Accepts, Func<string, string?> Normalize)
{
    private const int TextCharsMax = 249;

    /// <summary>What the setting does. Null if it is only stored.</summary>
    public string? Effect { get; private init; }

    /// <summary>Whether the setting is described only if it is set, like Kafka's internal ones.</summary>
    public bool IsHidden { get; private init; }

    /// <summary>Whether Kafka's brokers have a default for it, under the same name after <c>group.</c>.</summary>
    public bool HasBrokerName { get; private init; } = true;

    /// <summary>The settings that govern queues, by name.</summary>
    public static IReadOnlyDictionary<string, GroupSetting> OfQueues { get; } = new[]
    {
        Text(QueueRules.StartName, "latest", "earliest, latest, or by_duration: and a duration such as PT1H", OffsetReset().IsMatch)
            .Doing("Where a new queue begins."),
        Number(QueueRules.DeliveryLimitName, 5, 2, 10)
            .Doing("How often a record is delivered before it is dead."),
        Text(QueueRules.IsolationName, "read_uncommitted", "read_committed or read_uncommitted", v => v is "read_committed" or "read_uncommitted")
            .Doing("Whether a queue delivers only the records of committed transactions."),
        Number(QueueRules.HeldMaxName, 2000, 100, 4000)
            .Doing("How many records of a partition the workers can hold together."),
        Number(QueueRules.LockName, 30_000, 15_000, 60_000)
            .Doing("How long a worker holds a record without a renewal."),
        (Flag(QueueRules.RenewsName, true) with { HasBrokerName = false })
            .Doing("Whether workers may renew locks."),
        Number(QueueRules.HeartbeatIntervalName, 5000, 5000, 15_000)
            .Doing("How often members of a share group send heartbeats."),
        Number(QueueRules.SessionTimeoutName, 45_000, 45_000, 60_000)
            .Doing("A member of a share group is removed after this time without a heartbeat."),
        (Text(QueueRules.DeadLettersName, "", "a name that does not begin with __", v => !v.StartsWith("__", StringComparison.Ordinal)))
            .Doing("The topic that gets a letter for each dead record."),
        (Flag(QueueRules.CopiesRecordsName, false) with { HasBrokerName = false })
            .Doing("Whether a dead letter has the record's key, value and headers."),
        Number(QueueRules.BackoffName, 0, 0, TimeSpan.MillisecondsPerDay)
            .Ours("The wait before the second delivery. It doubles with each further one."),
        Number(QueueRules.BackoffMaxName, 15 * TimeSpan.MillisecondsPerMinute, 0, TimeSpan.MillisecondsPerDay)
            .Ours("The wait doubles up to this time."),
        Text(QueueRules.OrderName, "none", "key or none", v => v is "key" or "none")
            .Ours("With key, a key has one record out at a time, oldest first."),
        Number(QueueRules.DelayMaxName, 30 * TimeSpan.MillisecondsPerDay, 0, 366 * TimeSpan.MillisecondsPerDay)
            .Ours("The longest wait for the header streamhouse.deliver-at. With 0, the header is ignored."),
    }.ToDictionary(setting => setting.Name);

    /// <summary>Lists the settings of Kafka 4 with its default bounds. Those of the consumer protocol include the server's values.</summary>
    public static GroupSetting[] List(TimeSpan sessionTimeout, TimeSpan heartbeatInterval) =>
    [
        Time(GroupSettings.SessionTimeoutName, sessionTimeout, 45_000, 60_000) with
        {
            Effect = "A member of the consumer protocol is removed after this time without a heartbeat, in milliseconds.",
        },
        Time(GroupSettings.HeartbeatIntervalName, heartbeatInterval, 5000, 15_000) with
        {
            Effect = "How often members of the consumer protocol send heartbeats, in milliseconds.",
        },
        .. OfQueues.Values,
        Number("consumer.assignment.interval.ms", 0, 0, 15_000),
        Flag("consumer.assignor.offload.enable", true) with { IsHidden = true },
        Number("share.assignment.interval.ms", 1000, 0, 15_000),
        Flag("share.assignor.offload.enable", true) with { IsHidden = true },
        Flag(GroupSettings.UnorderedSplitsName, false) with
        {
            Effect = "Whether a Kafka Streams application may read a split topic below its split offsets, out of order.",
            IsHidden = true,
            HasBrokerName = false,
        },
        Number("streams.acceptable.recovery.lag", 10_000, 0, long.MaxValue) with { IsHidden = true },
        Number("streams.assignment.interval.ms", 1000, 0, 15_000),
        Text("streams.assignor.name", "sticky", "sticky", v => v == "sticky"),
        Flag("streams.assignor.offload.enable", true) with { IsHidden = true },
        Number("streams.heartbeat.interval.ms", 5000, 5000, 15_000),
        Number("streams.initial.rebalance.delay.ms", 3000, 0, int.MaxValue),
        Number("streams.num.standby.replicas", 0, 0, 2),
        Number("streams.num.warmup.replicas", 2, 0, 20) with { IsHidden = true },
        new("streams.rack.aware.assignment.tags", TopicSettingKind.List, "", $"a list of at most {TextCharsMax} characters without empty entries",
            Tags),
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
        name, max > int.MaxValue ? TopicSettingKind.Long : TopicSettingKind.Int, fallback.ToString(CultureInfo.InvariantCulture),
        $"a whole number from {min} to {max}",
        value => long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) && number >= min && number <= max
            ? number.ToString(CultureInfo.InvariantCulture) : null);

    private static GroupSetting Flag(string name, bool fallback) => new(
        name, TopicSettingKind.Flag, fallback ? "true" : "false", "true or false",
        value => bool.TryParse(value, out bool isOn) ? (isOn ? "true" : "false") : null);

    private static GroupSetting Text(string name, string fallback, string accepts, Func<string, bool> isValid) =>
        new(name, TopicSettingKind.Text, fallback, accepts, value => value.Length <= TextCharsMax && isValid(value) ? value : null)
        {
            HasBrokerName = false,
        };

    private GroupSetting Doing(string effect) => this with { Effect = effect };

    private GroupSetting Ours(string effect) => this with { Effect = effect, IsHidden = true, HasBrokerName = false };

    private static string? Tags(string value) =>
        value.Length > TextCharsMax || EntriesOf(value).Contains("") ? null : string.Join(',', EntriesOf(value).Distinct());

    [GeneratedRegex(@"\A(?:earliest|latest|by_duration:(?i:P(?=.)(?:[0-9]+D)?(?:T(?=.)(?:[0-9]+H)?(?:[0-9]+M)?(?:[0-9]+(?:[.,][0-9]{0,9})?S)?)?))\z")]
    private static partial Regex OffsetReset();
}
