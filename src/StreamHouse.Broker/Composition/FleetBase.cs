using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Leases;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Composition;

/// <summary>What a process of a fleet needs before it has partitions: its session, and its view of the others.</summary>
internal sealed class FleetBase
{
    public FleetBase(EngineSetup setup, ClusterMembership membership)
    {
        BrokerPorts ports = setup.Ports;
        Membership = membership;
        Reads = new WatchedReads(ports.Objects, ports.Clock);
        Core = new CoreParts(setup, Reads);
        Follower = new ClusterFollower(ports.Metadata, ports.Clock, membership.AgentGroup, membership.ViewWaitMax);
        Session = new ProcessSession(ports.Metadata, membership, Core.Leadership, ports.Random, ports.Clock, Core.Logger<ClusterMember>());
        Access = new SharedMetadata(ports.Metadata, setup.Start.Guard, membership, Session);
        Zones = new ZoneTraffic(membership.Zone, ports.Metrics);
    }

    public ClusterMembership Membership { get; }

    public WatchedReads Reads { get; }

    public CoreParts Core { get; }

    public ClusterFollower Follower { get; }

    public ProcessSession Session { get; }

    public SharedMetadata Access { get; }

    public ZoneTraffic Zones { get; }

    /// <summary>Notes a committed slice, also for the processes that follow its partition.</summary>
    public void NoteCommit(SegmentRow row)
    {
        Access.NoteCommit(row);
        Core.Slices.Add(row);
    }

    /// <summary>Builds the follower of the partitions that other processes lead.</summary>
    public FollowedPartitions Follow(LedPartitions led, IPeerCalls peers)
    {
        FollowedPartitions followed = new(
            Core.Catalog, led.Find, Follower, Core.Barrier, Core.Manifest, Core.Segments, peers, Core.Loops, Core.Ports.Clock)
        {
            Tails = new RemoteTails(new QuorumLeaders(peers, Follower, Core.Ports.Clock) { Received = Zones.Forwarded }, Core.Buffers),
        };
        led.Leaving += followed.TakeOver;
        return followed;
    }
}
