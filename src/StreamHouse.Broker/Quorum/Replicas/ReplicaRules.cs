using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Quorum.Replicas;

/// <summary>Checks the factors and the lists of servers that clients ask for, and places new partitions. Thread-safe.</summary>
/// <param name="clusterSize">See <see cref="BrokerPorts.ClusterSize"/>.</param>
internal sealed class ReplicaRules(
    ClusterFollower cluster, QuorumOptions options, Func<(int Nodes, int Copies)>? clusterSize, TimeProvider clock, FailureLatch latch)
    : IReplicaPlacer
{
    private static readonly TimeSpan HoldersWait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(50);

    private readonly ReplicaTally _tally = new();

    /// <inheritdoc/>
    public bool IsDefault => clusterSize is not null && CountActive(cluster.View) > 0;

    // A trimmed tail must be as safe in its object as it was in the logs.
    private int FactorMax =>
        clusterSize?.Invoke().Copies is > 0 and < PartitionReplicas.FactorMax and int copies ? copies : PartitionReplicas.FactorMax;

    /// <inheritdoc/>
    public int DefaultFactor(ClusterView view) => Fit(view, options.FactorDefault);

    /// <inheritdoc/>
    public async Task AwaitHoldersAsync(Durability? durability, int? factor, CancellationToken ct)
    {
        bool mayReplicate = durability == Durability.Quorum || (durability is null && clusterSize is not null);
        long began = clock.GetTimestamp();
        while (mayReplicate)
        {
            await StorageFaults.TranslateAsync(cluster.ReadAsync);
            if (!LacksHolders(cluster.View, factor) || clock.GetElapsedTime(began) >= HoldersWait)
            {
                return;
            }
            await Task.Delay(LookInterval, clock, ct);
        }
    }

    /// <summary>Returns the factor in force for a requested one.</summary>
    public int CheckFactor(ClusterView view, int factor)
    {
        int servers = CountActive(view);
        string? problem = ExplainRange(factor)
            ?? (factor > servers ? $"The replication factor {factor} is above the number of servers that hold replicas, which is {servers}." : null);
        return problem is null ? Fit(view, factor) : throw new BrokerException(BrokerErrorCode.InvalidReplicationFactor, problem);
    }

    /// <summary>Returns the holders of a list of servers.</summary>
    /// <param name="present">The partition's replicas. A leaving server may keep its replica for now, but gets no new one.</param>
    public List<int> CheckList(ClusterView view, IReadOnlyList<int> nodes, ReplicaSet? present = null)
    {
        if ((ExplainRange(nodes.Count) ?? (nodes.Distinct().Count() < nodes.Count ? "The list names a server twice." : null)) is { } problem)
        {
            throw Invalid(problem);
        }
        return [.. nodes.Select(node => view.Holders.FirstOrDefault(h => h.NodeId == node) switch
        {
            null => throw Invalid(
                $"No server with the number {node} holds replicas. "
                + $"These do: {string.Join(", ", view.Holders.Select(h => $"{h.NodeId} ({h.AgentId})"))}."),
            { State: HolderState.Leaving } leaving when present?.Find(leaving.Id) is null =>
                throw Invalid($"Server '{leaving.AgentId}' is leaving the cluster. Name one that stays."),
            var added when present is not null && present.Find(added.Id) is null && view.FindServerOf(added.Id) is { IsDraining: true } =>
                throw Invalid($"Server '{added.AgentId}' is drained, so it takes no replicas. Undo its drain, or name another one."),
            var holder => holder.Id,
        })];
    }

    /// <inheritdoc/>
    public PlaceTopic BeginPlacing()
    {
        ClusterView view = RequireHolders();
        Placement placement = new(view, _tally.Count(view));
        return (partitions, request) =>
        {
            if (request.Lists is null)
            {
                return Place(view, partitions, request.Factor is { } factor ? CheckFactor(view, factor) : null, placement);
            }
            List<ReplicaSet> pinned = Pin(view, partitions, request.Lists, factor: null);
            pinned.ForEach(placement.Count);
            return pinned;
        };
    }

    /// <inheritdoc/>
    public List<ReplicaSet> PlaceAdded(TopicId topic, int added, IReadOnlyList<IReadOnlyList<int>>? lists)
    {
        ClusterView view = RequireHolders();
        ReplicaSet? first = view.FindLease(new TopicPartition(topic, 0))?.Replicas;
        return lists is not null
            ? Pin(view, added, lists, first?.Wanted.Count)
            : Place(view, added, first is { HasDefaultFactor: false, Wanted.Count: int factor } ? Math.Min(factor, CheckFactor(view, factor)) : null);
    }

    private static int CountActive(ClusterView view) => view.Holders.Count(h => h.State == HolderState.Active);

    private static BrokerException Invalid(string problem) => new(BrokerErrorCode.InvalidReplicaAssignment, problem);

    private bool LacksHolders(ClusterView view, int? factor) => clusterSize is not null
        && CountActive(view) < Math.Min(clusterSize().Nodes, Math.Min((factor ?? options.FactorDefault) | 1, FactorMax));

    // An even factor survives no more losses than the odd one below it.
    private int Fit(ClusterView view, int factor) => Math.Min(factor | 1, Math.Min(CountActive(view), FactorMax));

    private string? ExplainRange(int factor) =>
        factor is < 1 or > PartitionReplicas.FactorMax ? $"A partition can have 1 to {PartitionReplicas.FactorMax} replicas, not {factor}."
        : factor > FactorMax ? $"A partition cannot have {factor} replicas, because its history has only {FactorMax} {(FactorMax == 1 ? "copy" : "copies")}. "
            + $"That needs {factor} nodes, with Objects:Copies={factor} on all."
        : null;

    private ClusterView RequireHolders()
    {
        ClusterView view = cluster.View;
        return CountActive(view) > 0 ? view : throw new BrokerException(
            BrokerErrorCode.InvalidConfig,
            "Durability 'quorum' needs agents that hold replicas. Set Cluster:HoldsReplicas on some, or use 'object'.");
    }

    private ReplicaSet Found(List<int> holders)
    {
        var replicas = ReplicaSet.Found(holders);
        Invariant.Check(replicas.HasDistinctHolders(), "A group is founded by distinct holders.", latch);
        return replicas;
    }

    private List<ReplicaSet> Place(ClusterView view, int partitions, int? factor, Placement? placement = null)
    {
        placement ??= new(view);
        placement.BeginTopic();
        int count = factor ?? DefaultFactor(view);
        return [.. Enumerable.Range(0, partitions).Select(_ => Found(placement.Place(count)) with { HasDefaultFactor = factor is null })];
    }

    private List<ReplicaSet> Pin(ClusterView view, int partitions, IReadOnlyList<IReadOnlyList<int>> lists, int? factor)
    {
        if (lists.Count != partitions)
        {
            throw Invalid($"{partitions} new partitions need as many lists of replicas, not {lists.Count}.");
        }
        List<List<int>> holders = [.. lists.Select(nodes => CheckList(view, nodes))];
        factor ??= holders[0].Count;
        return holders.Exists(list => list.Count != factor) ? throw Invalid($"All partitions of the topic need {factor} replicas.")
            : holders.Exists(list => list.TrueForAll(h => view.FindServerOf(h) is null)) ? throw Invalid("A list names only stopped servers.")
            : holders.ConvertAll(list => Found(list) with { IsPinned = true });
    }
}
