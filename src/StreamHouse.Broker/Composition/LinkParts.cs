using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Convergence;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Linking;
using StreamHouse.Broker.Mirroring.Mirrors;
using StreamHouse.Broker.Mirroring.Regions;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Broker.Requests;
using StreamHouse.Contracts.Recovery;

namespace StreamHouse.Broker.Composition;

/// <summary>
/// The parts of mirrors, seals and active-active topics. Every role has them, but an API server leads nothing that they could work on.
/// </summary>
internal sealed class LinkParts
{
    public LinkParts(CoreParts core, RoleParts parts, IRecovery? recovery, Func<Task> followQueues)
    {
        OlderServers older = new(core.Ports.Clock);
        LinkServices services = new(
            core.Ports, core.Options.Regions, core.Catalog, core.Buffers, core.Loops, parts.AgentGroup ?? "", core.Logger<LinkKeeper>())
        {
            Probe = new(core.Tiered, new(core.Ports.Metadata, core.Barrier), core.Buffers, core.Options.DecompressedBatchBytesMax, core.Ports.Clock),
            Cluster = parts.Cluster,
            KnowsCopiedDead = () => older.Find(parts.Cluster.View) is null,
            KnowsMarks = () => older.Find(parts.Cluster.View) is null,
            ListQueuesAsync = new QueueRows(core.Ports.Metadata, parts.Cluster).ListAsync,
            FollowQueuesAsync = followQueues,
        };
        AsyncSignal wake = new(core.Ports.Clock);
        MergeMemory memory = new(core.Options.Regions.StateBytesMax);
        RegionTopics regions = new(services, core.Regions, new StateLoader(services.Probe, memory), wake.Set);
        Copiers copiers = new(services, parts.Writes.Uploads);
        MirrorViews views = new(services, copiers);
        MirrorFactory factory = new(services, parts.Topics);
        PatternFollower patterns = new(services, factory);
        Stewards stewards = new(services, IsSteward, parts.Topics, parts.Partitions, patterns, views);
        Keeper = new LinkKeeper(
            services, parts.Writes.Led, wake, copiers, new GateKeeper(services, parts.Writes.Uploads, copiers, wake.Set), regions, stewards,
            () => ((StoredPartitions)parts.Partitions).SkipProducerIdsBelow(StoredMirror.ProducerIdMin));
        Admin = new MirrorAdmin(
            services, parts.Topics, factory, patterns, new MirrorRestarts(services, parts.Topics, factory, parts.Partitions, views, recovery), views,
            regions, new OverdueRecords(services, parts.Partitions));
        parts.Topics.IsMirror = services.IsMirrorAsync;
        LinkGauges.Observe(services, parts.Writes.Led, copiers, regions, stewards, memory);

        // The healthy agent with the lowest number.
        bool IsSteward() => parts.Follower is not { } cluster
            || cluster.View.Nodes.Where(n => n is { Session.Capacity: > 0, HasExpired: false }).MinBy(n => (n.IsImpaired, n.IsDraining, n.NodeId))
                ?.Incarnation == core.Leadership.Incarnation;
    }

    public LinkKeeper Keeper { get; }

    public MirrorAdmin Admin { get; }
}
