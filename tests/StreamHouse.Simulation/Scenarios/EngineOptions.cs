using StreamHouse.Broker;
using StreamHouse.Broker.Elasticity.Balancing;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Merging;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>Small limits, so that much happens in little time.</summary>
internal static class EngineOptions
{
    /// <summary>Settings of the topics. Simulated clocks jump, so timestamps may be far ahead of the server's clock.</summary>
    public static TopicConfig Topic { get; } = TopicConfig.Default.With("message.timestamp.after.max.ms", "9223372036854775807");

    public static BrokerOptions Small { get; } = new()
    {
        PooledBytesMax = 8 << 20,
        NodeLog = new NodeLogOptions { FileBytes = 256 << 10, FilesMax = 64, FrameBytesMax = 64 << 10 },
        Tail = new TailOptions { UntieredBytesMax = 16 << 20, RetainedBytesMax = 1 << 20, WaitingBytesMax = 1 << 20, ProducersAlwaysStored = 0 },
        Manifest = new ManifestCacheOptions { RowsPerPage = 16 },
        SegmentCache = new SegmentCacheOptions { BytesMax = 2 << 20, BlockBytes = 64 << 10 },
        LocalUploads = UploadOptions.ForLocal with { FlushInterval = TimeSpan.FromSeconds(4), FlushBytes = 64 << 10 },
        Merging = new MergeOptions
        {
            Interval = TimeSpan.FromSeconds(15), ObjectsMin = 8, ObjectsMax = 40, MergedSlicesMax = 4, MemoryBytesMax = 256 << 10,
        },
        Balance = new BalanceOptions { ReportInterval = TimeSpan.Zero },
        Lifecycle = new LifecycleOptions
        {
            RetentionInterval = TimeSpan.FromSeconds(10),
            CollectInterval = TimeSpan.FromSeconds(20),
            OrphanScanInterval = TimeSpan.FromSeconds(45),
            OrphanAge = TimeSpan.FromMinutes(2),
            OrphanRetention = TimeSpan.Zero,
            EraseWithin = TimeSpan.FromMinutes(4),
        },
    };
}
