using System.Collections.Immutable;
using System.Globalization;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Contracts.Cluster;

/// <summary>
/// Settings of the whole cluster, with Kafka's names. They are stored in the metadata, can change at runtime, and override the servers' own settings.
/// Immutable.
/// </summary>
public sealed class ClusterSettings
{
    /// <summary>The name of the setting <see cref="BalancesLoad"/>.</summary>
    public const string BalanceName = "balance";

    /// <summary>The value that turns the balancer on.</summary>
    public const string BalanceByLoad = "load";

    /// <summary>The row of <see cref="QueueResets"/>.</summary>
    internal const string QueueResetsName = "queue resets";

    private const string PartitionsName = "num.partitions";
    private const string AutoCreateName = "auto.create.topics.enable";

    private ClusterSettings(ImmutableSortedDictionary<string, string> values)
    {
        Values = values;
        PartitionsDefault = values.TryGetValue(PartitionsName, out string? partitions) ? int.Parse(partitions, CultureInfo.InvariantCulture) : null;
        AutoCreateTopics = values.TryGetValue(AutoCreateName, out string? isOn) ? bool.Parse(isOn) : null;
        BalancesLoad = values.GetValueOrDefault(BalanceName) == BalanceByLoad;
    }

    /// <summary>No settings.</summary>
    public static ClusterSettings None { get; } = new(ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal));

    /// <summary>All settings that a cluster can have, with their descriptions.</summary>
    public static IReadOnlyDictionary<string, string> Known { get; } = new SortedDictionary<string, string>(StringComparer.Ordinal)
    {
        [PartitionsName] = "Number of partitions of a new topic, if the request does not say it: 1 to 100000.",
        [AutoCreateName] = "Whether the first use of a topic by a Kafka client creates it: true or false.",
        [BalanceName] = "Whether the balancer moves partitions away from overloaded agents: load or off.",
    };

    /// <summary>The values by name. Settings that are not set are missing.</summary>
    public ImmutableSortedDictionary<string, string> Values { get; }

    /// <summary><c>num.partitions</c>, or null.</summary>
    public int? PartitionsDefault { get; }

    /// <summary><c>auto.create.topics.enable</c>, or null.</summary>
    public bool? AutoCreateTopics { get; }

    /// <summary>Whether <c>balance</c> is <c>load</c>.</summary>
    public bool BalancesLoad { get; }

    /// <summary>The settings of single groups.</summary>
    public GroupSettings Groups { get; private init; } = GroupSettings.None;

    /// <summary>Counts the resets and deletions of queues, so that their leaders notice them. Null until the first queue is created.</summary>
    internal long? QueueResets { get; private init; }

    /// <summary>The rates of single servers for moves of replicas.</summary>
    public MoveThrottles Throttles { get; private init; } = MoveThrottles.None;

    // The stored rows that belong to no group.
    private ImmutableDictionary<string, string> OtherRows { get; init; } = [];

    /// <summary>The rate at which a leader may copy a partition to a new replica, from 1. Null if neither server has a throttle.</summary>
    public long? MoveBytesPerSecond(int leaderNodeId, int followerNodeId)
    {
        long? sent = Throttles.Find(leaderNodeId, MoveThrottles.LeaderRateName);
        long? received = Throttles.Find(followerNodeId, MoveThrottles.FollowerRateName);
        return sent is null || received < sent ? received : sent;
    }

    /// <summary>The prefix of an agent group's settings in the metadata. The default group has none.</summary>
    internal static string PrefixOf(string agentGroup) => agentGroup.Length == 0 ? "" : $"{agentGroup}/";

    /// <summary>Reads stored settings. Ignores those of newer versions.</summary>
    public static ClusterSettings Read(IReadOnlyDictionary<string, string> stored)
    {
        ArgumentNullException.ThrowIfNull(stored);
        return None.With(stored!);
    }

    /// <summary>Returns the settings after changes of stored rows. A null value removes a row.</summary>
    internal ClusterSettings With(IReadOnlyDictionary<string, string?> changes)
    {
        if (changes.Count == 0)
        {
            return this;
        }
        ImmutableDictionary<string, string> rows = OtherRows;
        foreach ((string name, string? value) in changes.Where(static row => !GroupSettings.IsRow(row.Key)))
        {
            rows = value is null ? rows.Remove(name) : rows.SetItem(name, value);
        }
        return new ClusterSettings(None.Values.AddRange(rows.Where(s => Known.ContainsKey(s.Key))))
        {
            OtherRows = rows,
            Groups = Groups.With(changes),
            QueueResets = rows.TryGetValue(QueueResetsName, out string? resets) ? long.Parse(resets, CultureInfo.InvariantCulture) : null,
            Throttles = MoveThrottles.Read(rows),
        };
    }

    /// <summary>
    /// Checks changes, and returns them with values in their stored form. A null value removes a setting. Removing an unknown setting has no effect.
    /// </summary>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.InvalidRequest"/>: the cluster has no such setting. <see cref="BrokerErrorCode.InvalidConfig"/>: a value is invalid.
    /// </exception>
    public static IReadOnlyDictionary<string, string?> Check(IEnumerable<KeyValuePair<string, string?>> changes)
    {
        ArgumentNullException.ThrowIfNull(changes);
        Dictionary<string, string?> checkedChanges = new(StringComparer.Ordinal);
        foreach ((string name, string? value) in changes)
        {
            if (MoveThrottles.ParseRow(name) is { } throttle)
            {
                checkedChanges[name] = value is null ? null : MoveThrottles.Normalize(throttle.Name, value);
                continue;
            }
            if (!Known.TryGetValue(name, out string? description))
            {
                if (value is null)
                {
                    continue;
                }
                throw new BrokerException(
                    BrokerErrorCode.InvalidRequest, $"'{name}' cannot be changed for all servers at once. {BrokerSettingAdvice.For(name)}");
            }
            checkedChanges[name] = value is null ? null
                : Normalize(name, value.Trim()) ?? throw new BrokerException(BrokerErrorCode.InvalidConfig, $"{name} cannot be '{value}'. {description}");
        }
        return checkedChanges;
    }

    private static string? Normalize(string name, string value) => name switch
    {
        PartitionsName => int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number is >= 1 and <= 100_000
            ? number.ToString(CultureInfo.InvariantCulture) : null,
        BalanceName => value.ToUpperInvariant() switch { "LOAD" => BalanceByLoad, "OFF" => "off", _ => null },
        _ => bool.TryParse(value, out bool isOn) ? (isOn ? "true" : "false") : null,
    };
}
