using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Compaction.Spilling;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Schemas;

namespace StreamHouse.Broker;

/// <summary>The engine's connections to the outside world.</summary>
/// <param name="Metadata">The metadata store.</param>
/// <param name="Objects">The object store.</param>
/// <param name="LogDevice">The folder of the node log.</param>
/// <param name="Clock">The clock.</param>
/// <param name="Random">The source of random numbers and ids.</param>
/// <param name="Metrics">The metrics.</param>
/// <param name="Loggers">Creates the loggers.</param>
public sealed record BrokerPorts(
    IMetadataStore Metadata, IObjectStore Objects, ILogDevice LogDevice, TimeProvider Clock, IRandomSource Random, BrokerMetrics Metrics,
    ILoggerFactory Loggers)
{
    /// <summary>
    /// Gives the memory of an array that is no longer used back to the operating system. By default that waits for a garbage collection.
    /// </summary>
    public Action<Memory<byte>>? FreeMemory { get; init; }

    /// <summary>Allocates pinned memory on huge pages, for the buffers that a disk fills. Null if the engine must not use any.</summary>
    public Func<int, ArraySegment<byte>>? AllocateHugePages { get; init; }

    /// <summary>Lets the system back memory that the engine needs soon. It must neither block nor change the content.</summary>
    public Action<Memory<byte>>? PrepareMemory { get; init; }

    /// <summary>Whether the clock is right even if it is days away from the last run. By default, such a gap pauses expiry for an hour.</summary>
    public bool TrustsClock { get; init; }

    /// <summary>Whether <see cref="Objects"/> keeps objects with parked keys on the servers' disks, so that they need no bucket.</summary>
    public bool CanPark { get; init; }

    /// <summary>Tells whether this server's folder has parked objects. Null unless it holds replicas in a fleet.</summary>
    public Func<Task<bool>>? HasParkedObjects { get; init; }

    /// <summary>Wraps the store from which readers load blocks of segments. Null without a disk cache.</summary>
    public Func<IObjectStore, IObjectStore>? CacheReads { get; init; }

    /// <summary>Takes the keys that compaction cannot hold in memory. Without it, a partition with that many keys takes several passes.</summary>
    public IScratchSpace? Scratch { get; init; }

    /// <summary>Checks the records of topics that demand schemas. Without it, those settings have no effect.</summary>
    public IPayloadCheck? Payloads { get; init; }

    /// <summary>Keeps masks in force for dead letters. Null if this server has no masks.</summary>
    public ILetterMasks? LetterMasks { get; init; }

    /// <summary>Copies the schemas of the links' sources. Without it, a promotion waits for no schema.</summary>
    public ILinkedSchemas? LinkedSchemas { get; init; }

    /// <summary>Copies the masks of the links' sources. Null if this server has no masks.</summary>
    public ILinkedMasks? LinkedMasks { get; init; }

    /// <summary>Makes spans. Null if traces are off.</summary>
    public ITracer? Tracer { get; init; }

    /// <summary>Detects dead processes of the cluster. If null, a process counts as dead when its session expires.</summary>
    public IPeerWatch? Peers { get; init; }

    /// <summary>Sends requests to other processes of the cluster. Without it, a process only reads the partitions that it leads.</summary>
    public IPeerCalls? PeerCalls { get; init; }

    /// <summary>Runs this agent's replicas of quorum partitions. Null if it holds none. The engine opens and closes it.</summary>
    public IReplicaHost? Replicas { get; init; }

    /// <summary>
    /// The nodes of a Raft cluster that stay, and the copies of each object (0 with a bucket). Null in a fleet. If it is set, topics are
    /// quorum topics by default.
    /// </summary>
    public Func<(int Nodes, int Copies)>? ClusterSize { get; init; }

    /// <summary>The nodes of a Raft cluster, for the checks of health. Null in a fleet.</summary>
    public INodeAdmin? Nodes { get; init; }

    /// <summary>Returns how long this node's present write to the log of the metadata has taken so far. Null in a fleet.</summary>
    public Func<TimeSpan>? MetadataWriteDuration { get; init; }

    /// <summary>Returns a number that changes with the cluster, the rules and the schemas, or null if it is unknown. Null in a fleet.</summary>
    public Func<long?>? ReadChangeMark { get; init; }

    /// <summary>Exports the metadata. Without it the engine has neither checkpoints nor branches.</summary>
    public ITableExports? Exports { get; init; }

    /// <summary>The other clusters that topics may follow, by the names of their links.</summary>
    public IReadOnlyDictionary<string, IRemoteLog> Links { get; init; } = new Dictionary<string, IRemoteLog>();
}
