using System.ComponentModel.DataAnnotations;
using StreamHouse.Broker.Compaction;
using StreamHouse.Broker.Elasticity.Balancing;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Merging;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Monitoring;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Broker.Reading;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Topics;
using StreamHouse.Broker.Transactions;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker;

/// <summary>All limits of the engine. The options of each part are defined next to it.</summary>
public sealed record BrokerOptions
{
    /// <summary>The pool's limit for buffer memory, rented and idle, in bytes. Above it, returned buffers are not pooled. 0 to 16 GiB.</summary>
    [Range(typeof(long), "0", "17179869184")]
    public long PooledBytesMax { get; init; } = 224L << 20;

    /// <summary>
    /// Largest size of a batch's records after decompression, in bytes. Producers of larger batches get an error. Checking a batch needs that much
    /// memory. Stored batches of up to 64 MiB stay readable. 1 MiB to 2 GiB.
    /// </summary>
    [Range(1 << 20, int.MaxValue)]
    public int DecompressedBatchBytesMax { get; init; } = RecordBatchReader.DefaultDecompressedBytesMax;

    /// <summary>
    /// Lets a new cluster share an object store with other clusters, each under its own prefix. By default the start fails, because foreign objects
    /// look like lost metadata.
    /// </summary>
    public bool AllowOtherClusters { get; init; }

    /// <summary>
    /// Takes over the objects with metadata that was restored from an older copy, and repairs it. Records that the objects cannot give back are lost.
    /// Set it for one start only, if the latest metadata is lost forever.
    /// </summary>
    public bool AcceptOldMetadata { get; init; }

    /// <summary>
    /// Takes over the objects after pg_upgrade, or with a dump that was made after all servers had stopped. Refuses a database that has lost changes.
    /// Set it for one start only.
    /// </summary>
    public bool DatabaseMoved { get; init; }

    /// <summary>Limits of the hot tails in memory.</summary>
    public TailOptions Tail { get; init; } = new();

    /// <summary>Settings of the node log.</summary>
    public NodeLogOptions NodeLog { get; init; } = new();

    /// <summary>Upload settings of local topics.</summary>
    public UploadOptions LocalUploads { get; init; } = UploadOptions.ForLocal;

    /// <summary>Upload settings of object topics.</summary>
    public UploadOptions ObjectUploads { get; init; } = UploadOptions.ForObject;

    /// <summary>Settings of quorum topics.</summary>
    public QuorumOptions Quorum { get; init; } = new();

    /// <summary>Merging of small objects.</summary>
    public MergeOptions Merging { get; init; } = new();

    /// <summary>Compaction of topics.</summary>
    public CompactionOptions Compaction { get; init; } = new();

    /// <summary>Cache of manifest rows.</summary>
    public ManifestCacheOptions Manifest { get; init; } = new();

    /// <summary>Cache of segment blocks.</summary>
    public SegmentCacheOptions SegmentCache { get; init; } = new();

    /// <summary>Settings of reads.</summary>
    public FetchOptions Fetch { get; init; } = new();

    /// <summary>Defaults and limits of topics.</summary>
    public TopicOptions Topics { get; init; } = new();

    /// <summary>Limits of consumer groups.</summary>
    public GroupOptions Groups { get; init; } = new();

    /// <summary>Limits of transactions.</summary>
    public TransactionOptions Transactions { get; init; } = new();

    /// <summary>Limits of metrics.</summary>
    public MetricsOptions Metrics { get; init; } = new();

    /// <summary>Prices in cost reports.</summary>
    public CostOptions Cost { get; init; } = new();

    /// <summary>Settings of retention and garbage collection.</summary>
    public LifecycleOptions Lifecycle { get; init; } = new();

    /// <summary>Settings of checkpoints.</summary>
    public RecoveryOptions Recovery { get; init; } = new();

    /// <summary>Mirrors and active-active topics.</summary>
    public RegionOptions Regions { get; init; } = new();

    /// <summary>Loads, hot partitions and the balancer.</summary>
    public BalanceOptions Balance { get; init; } = new();

    /// <summary>Splits of topics.</summary>
    public SplitOptions Splits { get; init; } = new();

    /// <summary>Work queues.</summary>
    public QueueOptions Queues { get; init; } = new();

    /// <summary>What front ends report to clients.</summary>
    public ServerLimits Limits => new()
    {
        DecompressedBatchBytesMax = DecompressedBatchBytesMax,
        PartitionsDefault = Topics.PartitionsDefault,
        InitialRebalanceDelay = Groups.InitialRebalanceDelay,
        SessionTimeoutMin = Groups.SessionTimeoutMin,
        SessionTimeoutMax = Groups.SessionTimeoutMax,
        ConsumerSessionTimeout = Groups.ConsumerSessionTimeout,
        ConsumerHeartbeatInterval = Groups.ConsumerHeartbeatInterval,
        GroupMembersMax = Groups.MembersMax,
        OffsetMetadataLengthMax = Groups.OffsetMetadataLengthMax,
        OffsetsCheckInterval = Groups.OffsetsCheckInterval,
        OffsetsRetention = Groups.OffsetsRetention,
    };

    /// <summary>
    /// The effective upload settings of local topics. Uploads start at the latest when a quarter of the node log is used, so that it does not fill up
    /// before <see cref="UploadOptions.FlushBytes"/> have gathered.
    /// </summary>
    internal UploadOptions LocalUploadsInForce =>
        LocalUploads with { FlushBytes = (int)Math.Min(LocalUploads.FlushBytes, (long)NodeLog.FilesMax * NodeLog.FileBytes / 4) };

    /// <summary>Returns contradictions between the options of different parts. Each message starts with the key of a setting.</summary>
    public IEnumerable<string> FindContradictions()
    {
        int defaultBytes = TopicConfig.Default.MaxMessageBytes;
        if (NodeLog.BatchBytesMax < defaultBytes)
        {
            yield return $"NodeLog:FileBytes: with files of {NodeLog.FileBytes} bytes the log stores batches of up to {NodeLog.BatchBytesMax} bytes, "
                + $"but topics accept {defaultBytes} bytes by default (max.message.bytes). Raise this setting.";
        }

        // Who has raised only the window or the delay wants to keep deleted records.
        TimeSpan erasureMin = 4 * (Recovery.Window + Lifecycle.DeleteDelay);
        if (Lifecycle.EraseWithin < erasureMin && Lifecycle.EraseWithin != new LifecycleOptions().EraseWithin)
        {
            yield return $"Lifecycle:EraseWithin must be at least {Math.Ceiling(erasureMin.TotalMinutes)}m, which is four times the sum of "
                + "Recovery:Window and Lifecycle:DeleteDelay. Raise it, or shorten the window.";
        }
    }
}
