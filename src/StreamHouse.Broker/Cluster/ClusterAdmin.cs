using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using ClusterEvent = StreamHouse.Contracts.Cluster.ClusterEvent;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Broker.Cluster;

/// <summary>Serves requests of operators. Any process can do this, because all follow the same metadata.</summary>
internal sealed class ClusterAdmin(
    IMetadataStore store, ClusterFollower cluster, AssignmentHistory history, ClusterMembership options, TimeProvider clock) : IClusterAdmin
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100);

    private ClusterWatch? _watch;
    private volatile ClusterReport? _watched;

    /// <summary>The processes that run without a session, which can include this one.</summary>
    public required AbsentServers Absent { get; init; }

    /// <summary>Whether this process lacks the metadata, so that others keep its view up to date.</summary>
    public required Func<bool> IsViewBorrowed { get; init; }

    public async Task<ClusterReport> DescribeAsync(CancellationToken ct)
    {
        // Read the sessions first. A process that is missing from them has just joined, so the view has its newest state.
        IReadOnlyList<ClusterNode> sessions = IsViewBorrowed() ? [] : await StorageFaults.TranslateAsync(() => store.ListNodesAsync(ct));
        ClusterState state = history.At(await ReadAsync());
        return Absent.AddTo(state.Describe(sessions), state.View);
    }

    public ClusterSummary Summarize()
    {
        ClusterState state = history.At(cluster.View);
        return Absent.AddTo(state.Summary, state.View);
    }

    public Timeline ReadTimeline() => history.ReadTimeline();

    public async Task<AssignmentPage> ListAssignmentsAsync(AssignmentQuery query, CancellationToken ct)
    {
        ClusterState state = history.At(await ReadAsync());
        return query.Apply(state.Assignments, state.View.Nodes);
    }

    public IAsyncEnumerable<IReadOnlyList<ClusterEvent>> WatchAsync(CancellationToken ct) =>
        LazyInitializer.EnsureInitialized(ref _watch, () => new ClusterWatch(DescribeForWatchersAsync, options.ScanInterval, clock)).WatchAsync(ct);

    public async Task SetDrainingAsync(string agentId, bool draining, CancellationToken ct)
    {
        bool isForeign = (await StorageFaults.TranslateAsync(() => store.ListNodesAsync(ct)))
            .Any(n => n.AgentId == agentId && n.Session.AgentGroup != options.AgentGroup);
        if (isForeign || !await StorageFaults.TranslateAsync(() => store.SetDrainingAsync(agentId, draining, ct)))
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

        // A client repeats a move that has timed out. That move stays in force, so a refusal would now be wrong.
        if (agentId is not null && view.FindLease(partition)?.PreferredAgent != agentId)
        {
            ThrowIfCannotLead(view, agentId);
            if (view.ReplicasOf(partition)?.Replicas.Any(r => r.Holder.AgentId == agentId && !r.IsRemoving) == false)
            {
                throw new BrokerException(
                    BrokerErrorCode.InvalidRequest, $"Agent '{agentId}' has no replica of the partition. See 'streamctl partition reassign'.");
            }
        }
        await StorageFaults.TranslateAsync(() => store.PreferAgentAsync(partition, agentId, ct));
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
                await StorageFaults.TranslateAsync(() => store.PreferAgentAsync(lease.Partition, null, ct));
            }
        }
        return moves;
    }

    // Leaves out the partitions of hidden topics, which are the shards of consumer groups.
    private static IEnumerable<Lease> Visible(ClusterView view) => view.Leases.Where(l => !view.Topics[l.Partition.Topic].IsHidden);

    private static Client.TopicPartition NameOf(ClusterView view, Lease lease) =>
        new(view.Topics[lease.Partition.Topic].Name, lease.Partition.Partition);

    // Without the metadata, this process cannot see changes of the others. Watchers see the outage as a fault of this process.
    private async Task<ClusterReport> DescribeForWatchersAsync()
    {
        try
        {
            return _watched = await DescribeAsync(CancellationToken.None);
        }
        catch (BrokerException e)
        {
            ClusterReport last = history.At(cluster.View).Describe([.. _watched?.Agents.Select(a => a.Node) ?? []]);
            return last with { Agents = [.. last.Agents.Select(a => a.Node.AgentId == options.AgentId ? a with { Fault = e.Message } : a)] };
        }
    }

    private static void ThrowIfCannotLead(ClusterView view, string agentId)
    {
        ClusterNode node = view.Nodes.FirstOrDefault(n => n.AgentId == agentId) ?? throw ClusterReport.NotRunning(agentId, view.Nodes);
        if (node.Session.Capacity == 0)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"'{agentId}' is an API server, which leads no partitions. Name an agent.");
        }
        if (node.IsDraining || Assignment.IsCutOff(view, node))
        {
            string reason = node.IsDraining
                ? "it is draining. Undo the drain or mend its fault" : "the other servers cannot reach it. Check the network";
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"Agent '{agentId}' cannot take partitions, because {reason}.");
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
                    $"{topic.Name}/{partition.Partition} has not moved to agent '{wanted}' yet. The move stays in force. It happens when that agent can "
                    + $"take partitions, and {leader?.Describe() ?? "the last leader"} has stored its last records.");
            }
            await Task.Delay(LookInterval, clock, ct);
        }
    }

    private async Task<ClusterView> ReadAsync()
    {
        if (!IsViewBorrowed())
        {
            await StorageFaults.TranslateAsync(cluster.ReadAsync);
        }
        return cluster.View;
    }
}
