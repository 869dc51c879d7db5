using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Leases;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Requests;
using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Topics;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Composition;

/// <summary>The parts that agents and API servers share: leases, the shards of the groups, and the changes of topics.</summary>
internal sealed class FleetParts
{
    /// <param name="fleet">The session and the view.</param>
    /// <param name="writes">The write path.</param>
    /// <param name="reads">The read path.</param>
    /// <param name="followerReads">Reads partitions that others lead. Null if this process cannot ask them.</param>
    /// <param name="probe">Writes a small object, to check the bucket. Null if this process does not depend on its own writes.</param>
    /// <param name="agents">Checks the agents. Null if this process leads partitions itself.</param>
    public FleetParts(
        FleetBase fleet, WriteParts writes, ReadParts reads, FollowerReads? followerReads, Func<CancellationToken, Task>? probe, AgentCheck? agents)
    {
        (CoreParts core, ClusterMembership me, ClusterFollower follower) = (fleet.Core, fleet.Membership, fleet.Follower);
        BrokerPorts ports = core.Ports;
        SettingsKeeper settings = new(ports.Metadata, follower, core.Options.Topics.PartitionsPerTopicMax);
        AgentGroupStore groups = new(ports.Metadata, me.AgentGroup);
        TopicCatalog hidden = new(ports.Clock);
        Shards = new GroupShards(
            groups, Coordinators(core, groups, settings, reads), hidden, writes.Led, follower, me, core.Leadership, core.Loops, ports.Metrics,
            ports.Clock);
        LeaseKeeper keeper = ComposeKeeper(fleet, writes, hidden);
        BucketWatch bucket = new(core.Storage.Objects, fleet.Reads, SegmentKeys.Marker(core.Start.ClusterId), probe, ports.Clock);
        CatchUp? catchUp = me.Capacity == 0 || (ports.Nodes is null && ports.Replicas is null) ? null
            : new CatchUp(me.AgentId, () => follower.View, () => core.Leadership.Incarnation);
        Member = new ClusterMember(
            ports, me, fleet.Session, core.Leadership, follower, keeper, bucket, agents is null ? null : agents.FindFaultAsync, core.TopicGate,
            core.Loops)
        {
            Scanned = () => catchUp?.Observe(() => ports.Nodes?.Current, ports.Clock),
        };
        StoreGuard guard = Member.Guard;
        ClusterAdmin admin = new(ports.Metadata, follower, keeper.History, me, ports.Clock)
        {
            Absent = guard.Absent, IsViewBorrowed = () => guard.LacksMetadata,
        };
        Quorums = new QuorumParts(fleet, writes.Led, writes.Uploads);
        Markers = new MarkerSender(writes.Led, ports.Metadata, follower, ports.PeerCalls);
        LocalPartitions led = new(
            core.Start.ClusterId, me.AgentGroup, ports, core.Catalog, writes.Led, reads.Fetches, followerReads, reads.Linearizable, reads.Offsets,
            reads.Epochs, reads.Marks, writes.Uploads.Of, Markers);
        Parts = new RoleParts
        {
            Access = fleet.Access, Writes = writes, Reads = reads, Led = led, Partitions = led, Groups = Shards, GroupStore = groups,
            AgentId = me.AgentId, AgentGroup = me.AgentGroup, Zones = fleet.Zones, Follower = follower, Witness = guard.Witness,
            Topics = ComposeTopics(fleet, writes.Led, settings),
            Settings = settings,
            Cluster = new LocalCluster(follower, Member, admin, settings) { Replicas = Quorums.Admin, Survey = Quorums.Survey },
            Survey = Quorums.Survey, FollowedBytes = Quorums.FollowedBytes,
            Health = new HealthMonitor(
                ports, fleet.Access.CheckAsync, core.Storage, core.Memory, core.Catalog, agents,
                () => follower.View.Find(core.Leadership.Incarnation))
            {
                Damaged = core.Damaged,
                Guard = guard,
                IsJoining = () => fleet.Session.IsJoining,
                CatchUp = catchUp,
            },
        };
    }

    public GroupShards Shards { get; }

    public ClusterMember Member { get; }

    public QuorumParts Quorums { get; }

    public MarkerSender Markers { get; }

    /// <summary>The parts of a process that forwards nothing.</summary>
    public RoleParts Parts { get; }

    private static Func<CoordinatorLease, GroupCoordinator> Coordinators(
        CoreParts core, AgentGroupStore groups, SettingsKeeper settings, ReadParts reads)
    {
        BrokerPorts ports = core.Ports;
        GroupSpace space = new(core.Options.Groups, () => settings.Current.Groups) { Latch = core.Latch };
        return lease => new GroupCoordinator(
            new GroupStore(groups, lease), space, core.Catalog, ports.Clock, ports.Random, ports.Metrics, core.Logger<GroupCoordinator>())
        {
            IsOfThisLog = reads.IsOfThisLogAsync,
            Judge = core.Judge,
            Queues = () => core.Queues,
        };
    }

    private LeaseKeeper ComposeKeeper(FleetBase fleet, WriteParts writes, TopicCatalog hidden)
    {
        (CoreParts core, BrokerPorts ports) = (fleet.Core, fleet.Core.Ports);
        ILogger logger = core.Logger<LeaseKeeper>();
        HandOver handOver = new(ports.Metadata, fleet.Follower, writes.Uploads.Objects, Shards, fleet.Membership, ports.Clock, logger);
        return new LeaseKeeper(
            ports.Metadata, fleet.Follower, fleet.Membership, core.Leadership, core.Catalog, hidden, writes.Led, Shards, handOver, ports.Metrics,
            ports.Clock, logger)
        {
            CheckDatabase = core.Start.Guard.CheckAsync, CheckTaken = core.Start.Guard.CheckTakenAsync,
        };
    }

    private async Task AwaitLeadersAsync(IReadOnlyList<TopicDescription> topics)
    {
        foreach (IGrouping<bool, TopicDescription> alike in topics.GroupBy(topic => DurabilityRules.Of(topic.Durability).IsReplicated))
        {
            TopicPartition[] partitions = [.. alike.SelectMany(ReplicaAdmin.PartitionsOf)];
            await (alike.Key ? Quorums.Admin.AwaitFoundingAsync(partitions) : Member.AwaitLeadersAsync(partitions));
        }
    }

    private TopicAdmin ComposeTopics(FleetBase fleet, LedPartitions led, SettingsKeeper settings)
    {
        (CoreParts core, BrokerPorts ports) = (fleet.Core, fleet.Core.Ports);
        TopicAnnouncer? announcer = ports.PeerCalls is { } peers ? new(peers, fleet.Follower, fleet.Membership) : null;
        return new TopicAdmin(
            ports.Metadata, core.Catalog, led, core.Options.Topics, settings, core.Leadership, fleet.Follower, ports.Random, ports.Clock,
            ports.Metrics, core.Loops, core.TopicGate, fleet.Access.CheckTakenAsync)
        {
            Replicas = Quorums.Rules,
            Regions = core.Regions,
            AwaitLeaders = AwaitLeadersAsync,
            Announce = announcer is null ? null : announcer.AnnounceAsync,
            AnnounceToAll = announcer is null ? null : announcer.AnnounceToAllAsync,
        };
    }
}
