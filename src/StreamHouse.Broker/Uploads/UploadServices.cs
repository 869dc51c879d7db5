using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Uploads;

/// <summary>Dependencies of all uploads of a process.</summary>
internal sealed record UploadServices(
    Guid ClusterId,
    IObjectStore Objects,
    IManifestStore Manifest,
    NodeLog NodeLog,
    TailMemory Memory,
    StorageHealth Health,
    int DecompressedBytesMax,
    IRandomSource Random,
    TimeProvider Clock,
    BrokerMetrics Metrics,
    BackgroundLoops Loops,
    ILogger Logger)
{
    /// <summary>Takes the objects that will never be committed.</summary>
    public UnusedObjects Unused { get; } = new(Manifest, Logger);

    /// <summary>Tells whether the topic of a rejected slice was deleted. Without it, every such slice has lost its lease.</summary>
    public ILeaseStore? Leases { get; init; }

    /// <summary>Decides when uploads of quorum partitions are parked. Null if the store cannot park objects.</summary>
    public BucketOutage? Outage { get; init; }

    /// <summary>Called for each committed slice.</summary>
    public required Action<SegmentRow> Committed { get; init; }

    /// <summary>Called for each stored object of object topics, while its content is valid. Gets null for an object of an API server.</summary>
    public required Action<SegmentObject?> Stored { get; init; }
}
