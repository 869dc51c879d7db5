using System.Collections.Immutable;
using System.Globalization;

namespace StreamHouse.Contracts.Cluster;

/// <summary>The rates at which single servers copy the replicas that move, with Kafka's names. Immutable.</summary>
/// <remarks>Each rate is one row among the cluster's settings. Servers that do not know these rows ignore them.</remarks>
public sealed class MoveThrottles
{
    /// <summary>The bytes per second that a server sends to new replicas.</summary>
    public const string LeaderRateName = "leader.replication.throttled.rate";

    /// <summary>The bytes per second that a server receives for its new replicas.</summary>
    public const string FollowerRateName = "follower.replication.throttled.rate";

    private const string RowPrefix = "broker";

    private readonly ImmutableDictionary<(int NodeId, string Name), long> _rates;

    private MoveThrottles(ImmutableDictionary<(int, string), long> rates) => _rates = rates;

    /// <summary>No rates.</summary>
    public static MoveThrottles None { get; } = new(ImmutableDictionary<(int, string), long>.Empty);

    /// <summary>The names of the rates, in order.</summary>
    public static IReadOnlyList<string> Names { get; } = [FollowerRateName, LeaderRateName];

    /// <summary>Returns the name under which <see cref="ICluster.ChangeSettingsAsync"/> changes a rate of a server.</summary>
    public static string RowOf(int nodeId, string name) => string.Create(CultureInfo.InvariantCulture, $"{RowPrefix}.{nodeId}.{name}");

    /// <summary>Returns a rate of a server. Null if it is not set.</summary>
    public long? Find(int nodeId, string name) => _rates.TryGetValue((nodeId, name), out long rate) ? rate : null;

    /// <summary>Reads the rates among the stored settings of a cluster.</summary>
    internal static MoveThrottles Read(IReadOnlyDictionary<string, string> stored) => new(
        stored.Select(row => (Key: ParseRow(row.Key), Rate: ParseRate(row.Value)))
            .Where(row => row.Key is not null && row.Rate is not null)
            .ToImmutableDictionary(row => row.Key!.Value, row => row.Rate!.Value));

    /// <summary>Splits a name of <see cref="RowOf"/>. Null for any other name.</summary>
    internal static (int NodeId, string Name)? ParseRow(string row) =>
        row.Split('.', 3) is [RowPrefix, { } node, (LeaderRateName or FollowerRateName) and { } name]
        && int.TryParse(node, NumberStyles.None, CultureInfo.InvariantCulture, out int nodeId) && row == RowOf(nodeId, name)
            ? (nodeId, name) : null;

    /// <summary>Returns the stored form of a rate.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/>.</exception>
    internal static string Normalize(string name, string value) =>
        ParseRate(value.Trim())?.ToString(CultureInfo.InvariantCulture)
        ?? throw new BrokerException(BrokerErrorCode.InvalidConfig, $"{name} cannot be '{value}'. It is a number of bytes per second, from 1.");

    private static long? ParseRate(string value) =>
        long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out long rate) && rate > 0 ? rate : null;
}
