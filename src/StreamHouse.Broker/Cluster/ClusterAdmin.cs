using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Cluster;

/// <summary>Serves requests of operators. Any process can do this, because all follow the same metadata.</summary>
internal sealed class ClusterAdmin(IMetadataStore store, ClusterFollower cluster, ClusterMembership options, TimeProvider clock) : IClusterAdmin
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);

    public async Task<ClusterReport> DescribeAsync(CancellationToken ct)
    {
        ClusterView view = await ReadAsync();
        ILookup<Guid?, NamedPartition> led = Visible(view).ToLookup(l => l.Holder, l => NameOf(view, l));
        ILookup<Guid?, Lease> shards = view.Leases.Except(Visible(view)).ToLookup(l => l.Holder);
        Dictionary<TopicPartition, ClusterNode> assigned = Assignment.Compute(view);
        return new ClusterReport(
            [.. view.Nodes.Select(node =>
                new AgentReport(node, StateOf(view, node), [.. led[node.Incarnation].Order()], shards[node.Incarnation].Count()))],
            Visible(view).Count(),
            [.. Visible(view).Where(l => view.LeaderOf(l.Partition).Node is null)
                .Select(l => new LeaderlessPartition(NameOf(view, l), Explain(view, l, assigned.GetValueOrDefault(l.Partition))))
                .OrderBy(l => l.Partition)]);
    }

    public async Task SetDrainingAsync(string agentId, bool draining, CancellationToken ct)
    {
        bool isForeign = (await store.ListNodesAsync(ct)).Any(n => n.AgentId == agentId && n.Session.AgentGroup != options.AgentGroup);
        if (isForeign || !await store.SetDrainingAsync(agentId, draining, ct))
        {
            throw ClusterReport.NotRunning(agentId, (await ReadAsync()).Nodes);
        }
        await ReadAsync();
    }

    public async Task MoveAsync(TopicPartition partition, string? agentId, CancellationToken ct)
    {
        ClusterView view = await ReadAsync();
        if (!view.Topics.TryGetValue(partition.Topic, out TopicDescription? topic) || (uint)partition.Partition >= (uint)topic.Partitions)
        {
            throw new BrokerException(BrokerErrorCode.UnknownPartition, $"The topic has no partition {partition.Partition}.");
        }
        if (agentId is not null)
        {
            ThrowIfCannotLead(view, agentId);
        }
        await store.PreferAgentAsync(partition, agentId, ct);
        await AwaitMoveAsync(topic, partition, agentId, ct);
    }

    public async Task<IReadOnlyList<PartitionMove>> RebalanceAsync(bool dryRun, CancellationToken ct)
    {
        ClusterView view = await ReadAsync();
        Dictionary<TopicPartition, ClusterNode> assigned = Assignment.Compute(view, ignorePreferences: true);
        List<PartitionMove> moves = [.. Visible(view)
            .Select(l => new PartitionMove(NameOf(view, l), view.LeaderOf(l.Partition).Node?.AgentId, assigned.GetValueOrDefault(l.Partition)?.AgentId))
            .Where(move => move.From != move.To).OrderBy(move => move.Partition)];
        if (!dryRun)
        {
            foreach (Lease lease in view.Leases.Where(l => l.PreferredAgent is not null))
            {
                await store.PreferAgentAsync(lease.Partition, null, ct);
            }
        }
        return moves;
    }

    // Leaves out the partitions of hidden topics, which are the shards of consumer groups.
    private static IEnumerable<Lease> Visible(ClusterView view) => view.Leases.Where(l => !TopicName.IsHidden(view.Topics[l.Partition.Topic].Name));

    private static NamedPartition NameOf(ClusterView view, Lease lease) => new(view.Topics[lease.Partition.Topic].Name, lease.Partition.Partition);

    private static AgentState StateOf(ClusterView view, ClusterNode node) =>
        node.IsDraining ? AgentState.Draining
        : node.HasExpired ? AgentState.Expired
        : Assignment.IsCutOff(view, node) ? AgentState.Unreachable
        : AgentState.Running;

    private static string Explain(ClusterView view, Lease lease, ClusterNode? next)
    {
        string group = view.Topics[lease.Partition.Topic].AgentGroup;
        List<ClusterNode> candidates = [.. view.Nodes.Where(n => n.Session.AgentGroup == group)];
        string of = group.Length > 0 ? $" of the agent group '{group}'" : "";
        return next is not null ? $"Agent '{next.AgentId}' is taking it over."
            : candidates.Count == 0 ? $"No agent{of} is running."
            : $"All agents{of} are draining or unreachable: {string.Join(", ", candidates.Select(c => c.AgentId))}.";
    }

    private static void ThrowIfCannotLead(ClusterView view, string agentId)
    {
        ClusterNode node = view.Nodes.FirstOrDefault(n => n.AgentId == agentId) ?? throw ClusterReport.NotRunning(agentId, view.Nodes);
        if (node.Session.Capacity == 0)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"'{agentId}' is an API server, which leads no partitions. Name an agent.");
        }
        if (StateOf(view, node) is var state and not AgentState.Running)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"Agent '{agentId}' cannot take partitions. Its state is: {state}.");
        }
    }

    private async Task AwaitMoveAsync(TopicDescription topic, TopicPartition partition, string? agentId, CancellationToken ct)
    {
        long started = clock.GetTimestamp();
        while (true)
        {
            ClusterView view = await ReadAsync();
            ClusterNode? leader = view.LeaderOf(partition).Node;
            string? wanted = agentId ?? Assignment.Compute(view).GetValueOrDefault(partition)?.AgentId;
            if (leader?.AgentId == wanted)
            {
                return;
            }
            if (clock.GetElapsedTime(started) > options.SessionTimeToLive)
            {
                throw new BrokerException(
                    BrokerErrorCode.TimedOut,
                    $"{topic.Name}/{partition.Partition} has not moved to agent '{wanted}' yet. It moves as soon as {leader?.Describe() ?? "its last leader"} has "
                    + "stored its last records.");
            }
            await Task.Delay(LookInterval, clock, ct);
        }
    }

    private async Task<ClusterView> ReadAsync()
    {
        await cluster.ReadAsync();
        return cluster.View;
    }
}
