using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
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
using StreamHouse.Links.Settings;
using StreamHouse.Services.Browsing;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Tracing;
using StreamHouse.Storage.Caching;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Hosting.Settings;

/// <summary>The settings that every server has, whatever its features: those of the process, the services, the engine and the stores.</summary>
internal static class CoreSettings
{
    private static readonly OptionSection[] Sections =
    [
        OptionSection.Of<ServerOptions>(""),
        new("Cluster", static () => new ClusterMembership { AgentId = "" })
        {
            Hidden = [nameof(ClusterMembership.Version), nameof(ClusterMembership.IsCold)],
        },
        OptionSection.Of<ClusterOptions>("Cluster"),
        OptionSection.Of<SecurityOptions>("Security"),
        OptionSection.Of<LimitOptions>("Limits"),
        OptionSection.Of<AuditOptions>("Audit"),
        OptionSection.Of<TelemetryOptions>("Telemetry"),
        new("Postgres", static () => new PostgresOptions()) { Problems = static o => ((PostgresOptions)o).Validate() },
        OptionSection.Of<SearchOptions>("Search"),
        OptionSection.Of<BrokerOptions>("Broker"),
        OptionSection.Of<TopicOptions>("Topics"),
        OptionSection.Of<QuorumOptions>("Quorum"),
        OptionSection.Of<BalanceOptions>("Balance"),
        OptionSection.Of<GroupOptions>("Groups"),
        OptionSection.Of<TransactionOptions>("Transactions"),
        OptionSection.Of<MetricsOptions>("Metrics"),
        OptionSection.Of<CostOptions>("Cost"),
        OptionSection.Of<TailOptions>("Tail"),
        OptionSection.Of<FetchOptions>("Fetch"),
        new("NodeLog", static () => new NodeLogOptions()) { Problems = static o => ProblemOf(((NodeLogOptions)o).Validate) },
        new("LocalUploads", static () => UploadOptions.ForLocal with { }),
        new("ObjectUploads", static () => UploadOptions.ForObject with { }),
        OptionSection.Of<ManifestCacheOptions>("Manifest"),
        OptionSection.Of<MergeOptions>("Merging"),
        OptionSection.Of<CompactionOptions>("Compaction"),
        OptionSection.Of<LifecycleOptions>("Lifecycle"),
        new("Recovery", static () => new RecoveryOptions()) { Problems = static o => RecoveryKeys.FindProblems((RecoveryOptions)o) },
        OptionSection.Of<SplitOptions>("Splits"),
        OptionSection.Of<QueueOptions>("Queues"),
        OptionSection.Of<RegionOptions>("Regions"),
        new($"Links:{OptionSection.Placeholder}", static () => new SourceOptions()) { Problems = static o => ((SourceOptions)o).FindProblems() },
        new("SegmentCache", static () => new SegmentCacheOptions()) { Problems = static o => ((SegmentCacheOptions)o).Validate() },
        OptionSection.Of<DiskCacheOptions>("Cache"),
        new("Metadata", static () => new SqliteOptions { Path = "metadata.db" }) { Hidden = [nameof(SqliteOptions.Path)] },
        new("Objects", static () => new FolderStoreOptions { Path = "objects" })
        {
            Hidden = [nameof(FolderStoreOptions.Path)],
            Problems = static o => ((FolderStoreOptions)o).Validate(),
        },
        OptionSection.Of<CopyOptions>("Objects"),
        new("S3", static () => new S3StoreOptions { Bucket = "" })
        {
            // Without a bucket the S3 settings are unused, and the AWS variables may belong to another tool.
            Problems = static o => ((S3StoreOptions)o) is { Bucket.Length: > 0 } bucket ? bucket.Validate() : [],
        },
        new("Azure", static () => new AzureStoreOptions { Container = "" })
        {
            Problems = static o => ((AzureStoreOptions)o) is { Container.Length: > 0 } container ? container.Validate() : [],
        },
    ];

    /// <summary>Registers the settings and the checks that span several of their sections. Call it before any feature.</summary>
    public static ServerBuilder AddCore(this ServerBuilder server) => server.AddSettings(Sections)
        .AddCheck(static settings => EngineOptions.From(settings).FindContradictions())
        .AddCheck(FleetSettings.FindProblems)
        .AddCheck(ClusterSettings.FindProblems)
        .AddCheck(ServerTls.FindProblems);

    private static IEnumerable<string> ProblemOf(Action validate)
    {
        try
        {
            validate();
            return [];
        }
        catch (ArgumentException e)
        {
            return [e.Message];
        }
    }
}
