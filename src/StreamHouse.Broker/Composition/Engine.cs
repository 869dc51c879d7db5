using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Monitoring;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Requests;
using StreamHouse.Broker.Topics;
using StreamHouse.Broker.Transactions;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Composition;

/// <summary>All parts of an engine. It adds those that no role decides: transactions, the requests of peers, and the reports.</summary>
internal sealed class Engine
{
    public Engine(CoreParts core, RoleParts parts)
    {
        (Core, Parts) = (core, parts);
        Gauges = new EngineGauges(core.Memory, core.NodeLog, core.Cache, core.Damaged, Uploads, core.Catalog, Led, parts.Follower);
        TransactionShards shards = new(parts.Groups, Led.Find, parts.Follower, parts.ForwardsAll);
        Coordinator = ComposeTransactions(shards);
        Queues = new QueueParts(core, parts);
        core.Queues = Queues.Requests;
        Splitting = new SplitParts(core, parts);
        Peer = new PeerRequests(parts.Led.AppendForPeer, Led, core.Slices, core.Ports.Clock)
        {
            Witness = parts.Witness,
            Replicas = parts.Survey is { } survey ? survey.AnswerAsync : null,
            Tails = parts.Reads.Tails,
            Transactions = Coordinator,
            AnswerQueueAsync = Queues.Leader.AnswerAsync,
            AnswerSplit = Splitting.Clients.Answer,
        };
        parts.Writes.TransactionCheck.Connect(
            core.Ports.PeerCalls is { } peers ? new ClaimSender(Coordinator, peers, shards.FindOtherCoordinator) : Coordinator);
        (Monitor, Server) = ComposeReports();
        Recovery = core.Ports.Exports is { } exports ? new RecoveryParts(core, parts, exports) : null;
        Links = new LinkParts(core, parts, Recovery?.Admin, Queues.Requests.FollowAsync);
        Balance = new BalanceParts(core, parts, Splits);
    }

    public CoreParts Core { get; }

    public RoleParts Parts { get; }

    public LedPartitions Led => Parts.Writes.Led;

    public Uploaders Uploads => Parts.Writes.Uploads;

    public EngineGauges Gauges { get; }

    public PeerRequests Peer { get; }

    public TransactionCoordinator Coordinator { get; }

    public EngineMonitor Monitor { get; }

    public LocalServer Server { get; }

    /// <summary>Null if the host cannot export the metadata.</summary>
    public RecoveryParts? Recovery { get; }

    public LinkParts Links { get; }

    public BalanceParts Balance { get; }

    public SplitParts Splitting { get; }

    public QueueParts Queues { get; }

    public ISplits Splits => Splitting.Admin;

    private TransactionCoordinator ComposeTransactions(TransactionShards shards)
    {
        BrokerPorts ports = Core.Ports;
        TransactionServices services = new(
            ports.Metadata, Parts.AgentGroup ?? "", Core.Options.Transactions, ports.Clock, ports.Metrics, Core.Loops,
            Core.Logger<TransactionCoordinator>());
        return new TransactionCoordinator(
            services, shards, new OpenPartitions(ports.Metadata, Led.Find, ListRemoteProducersAsync),
            Parts.Groups, Core.Catalog.Find, Parts.Partitions.WriteMarkerAsync, Parts.Partitions.NewProducerIdAsync);
    }

    private Task<IReadOnlyList<ProducerEntry>>? ListRemoteProducersAsync(TopicPartition partition, CancellationToken ct) =>
        Parts.Follower?.View.LeaderOf(partition).Node is { } leader ? Core.Ports.PeerCalls?.ListProducersAsync(leader, partition, ct) : null;

    private (EngineMonitor, LocalServer) ComposeReports()
    {
        (BrokerPorts ports, BrokerOptions options, TopicCatalog catalog) = (Core.Ports, Core.Options, Core.Catalog);
        CostAccounts cost = new(ports.Metadata, ports.Metrics.Usage, catalog, options.Cost, Core.Start.Incarnation, Parts.AgentGroup, ports.Clock);
        TopicGauges gauges = new(ports.Metadata, catalog, Led, Core.Leadership, options.Metrics);
        gauges.Observe(ports.Metrics, Parts.Access.AgentId);
        Parts.Access.Observe(ports.Metrics);
        TimeProvider machine = TrustedClock.Of(ports.Clock).Machine;
        ports.Metrics.Observe(ObservedMetric.Clock, () => [MetricSample.Of(machine.GetUtcNow().ToUnixTimeMilliseconds() / 1000.0)]);
        ports.Metrics.Observe(ObservedMetric.DiskWait, () => [MetricSample.Of(Parts.Health.WriteDuration.TotalSeconds)]);
        LagReader lags = new(Parts.GroupStore, Queues.Requests, catalog, Led, Parts.Reads.Marks);
        LagSampler lag = new(lags, options.Metrics, ports.Clock);
        ActivityHistory activity = new(
            ports.Metrics.Activity, catalog, () => lag.AddLeaderless(gauges.Groups, Parts.Follower?.View, Core.Leadership.Incarnation), Parts.AgentId,
            machine)
        {
            // A server that runs alone leads all partitions, so its own part is the whole.
            WholeGroups = () => Parts.Follower is null ? null : lag.WholeGroups,
        };
        LocalServer server = new(
            options, Core.Leadership, ports.Metadata, Parts.GroupStore, Parts.Health, lags, Parts.Zones, cost, activity,
            lag.History, Describe, ports.Clock, Parts.ForwardsAll);
        return (new EngineMonitor(gauges, lag, cost, activity, Core.Memory, Uploads), server);
    }

    private BrokerStatus Describe() => new(
        Core.Start.ClusterId, Core.Catalog.Count, Gauges.Led, Core.Memory.UntieredBytes, Core.Memory.Options.UntieredBytesMax,
        Core.NodeLog.BytesInUse, Core.Ports.Objects.Location);
}
