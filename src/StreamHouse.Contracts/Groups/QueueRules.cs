using System.Globalization;
using System.Xml;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Contracts.Groups;

/// <summary>The settings of a group that govern its queues, read from the values of <see cref="GroupSettings.OfQueues"/>. Immutable.</summary>
public sealed class QueueRules(IReadOnlyDictionary<string, string> values)
{
    /// <summary>Where a new queue begins.</summary>
    public const string StartName = "share.auto.offset.reset";

    /// <summary>How often a record is delivered before it is dead.</summary>
    public const string DeliveryLimitName = "share.delivery.count.limit";

    /// <summary>Whether a queue delivers only the records of committed transactions.</summary>
    public const string IsolationName = "share.isolation.level";

    /// <summary>How many records of a partition the workers can hold together.</summary>
    public const string HeldMaxName = "share.partition.max.record.locks";

    /// <summary>How long a worker holds a record without a renewal.</summary>
    public const string LockName = "share.record.lock.duration.ms";

    /// <summary>Whether workers may renew locks.</summary>
    public const string RenewsName = "share.renew.acknowledge.enable";

    /// <summary>How often members of a share group send heartbeats.</summary>
    public const string HeartbeatIntervalName = "share.heartbeat.interval.ms";

    /// <summary>A member of a share group is removed after this time without a heartbeat.</summary>
    public const string SessionTimeoutName = "share.session.timeout.ms";

    /// <summary>The topic that gets a letter for each dead record.</summary>
    public const string DeadLettersName = "errors.deadletterqueue.topic.name";

    /// <summary>Whether a dead letter has the record's key, value and headers.</summary>
    public const string CopiesRecordsName = "errors.deadletterqueue.copy.record.enable";

    /// <summary>The wait before the second delivery. It doubles with each further one.</summary>
    public const string BackoffName = "streamhouse.retry.backoff.ms";

    /// <summary>The wait doubles up to this time.</summary>
    public const string BackoffMaxName = "streamhouse.retry.backoff.max.ms";

    /// <summary>With key, a key has one record out at a time, oldest first.</summary>
    public const string OrderName = "streamhouse.order";

    /// <summary>The longest wait for the header streamhouse.deliver-at. With 0, the header is ignored.</summary>
    public const string DelayMaxName = "streamhouse.delay.max.ms";

    /// <summary>The setting by which a topic accepts dead letters.</summary>
    public const string TakesDeadLettersName = "errors.deadletterqueue.group.enable";

    /// <summary>The longest lock that a receiver can ask for.</summary>
    public static readonly TimeSpan LockMax = TimeSpan.FromHours(1);

    /// <summary>The values that these rules were read from.</summary>
    public IReadOnlyDictionary<string, string> Values { get; } = values;

    /// <summary>See <see cref="DeliveryLimitName"/>.</summary>
    public int DeliveryLimit { get; } = (int)Number(values, DeliveryLimitName);

    /// <summary>See <see cref="IsolationName"/>.</summary>
    public IsolationLevel Isolation { get; } =
        Text(values, IsolationName) == "read_committed" ? IsolationLevel.ReadCommitted : IsolationLevel.ReadUncommitted;

    /// <summary>See <see cref="HeldMaxName"/>.</summary>
    public int HeldMax { get; } = (int)Number(values, HeldMaxName);

    /// <summary>See <see cref="LockName"/>.</summary>
    public TimeSpan Lock { get; } = TimeSpan.FromMilliseconds(Number(values, LockName));

    /// <summary>See <see cref="RenewsName"/>.</summary>
    public bool Renews { get; } = Text(values, RenewsName) == "true";

    /// <summary>See <see cref="HeartbeatIntervalName"/>.</summary>
    public TimeSpan HeartbeatInterval => TimeSpan.FromMilliseconds(Number(Values, HeartbeatIntervalName));

    /// <summary>See <see cref="SessionTimeoutName"/>.</summary>
    public TimeSpan SessionTimeout => TimeSpan.FromMilliseconds(Number(Values, SessionTimeoutName));

    /// <summary>See <see cref="DeadLettersName"/>.</summary>
    public string DeadLetters { get; } = Text(values, DeadLettersName);

    /// <summary>See <see cref="CopiesRecordsName"/>.</summary>
    public bool CopiesRecords { get; } = Text(values, CopiesRecordsName) == "true";

    /// <summary>See <see cref="BackoffName"/>.</summary>
    public long BackoffMs { get; } = Number(values, BackoffName);

    /// <summary>See <see cref="BackoffMaxName"/>.</summary>
    public long BackoffMaxMs { get; } = Number(values, BackoffMaxName);

    /// <summary>See <see cref="OrderName"/>.</summary>
    public bool IsOrdered { get; } = Text(values, OrderName) == "key";

    /// <summary>See <see cref="DelayMaxName"/>.</summary>
    public long DelayMaxMs { get; } = Number(values, DelayMaxName);

    /// <summary>The longest wait that a release can name.</summary>
    public TimeSpan ReleaseDelayMax => TimeSpan.FromMilliseconds(Math.Max(DelayMaxMs, TimeSpan.MillisecondsPerDay));

    // The settings that these rules come from. They save each request a search for its group.
    private GroupSettings? Source { get; init; }

    /// <summary>Returns a group's rules. It reuses that group's known ones if the settings are the same.</summary>
    public static QueueRules Of(GroupSettings settings, string group, QueueRules? known = null) =>
        known is not null && ReferenceEquals(settings, known.Source) ? known : new QueueRules(settings.OfQueues(group)) { Source = settings };

    /// <summary>The wait in ms after a record's delivery with this number has failed.</summary>
    public long BackoffAfter(int deliveries) => Math.Max(BackoffMs, Math.Min(BackoffMaxMs, BackoffMs << Math.Clamp(deliveries - 1, 0, 30)));

    /// <summary>Where a queue begins that is created now: a time in ms since 1970, or a <see cref="QueueStart"/>.</summary>
    public long StartAt(DateTimeOffset now)
    {
        string start = Text(Values, StartName);
        if (start.Split(':') is not [_, string duration])
        {
            return start == "earliest" ? QueueStart.Earliest : QueueStart.Latest;
        }
        try
        {
            string spelled = duration.ToUpperInvariant().Replace(',', '.').Replace(".S", "S", StringComparison.Ordinal);
            return Math.Max(0, now.ToUnixTimeMilliseconds() - (long)XmlConvert.ToTimeSpan(spelled).TotalMilliseconds);
        }
        catch (Exception e) when (e is OverflowException or FormatException)
        {
            // The setting has the right form, so the duration is longer than any log is old.
            return QueueStart.Earliest;
        }
    }

    private static string Text(IReadOnlyDictionary<string, string> values, string name) =>
        values.TryGetValue(name, out string? value) ? value : GroupSetting.OfQueues[name].Default;

    private static long Number(IReadOnlyDictionary<string, string> values, string name) =>
        long.Parse(Text(values, name), CultureInfo.InvariantCulture);
}
