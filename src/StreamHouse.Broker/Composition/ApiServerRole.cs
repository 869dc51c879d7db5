using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Leases;
using StreamHouse.Broker.Monitoring;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Requests;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Composition;

/// <summary>A process of a fleet that leads nothing. It forwards appends and the requests of groups, and reads from objects.</summary>
internal sealed class ApiServerRole : IRole
{
    private readonly ClusterMember _member;
    private readonly FollowedPartitions _followed;
    private readonly Forwarder _forwarder;

    /// <exception cref="ArgumentException">The ports have no <see cref="BrokerPorts.PeerCalls"/>.</exception>
    public ApiServerRole(EngineSetup setup, ClusterMembership membership)
    {
        BrokerPorts ports = setup.Ports;
        IPeerCalls peers = ports.PeerCalls ?? throw new ArgumentException("A process that leads no partitions needs PeerCalls.", nameof(setup));
        FleetBase fleet = new(setup, membership);
        CoreParts core = fleet.Core;

        // The write path stays empty. It refuses what other processes send here by mistake.
        WriteParts writes = new(core, fleet.Access, core.Barrier, fleet.NoteCommit, stored: static _ => { });
        _followed = fleet.Follow(writes.Led, peers);
        _forwarder = ComposeForwarder(fleet, peers, writes.UploadServices);
        ReadParts reads = new(core, writes.Led, _followed.Find, fleet.Follower, _followed.Tails, membership.IsCold ? () => IsLeaving(fleet) : null);
        FollowerReads followerReads = reads.Follow(_followed);
        FleetParts shared = new(fleet, writes, reads, followerReads, probe: null, new AgentCheck(peers, fleet.Follower));
        _member = shared.Member;
        Engine = new Engine(core, shared.Parts with
        {
            ForwardsAll = true,
            Groups = new RemoteGroups(shared.Shards, _forwarder),
            Partitions = new RemotePartitions(
                core.Start.ClusterId, membership.AgentGroup, ports, core.Catalog, _forwarder, _followed, followerReads, reads.Linearizable,
                reads.Offsets, reads.Epochs, reads.Marks, shared.Markers),
        });
        FleetGauges.ObserveMember(ports.Metrics, membership, fleet.Follower, writes.Led, _forwarder);
    }

    public Engine Engine { get; }

    public LeaderParts? Leader => null;

    public int? NodeId => _member.NodeId;

    public Task OpenAsync(CancellationToken ct) => _member.StartAsync(ct);

    public void Start()
    {
        if (_forwarder.Shared is { } uploader)
        {
            _ = Engine.Core.Loops.RunOrFailAsync(BackgroundLoop.Uploads, uploader.RunAsync, Engine.Core.Latch.Fail);
        }
    }

    public Task JoinAsync(IReadOnlyDictionary<string, string> endpoints, CancellationToken ct) => _member.JoinAsync(endpoints, ct);

    public Task DrainAsync(CancellationToken ct) => _member.DrainAsync(ct);

    public Task StopWorkAsync(StopSteps steps) => steps.RunAsync("taking leases", _member.StopTakingAsync);

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    public void DropUnused()
    {
        _forwarder.DropUnused();
        _followed.DropUnused();
    }

    private bool IsLeaving(FleetBase fleet) =>
        _member.Guard is { LacksObjects: true } or { LacksMetadata: true }
        || fleet.Follower.View.Find(fleet.Core.Leadership.Incarnation) is { IsDraining: true };

    private static Forwarder ComposeForwarder(FleetBase fleet, IPeerCalls peers, UploadServices uploads)
    {
        (CoreParts core, BrokerPorts ports) = (fleet.Core, fleet.Core.Ports);
        return new Forwarder(peers, fleet.Follower, core.Catalog, core.Memory, fleet.Zones, ports.Random, ports.Clock)
        {
            Latch = core.Latch,
            Activity = ports.Metrics.Activity,
            Shared = fleet.Membership.AppendsByReference
                ? new SharedUploader(core.Options.ObjectUploads, uploads, core.Buffers, fleet.Follower, core.Catalog, core.Start.Incarnation) : null,
        };
    }
}
