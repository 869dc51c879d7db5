using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Requests;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Composition;

/// <summary>The only process of its cluster. It leads every partition, and coordinates every group.</summary>
internal sealed class UnifiedRole : IRole
{
    private readonly CoreParts _core;
    private readonly SoleSession? _session;
    private readonly SettingsKeeper _settings;
    private readonly GroupCoordinator _groups;

    /// <param name="setup">The ports, the options, and the recovered state.</param>
    /// <param name="sole">The times of the session, if other processes can reach the metadata.</param>
    public UnifiedRole(EngineSetup setup, ClusterMembership? sole)
    {
        (BrokerPorts ports, BrokerOptions options, BrokerStart start) = (setup.Ports, setup.Options, setup.Start);
        CoreParts core = _core = new CoreParts(setup, ports.Objects);
        IMetadataAccess access = new LockedMetadata(ports.Metadata);
        if (sole is not null)
        {
            _session = new SoleSession(
                ports.Metadata, sole, start.Incarnation, start.RegisteredAt, ports.Clock, core.Loops, core.Latch.Fail, core.Logger<SoleSession>());
            access = new SharedMetadata(ports.Metadata, start.Guard, sole, _session);
        }
        Leader = new LeaderParts(core, access, barrier: null, access.NoteCommit);
        LedPartitions led = Leader.Writes.Led;
        ReadParts reads = new(core, led, led.Find, cluster: null);
        LocalPartitions partitions = new(
            start.ClusterId, agentGroup: null, ports, core.Catalog, led, reads.Fetches, followerReads: null, reads.Linearizable, reads.Offsets,
            reads.Epochs, reads.Marks, Leader.Writes.Uploads.Of, new MarkerSender(led, ports.Metadata, cluster: null, ports.PeerCalls));
        _settings = new SettingsKeeper(ports.Metadata, cluster: null, options.Topics.PartitionsPerTopicMax);
        _groups = ComposeGroups(reads);
        LoneServer admin = new(core.Leadership, core.Catalog, led, core.Storage, ports.Clock);
        Engine = new Engine(core, new RoleParts
        {
            Access = access, Writes = Leader.Writes, Reads = reads, Led = partitions, Partitions = partitions, Groups = _groups,
            GroupStore = ports.Metadata, AgentId = LoneServer.AgentId, Zones = new ZoneTraffic("", ports.Metrics),
            Topics = new TopicAdmin(
                ports.Metadata, core.Catalog, led, options.Topics, _settings, core.Leadership, cluster: null, ports.Random, ports.Clock,
                ports.Metrics, core.Loops, core.TopicGate, access.CheckTakenAsync)
            {
                Regions = core.Regions,
            },
            Settings = _settings,
            Cluster = new LocalCluster(follower: null, member: null, admin, _settings),
            Health = new HealthMonitor(ports, access.CheckAsync, core.Storage, core.Memory, core.Catalog, agentCheck: null, static () => null)
            {
                Damaged = core.Damaged,
                NodeLog = core.NodeLog,
            },
        });
    }

    public Engine Engine { get; }

    public LeaderParts Leader { get; }

    public int? NodeId => null;

    public async Task OpenAsync(CancellationToken ct)
    {
        OpenPartitions();
        await _settings.ReadAsync(ct);
        await _groups.ContinueAsync(ct);
    }

    public void Start()
    {
        Leader.Start(fleet: null, Engine.Parts.Cluster, Engine.Queues.Expiry.ExpireAsync);
        _groups.Start();
    }

    public Task JoinAsync(IReadOnlyDictionary<string, string> endpoints, CancellationToken ct) =>
        throw new InvalidOperationException("A unified server has no cluster to join.");

    public Task DrainAsync(CancellationToken ct) => Task.CompletedTask;

    public Task StopWorkAsync(StopSteps steps) => Leader.StopAsync(steps);

    public ValueTask DisposeAsync() => _session?.DisposeAsync() ?? ValueTask.CompletedTask;

    public void DropUnused()
    {
        // It knows no other processes, and follows no partitions.
    }

    private GroupCoordinator ComposeGroups(ReadParts reads)
    {
        BrokerPorts ports = _core.Ports;
        return new(
            new AgentGroupStore(ports.Metadata, ""), _core.Catalog, _core.Options.Groups, ports.Clock, ports.Random, ports.Metrics,
            _core.Logger<GroupCoordinator>(), () => _settings.Current.Groups, _core.Latch)
        {
            IsOfThisLog = reads.IsOfThisLogAsync,
            Queues = () => _core.Queues,
            Judge = _core.Judge,
        };
    }

    private void OpenPartitions()
    {
        BrokerStart start = _core.Start;
        ILookup<TopicId, Lease> leases = start.Leases.ToLookup(l => l.Partition.Topic);
        List<TopicDescription> topics = [.. start.Topics.Where(t => !t.IsHidden)];
        topics.ForEach(t => Engine.Led.OpenAll(t, leases[t.Id], start.Recovery.Groups));
        _core.Catalog.Put(topics);
    }
}
