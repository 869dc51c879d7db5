using StreamHouse.Broker;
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
using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Settings;

/// <summary>Assembles the engine's options from their sections.</summary>
internal static class EngineOptions
{
    public static BrokerOptions From(ServerSettings settings) => settings.Get<BrokerOptions>() with
    {
        Tail = settings.Get<TailOptions>(),
        NodeLog = settings.Get<NodeLogOptions>(),
        LocalUploads = settings.Get<UploadOptions>("LocalUploads"),
        ObjectUploads = settings.Get<UploadOptions>("ObjectUploads"),
        Manifest = settings.Get<ManifestCacheOptions>(),
        SegmentCache = settings.Get<SegmentCacheOptions>(),
        Fetch = settings.Get<FetchOptions>(),
        Topics = settings.Get<TopicOptions>(),
        Quorum = settings.Get<QuorumOptions>(),
        Balance = settings.Get<BalanceOptions>(),
        Groups = settings.Get<GroupOptions>(),
        Transactions = settings.Get<TransactionOptions>(),
        Merging = settings.Get<MergeOptions>(),
        Compaction = settings.Get<CompactionOptions>(),
        Metrics = settings.Get<MetricsOptions>(),
        Cost = settings.Get<CostOptions>(),
        Lifecycle = settings.Get<LifecycleOptions>(),
        Recovery = settings.Get<RecoveryOptions>(),
        Splits = settings.Get<SplitOptions>(),
        Queues = settings.Get<QueueOptions>(),
        Regions = settings.Get<RegionOptions>(),
    };
}
