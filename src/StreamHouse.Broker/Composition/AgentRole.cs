using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Leases;
using StreamHouse.Broker.Monitoring;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Broker.Remote;

namespace StreamHouse.Broker.Composition;

/// <summary>A process of a fleet that leads its share of the partitions and of the group shards. It forwards nothing.</summary>
internal sealed class AgentRole : IRole
{
    private readonly ClusterMember _member;
    private readonly QuorumKeeper? _quorums;
    private readonly FollowedPartitions? _followed;

    public AgentRole(EngineSetup setup, ClusterMembership membership)
    {
        FleetBase fleet = new(setup, membership);
        CoreParts core = fleet.Core;
        Leader = new LeaderParts(core, fleet.Access, core.Barrier, fleet.NoteCommit);
        LedPartitions led = Leader.Writes.Led;
        ReadParts reads = new(core, led, led.Find, fleet.Follower);
        _followed = core.Ports.PeerCalls is { } peers ? fleet.Follow(led, peers) : null;
        FleetParts shared = new(
            fleet, Leader.Writes, reads, _followed is null ? null : reads.Follow(_followed), core.Start.Milestones.ProbeAsync, agents: null);
        (_member, _quorums) = (shared.Member, shared.Quorums.Keeper);
        Engine = new Engine(core, shared.Parts);
        FleetGauges.ObserveMember(core.Ports.Metrics, membership, fleet.Follower, led, forwarder: null);
    }

    public Engine Engine { get; }

    public LeaderParts Leader { get; }

    public int? NodeId => _member.NodeId;

    public async Task OpenAsync(CancellationToken ct)
    {
        await _member.StartAsync(ct);
        await (_quorums?.OpenAsync(Engine.Core.Start.ClusterId, ct) ?? Task.CompletedTask);
    }

    public void Start() => Leader.Start(Engine.Core.Leadership, Engine.Parts.Cluster, Engine.Queues.Expiry.ExpireAsync);

    public Task JoinAsync(IReadOnlyDictionary<string, string> endpoints, CancellationToken ct) => _member.JoinAsync(endpoints, ct);

    public Task DrainAsync(CancellationToken ct) => _member.DrainAsync(ct);

    public async Task StopWorkAsync(StopSteps steps)
    {
        await steps.RunAsync("leading replicas", () => _quorums?.StopLeadingAsync() ?? Task.CompletedTask);
        await Leader.StopAsync(steps);
        await steps.RunAsync("taking leases", _member.StopTakingAsync);
    }

    public async ValueTask DisposeAsync()
    {
        await using (_member)
        {
            await (_quorums?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
    }

    public void DropUnused() => _followed?.DropUnused();
}
