using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Broker.Queues.Serving;

namespace StreamHouse.Broker.Composition;

/// <summary>The parts that serve queues.</summary>
internal sealed class QueueParts : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ClusterFollower? _cluster;

    public QueueParts(CoreParts core, RoleParts parts)
    {
        (BrokerPorts ports, string agentGroup) = (core.Ports, parts.AgentGroup ?? "");
        _cluster = parts.Follower;
        QueueServices services = new(ports, core.Options.Queues, agentGroup)
        {
            Topics = core.Catalog,
            Cluster = parts.Cluster,
            Loops = core.Loops,
            Logger = core.Logger<QueueKeeper>(),
            Stopping = _stop.Token,
        };
        QueueGauges gauges = new(core.Options.Metrics.SeriesMax);
        gauges.Observe(ports.Metrics, services);
        QueueCommitter committer = new(services);
        LedQueues queues = new(services, parts.Writes.Led, parts.Reads.Epochs, _cluster, committer) { TallyOf = gauges.TallyOf };
        LetterCopies copies = new(services, parts.Partitions, core.Options.DecompressedBatchBytesMax);
        QueueReader reader = new(parts.Led, new DecodedBatches(core.Options.DecompressedBatchBytesMax), copies, _stop.Token);
        Expiry = new QueueExpiry(queues, reader);
        Leader = new QueueLeader(services, queues, committer, reader, parts.Led, core.Buffers);
        QueueRoutes routes = new(services, queues, Leader, core.Leadership, ports.PeerCalls);
        LetterTopics letterTopics = new(services, parts.Topics, parts.Partitions);
        DeadLetters letters = new(services, routes, reader, letterTopics, ports.LetterMasks, _cluster);
        Keeper = new QueueKeeper(services, queues, reader.Decoded, gauges);
        queues.HasRejected += letters.Start;
        queues.Loaded += letters.Start;
        queues.Loaded += Keeper.OnLoaded;
        Requests = new QueueRequests(services, routes, parts.Partitions, new AgentGroupScope(agentGroup))
        {
            ForwardsAll = parts.ForwardsAll,
            IsMirror = (topic, ct) => parts.Topics.IsMirror(topic, ct),
            FollowAsync = async () =>
            {
                await parts.Settings.ReadAsync(CancellationToken.None);
                Keeper.Follow();
            },
        };
    }

    public QueueLeader Leader { get; }

    public QueueExpiry Expiry { get; }

    public QueueKeeper Keeper { get; }

    public QueueRequests Requests { get; }

    public void Start()
    {
        _cluster?.Changed += Keeper.Follow;
        Keeper.Follow();
    }

    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        await Keeper.StopAsync();
        _stop.Dispose();
    }
}
