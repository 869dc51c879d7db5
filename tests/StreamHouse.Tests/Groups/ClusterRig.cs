using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.NodeLogs;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Remote;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Groups;

/// <summary>Processes of one cluster: real engines over one SQL database.</summary>
internal sealed class ClusterRig : IAsyncDisposable
{
    private readonly BrokerMetrics _metrics = new();
    private readonly List<ClusterProcess> _processes = [];

    public HookedObjectStore Objects { get; } = new();

    /// <summary>The metadata without injected faults.</summary>
    public required SqlMetadataStore Store { get; init; }

    public LifecycleOptions Lifecycle { get; init; } = new();

    /// <summary>The options of processes that start from now on.</summary>
    public BrokerOptions Options { get; set; } = EngineRig.Options;

    /// <summary>The metrics of all processes together.</summary>
    public BrokerMetrics Metrics => _metrics;

    public TimeProvider Clock { get; init; } = PacedClock.Instance;

    /// <summary>Changes the ports of processes that start from now on.</summary>
    public Func<BrokerPorts, BrokerPorts> WrapPorts { get; set; } = static ports => ports;

    public static Task<ClusterRig> StartAsync() => StartAsync(PacedClock.Instance);

    public static async Task<ClusterRig> StartAsync(TimeProvider clock) =>
        new() { Clock = clock, Store = await SqlMetadataStore.OpenInMemoryAsync(clock, CancellationToken.None) };

    /// <summary>Starts a process.</summary>
    /// <param name="agent">Its agent id.</param>
    /// <param name="joins">Whether it joins the cluster. Otherwise it leads nothing, and reads the metadata only when a request needs that.</param>
    /// <param name="capacity">See <see cref="ClusterMembership.Capacity"/>.</param>
    /// <param name="zone">See <see cref="ClusterMembership.Zone"/>.</param>
    /// <param name="peers">Calls the other processes. Null calls them without a network.</param>
    /// <param name="listen">Opens the gRPC port and returns its address. Null opens none.</param>
    /// <param name="group">See <see cref="ClusterMembership.AgentGroup"/>.</param>
    /// <param name="objects">Its way to <see cref="Objects"/>. Null for one without faults.</param>
    /// <param name="byReference">See <see cref="ClusterMembership.AppendsByReference"/>.</param>
    public async Task<ClusterProcess> AddAsync(
        string agent, bool joins = true, int capacity = 1, string zone = "", IPeerCalls? peers = null, Func<LocalBroker, Task<Uri>>? listen = null,
        string group = "", IObjectStore? objects = null, bool byReference = false)
    {
        FaultyMetadata metadata = FaultyMetadata.Over(Store);
        BrokerPorts ports = new(
            (IMetadataStore)(object)metadata, objects ?? Objects, new NoLogDevice(), Clock, new SystemRandomSource(), _metrics,
            NullLoggerFactory.Instance)
        {
            PeerCalls = peers ?? new DirectPeerCalls(leader => _processes.Find(p => p.Agent == leader.AgentId && !p.Metadata.Unavailable)?.Broker),
        };
        LocalBroker broker = await LocalBroker.StartSharedAsync(
            WrapPorts(ports),
            Options with { Groups = new GroupOptions { InitialRebalanceDelay = TimeSpan.Zero }, Lifecycle = Lifecycle },
            new ClusterMembership
            {
                AgentId = agent,
                Capacity = capacity,
                Zone = zone,
                AgentGroup = group,
                AppendsByReference = byReference,
                SessionTimeToLive = TimeSpan.FromMinutes(5),
                RenewInterval = TimeSpan.FromMinutes(1),
                ScanInterval = TimeSpan.FromMilliseconds(20),
                SettleTime = TimeSpan.Zero,
                HandOverTimeout = TimeSpan.FromMinutes(1),
                ViewWaitMax = TimeSpan.FromSeconds(20),
            },
            CancellationToken.None);
        if (joins)
        {
            string address = listen is null ? $"{agent}:9000" : (await listen(broker)).GetLeftPart(UriPartial.Authority);
            await broker.JoinAsync(new Dictionary<string, string> { ["grpc"] = address, ["http"] = $"{agent}:8080" }, CancellationToken.None);
        }
        ClusterProcess process = new(agent, broker, metadata) { Leads = capacity > 0 };
        _processes.Add(process);
        return process;
    }

    /// <summary>Waits until each process leads its share of the shards.</summary>
    public Task SettleAsync() => Eventually.TrueAsync(async () =>
    {
        List<ClusterProcess> running = [.. _processes.Where(p => p.Leads && !p.Metadata.Unavailable)];
        ILookup<Guid?, Lease> held = (await Store.ListLeasesAsync(CancellationToken.None)).ToLookup(l => l.Holder);
        int share = GroupShards.Count / running.Count;
        return running.All(p => held[p.Broker.Server.Incarnation].Count() is var count && count >= share && count <= share + 1);
    });

    /// <summary>Finds a process by its agent's name.</summary>
    public ClusterProcess Find(string agent) => _processes.Single(p => p.Agent == agent);

    /// <summary>Finds the process that coordinates a group.</summary>
    public async Task<ClusterProcess> FindCoordinatorAsync(string group)
    {
        ClusterProcess? found = null;
        await Eventually.TrueAsync(async () =>
        {
            foreach (ClusterProcess process in _processes.Where(p => !p.Metadata.Unavailable))
            {
                found = await process.TryDescribeAsync(group) == BrokerErrorCode.None ? process : found;
            }
            return found is not null;
        });
        return found!;
    }

    /// <summary>Ends a process as SIGKILL does, and lets the others notice.</summary>
    public async Task KillAsync(ClusterProcess process)
    {
        process.Metadata.Unavailable = true;
        await Store.CloseSessionAsync(process.Broker.Server.Incarnation, CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ClusterProcess process in _processes)
        {
            process.Metadata.Unavailable = false;
            await process.Broker.DisposeAsync();
        }
        await Store.DisposeAsync();
        _metrics.Dispose();
    }
}

/// <summary>A process of a <see cref="ClusterRig"/>.</summary>
internal sealed record ClusterProcess(string Agent, LocalBroker Broker, FaultyMetadata Metadata)
{
    public IGroupCoordinator Groups => Broker.Groups;

    /// <summary>Whether it leads partitions.</summary>
    public bool Leads { get; init; } = true;

    /// <summary>Describes a group.</summary>
    /// <returns>The error, if there was one.</returns>
    public async Task<BrokerErrorCode> TryDescribeAsync(string group)
    {
        try
        {
            await Groups.DescribeAsync(group, CancellationToken.None);
            return BrokerErrorCode.None;
        }
        catch (BrokerException e)
        {
            return e.Code;
        }
    }

    /// <summary>Makes the member's session outlast the test. The clock is real, and the member sends no heartbeats.</summary>
    public static JoinRequest Lasting(JoinRequest request) =>
        request with { SessionTimeout = TimeSpan.FromMinutes(5), RebalanceTimeout = TimeSpan.FromMinutes(5) };

    /// <summary>Makes the group stable with one member.</summary>
    public async Task<MemberIdentity> JoinAsync(string group)
    {
        JoinResult joined = await Groups.JoinAsync(Lasting(GroupRig.Request() with { Group = group }), CancellationToken.None).Soon();
        joined.Error.ShouldBe(BrokerErrorCode.None, joined.Message);
        MemberIdentity member = GroupRig.Identity(joined);
        SyncResult synced = await Groups.SyncAsync(
            new SyncRequest { Group = group, Member = member, Assignments = [new MemberAssignment(joined.MemberId, GroupRig.Bytes("all"))] },
            CancellationToken.None).Soon();
        synced.Error.ShouldBe(BrokerErrorCode.None, synced.Message);
        return member;
    }

    public async Task<BrokerErrorCode> CommitAsync(string group, MemberIdentity? member, TopicPartition partition, long offset) =>
        (await Groups.CommitOffsetsAsync(group, member, [new OffsetCommit(partition, offset)], CancellationToken.None).Soon()).ShouldHaveSingleItem();

    public async Task<long> FetchAsync(string group, TopicPartition partition) =>
        (await Groups.FetchOffsetsAsync(group, [partition], CancellationToken.None).Soon()).ShouldHaveSingleItem().Offset;
}
