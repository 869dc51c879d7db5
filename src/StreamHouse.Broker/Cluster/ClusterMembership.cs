using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Cluster;

/// <summary>Settings of a process that shares a cluster with others.</summary>
public sealed record ClusterMembership
{
    /// <summary>The process's permanent name. Each process has its own, and keeps it when it starts again.</summary>
    public required string AgentId { get; init; }

    /// <summary>The failure zone. Empty if the cluster has no zones.</summary>
    public string Zone { get; init; } = "";

    /// <summary>The pool of servers that share topics. A server serves and calls only its own group. Empty for the default group.</summary>
    public string AgentGroup { get; init; } = "";

    /// <summary>
    /// The share of partitions relative to other agents, 0 to 1000. A process with 0 is an API server: it leads no partitions, and sends appends to
    /// the others.
    /// </summary>
    [Range(0, 1000)]
    public int Capacity { get; init; } = 1;

    /// <summary>Whether an API server stores batches with acks=all itself, and sends their leaders only the headers. Agents ignore it.</summary>
    public bool AppendsByReference { get; init; }

    /// <summary>See <see cref="Session.IsCold"/>.</summary>
    public bool IsCold { get; init; }

    /// <summary>The version of the program.</summary>
    public string Version { get; init; } = "";

    /// <summary>Settings of the server in which all processes of the cluster must agree, by name.</summary>
    public IReadOnlyDictionary<string, string> SharedSettings { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>A session expires if it is not renewed for this long. Other processes then end it and take its leases. 1 s to 5 min.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:05:00")]
    public TimeSpan SessionTimeToLive { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How often the session is renewed. At most a third of <see cref="SessionTimeToLive"/>.</summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "00:01:40")]
    public TimeSpan RenewInterval { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How often to read the changes of other processes, with 25 % jitter. 10 ms to 5 min.</summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "00:05:00")]
    public TimeSpan ScanInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Partitions move to other processes when the assignment has not changed for this long plus <see cref="ScanIntervalMax"/>, so that all processes know
    /// the assignment. 0 s to 5 min.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:05:00")]
    public TimeSpan SettleTime { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// When a partition moves, appends wait until its last records are stored and its successor holds the lease. Each of these two steps may take this
    /// long, the second also as long as <see cref="ScanIntervalMax"/>, and longer while the successor takes other partitions. Otherwise the partition
    /// stays, and moves later. 100 ms to 1 min.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "00:01:00")]
    public TimeSpan HandOverTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether the process is a unified server, which must be the only one of its cluster.</summary>
    internal bool IsAlone { get; init; }

    /// <summary>Longest wait of a request for a fresh view of the cluster; null means 500 ms. Only tests set it.</summary>
    internal TimeSpan? ViewWaitMax { get; init; }

    /// <summary>The longest time between two reads, including jitter.</summary>
    internal TimeSpan ScanIntervalMax => ScanInterval * 1.25;

    /// <summary>Checks every range.</summary>
    /// <exception cref="ArgumentException">A value is out of range. The message names the setting.</exception>
    public void Validate()
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(AgentId);
        Check(SessionTimeToLive, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5));
        Check(RenewInterval, TimeSpan.FromTicks(1), SessionTimeToLive / 3);
        Check(ScanInterval, TimeSpan.FromMilliseconds(10), TimeSpan.FromMinutes(5));
        Check(SettleTime, TimeSpan.Zero, TimeSpan.FromMinutes(5));
        Check(HandOverTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1));
        ArgumentOutOfRangeException.ThrowIfNegative(Capacity);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Capacity, 1000);

        static void Check(TimeSpan value, TimeSpan min, TimeSpan max, [System.Runtime.CompilerServices.CallerArgumentExpression(nameof(value))] string? name = null)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, min, name);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, max, name);
        }
    }

    /// <summary>The registration of a process with these settings.</summary>
    internal Session Describe(Guid incarnation, IReadOnlyDictionary<string, string> endpoints) => new(incarnation, AgentId, endpoints)
    {
        Zone = Zone, AgentGroup = AgentGroup, Capacity = Capacity, Version = Version, IsAlone = IsAlone, IsCold = IsCold,
        SharedSettings = new Dictionary<string, string>(SharedSettings) { ["Cluster:SessionTimeToLive"] = SessionTimeToLive.ToString("c") },
    };
}
