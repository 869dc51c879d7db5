using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts;

/// <summary>The state of a server.</summary>
public interface IServerInfo
{
    /// <summary>The usual period of <see cref="MeasureCostAsync"/>, in hours.</summary>
    const int CostHoursDefault = 24;

    /// <summary>The longest one. Older usage is deleted.</summary>
    const int CostHoursMax = 31 * 24;

    /// <summary>The id of this run of the process, as in its leases.</summary>
    Guid Incarnation { get; }

    /// <summary>
    /// Whether this is an API server. It serves all partitions and groups, and forwards requests to their leaders, so clients need not find those.
    /// </summary>
    bool ForwardsAll { get; }

    /// <summary>The server's zone, and the bytes that cross zones.</summary>
    IZoneTraffic Zones { get; }

    /// <summary>Figures of the whole server. Reads memory only.</summary>
    BrokerStatus Status { get; }

    /// <summary>The limits and defaults in force. Front ends report them to clients.</summary>
    ServerLimits Limits { get; }

    /// <summary>
    /// Checks the metadata store and the object store. A store without a response when <paramref name="ct"/> is cancelled counts as failing.
    /// </summary>
    Task<HealthReport> CheckHealthAsync(CancellationToken ct);

    /// <summary>Measures what the stores hold: the objects in use, and the lag of consumer groups.</summary>
    Task<BrokerUsage> MeasureUsageAsync(CancellationToken ct);

    /// <summary>Returns the traffic, latency and lag of this server's last minutes. Reads memory only.</summary>
    /// <param name="afterStep">Leaves out the samples up to this step.</param>
    ServerActivity ReadActivity(long afterStep);

    /// <summary>Returns the lag of a group as this server has sampled it. Reads memory only.</summary>
    /// <param name="group">The group id.</param>
    /// <param name="partitions">The partitions that get a series of their own.</param>
    /// <param name="counts">Selects the topics that count in the total.</param>
    LagSamples ReadLagHistory(string group, IReadOnlyList<TopicPartition> partitions, Predicate<TopicId> counts);

    /// <summary>Reports what each topic of this server's agent group costs.</summary>
    /// <param name="hours">Full hours to count besides the current one: 1 to <see cref="IServerInfo.CostHoursMax"/>.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<Client.CostInfo> MeasureCostAsync(int hours, CancellationToken ct);
}

/// <summary>Limits and defaults of a server.</summary>
public sealed record ServerLimits
{
    /// <summary>The most bytes that a batch may have without compression.</summary>
    public required int DecompressedBatchBytesMax { get; init; }

    /// <summary>Partitions of a topic that is created without a number.</summary>
    public required int PartitionsDefault { get; init; }

    /// <summary>How long a new consumer group waits for members.</summary>
    public required TimeSpan InitialRebalanceDelay { get; init; }

    /// <summary>The shortest session timeout of group members.</summary>
    public required TimeSpan SessionTimeoutMin { get; init; }

    /// <summary>The longest session timeout of group members.</summary>
    public required TimeSpan SessionTimeoutMax { get; init; }

    /// <summary>The session timeout of the consumer protocol, unless a group has its own.</summary>
    public TimeSpan ConsumerSessionTimeout { get; init; }

    /// <summary>The heartbeat interval of the consumer protocol, unless a group has its own.</summary>
    public TimeSpan ConsumerHeartbeatInterval { get; init; }

    /// <summary>The most members of one group.</summary>
    public required int GroupMembersMax { get; init; }

    /// <summary>The maximum length of a committed offset's metadata, in characters.</summary>
    public required int OffsetMetadataLengthMax { get; init; }

    /// <summary>How often expired offsets are removed.</summary>
    public required TimeSpan OffsetsCheckInterval { get; init; }

    /// <summary>How long the offsets of groups without members are kept.</summary>
    public required TimeSpan OffsetsRetention { get; init; }
}

/// <summary>Figures of a whole server.</summary>
/// <param name="ClusterId">The cluster's id.</param>
/// <param name="Topics">The number of topics.</param>
/// <param name="Partitions">The number of partitions led here.</param>
/// <param name="TailBytes">Rented bytes that are not in objects yet.</param>
/// <param name="TailBytesMax">The limit of <paramref name="TailBytes"/>, above which producers wait.</param>
/// <param name="NodeLogBytes">The size of the node log's files in use.</param>
/// <param name="ObjectStore">The location of the object store.</param>
public sealed record BrokerStatus(
    Guid ClusterId, int Topics, int Partitions, long TailBytes, long TailBytesMax, long NodeLogBytes, string ObjectStore);

/// <summary>What the stores of a server hold.</summary>
/// <param name="Objects">Number of objects in use.</param>
/// <param name="ObjectBytes">Their size together.</param>
/// <param name="Groups">Consumer groups that have members or committed offsets.</param>
/// <param name="Lag">Records that the groups have not read yet.</param>
public sealed record BrokerUsage(long Objects, long ObjectBytes, int Groups, GroupLag Lag)
{
    /// <summary>The part of <see cref="ObjectBytes"/> that belongs to deleted records. Null if it is unknown.</summary>
    public long? DeadBytes { get; init; }

    /// <summary>The size of the objects that wait for deletion. Null if it is unknown.</summary>
    public long? HeldBytes { get; init; }
}
