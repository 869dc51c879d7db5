using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Elasticity.Splitting;
using StreamHouse.Broker.Metadata;

namespace StreamHouse.Broker.Composition;

/// <summary>The parts of splits. Every role has them, but an API server leads no parent.</summary>
internal sealed class SplitParts
{
    public SplitParts(CoreParts core, RoleParts parts)
    {
        BrokerPorts ports = core.Ports;
        core.Judge.Partitions = parts.Partitions;
        core.Judge.ReadTopicsAsync = () => parts.Cluster.ReadAsync(isFresh: true);
        Clients = new SplitClients(core.Catalog, parts.Writes.Led, parts.Follower, ports.PeerCalls, ports.Clock);
        core.Judge.FindStartsAsync = Clients.FindStartsAsync;
        LateAppends late = new(parts.Partitions, core.Catalog, Clients, core.Buffers, core.Options.DecompressedBatchBytesMax, core.Latch)
        {
            Cluster = parts.ForwardsAll ? null : parts.Follower,
            Peers = ports.PeerCalls,
        };
        Admin = new SplitAdmin(
            ports.Metadata, core.Catalog, parts.Topics, parts.Partitions, core.Judge, parts.AgentGroup ?? "", late, parts.Groups,
            new QueueRows(ports.Metadata, parts.Cluster), core.Options.DecompressedBatchBytesMax, core.Logger<SplitAdmin>());
        Keeper = new SplitKeeper(
            ports.Metadata, core.Catalog, parts.Topics, parts.Writes.Led, parts.Writes.Uploads, core.Options.Splits, ports.Clock,
            core.Logger<SplitKeeper>(), core.Latch);
        ports.Metrics.Observe(ObservedMetric.ClosedChildren, () => core.Catalog.All.Where(t => t.Splits is not null)
            .Select(t => MetricSample.Of(t.Splits!.Closed, ("topic", t.Name))));
    }

    public SplitAdmin Admin { get; }

    public SplitClients Clients { get; }

    public SplitKeeper Keeper { get; }
}
