using System.Collections.Immutable;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Cluster;

/// <summary>What a process knows of its agent group: the processes, the topics and the leader of each partition. Immutable.</summary>
public sealed class ClusterView : IClusterView
{
    private readonly ImmutableDictionary<TopicPartition, Lease> _leases;
    private readonly Dictionary<int, (ReplicaHolder Holder, ClusterNode? Server)> _holders;
    private readonly Dictionary<Guid, ClusterNode> _nodes;

    private ClusterView(
        long version, IReadOnlyList<ClusterNode> nodes, ImmutableDictionary<TopicId, TopicDescription> topics,
        ImmutableDictionary<TopicPartition, Lease> leases, ClusterSettings settings, IReadOnlyList<ReplicaHolder> holders)
    {
        Dictionary<int, ClusterNode> servers = new(holders.Count);
        _nodes = new(nodes.Count);
        foreach (ClusterNode node in nodes)
        {
            _nodes.TryAdd(node.Incarnation, node);
            servers.TryAdd(node.Session.Holder, node);
        }
        _holders = holders.ToDictionary(h => h.Id, h => (h, servers.GetValueOrDefault(h.Id)));
        (AllHolders, Holders) = (holders, [.. holders.Where(h => h.State != HolderState.Lost)]);
        Settings = settings;
        Version = version;
        Nodes = nodes;
        Topics = topics;
        _leases = leases;
    }

    /// <summary>The view before the first read.</summary>
    public static ClusterView Unknown { get; } = new(
        0, [], ImmutableDictionary<TopicId, TopicDescription>.Empty, ImmutableDictionary<TopicPartition, Lease>.Empty, ClusterSettings.None, []);

    /// <summary>The cluster's version. The view includes all changes up to it.</summary>
    public long Version { get; }

    /// <summary>The registered processes, in the order of their numbers.</summary>
    public IReadOnlyList<ClusterNode> Nodes { get; }

    /// <summary>Whether <see cref="Lease.BalancedAgent"/> counts.</summary>
    public bool FollowsBalancer => Settings.BalancesLoad;

    /// <summary>The live topics.</summary>
    public ImmutableDictionary<TopicId, TopicDescription> Topics { get; }

    /// <summary>The settings of the whole cluster.</summary>
    public ClusterSettings Settings { get; }

    /// <summary>The leases of live topics. Their offsets date from the last change of the holder. Never open a partition with them.</summary>
    public IEnumerable<Lease> Leases => _leases.Values;

    /// <inheritdoc/>
    public IReadOnlyList<ReplicaHolder> Holders { get; }

    /// <summary>The holders with the lost ones.</summary>
    internal IReadOnlyList<ReplicaHolder> AllHolders { get; }

    /// <summary>Stands for this view in <see cref="RowsChangedSince(ViewStep)"/>, and does not keep its rows alive.</summary>
    internal ViewStep Step { get; private init; } = new();

    /// <inheritdoc/>
    public PartitionReplicas? ReplicasOf(TopicPartition partition) =>
        FindLease(partition) is { Replicas: { } replicas } lease ? ReplicaViews.Describe(this, lease, replicas) : null;

    internal ReplicaHolder? FindHolder(int id) => _holders.GetValueOrDefault(id).Holder;

    /// <summary>Finds the registered process that has a holder's log.</summary>
    internal ClusterNode? FindServerOf(int holder) => _holders.GetValueOrDefault(holder).Server;

    /// <summary>Finds a process.</summary>
    public ClusterNode? Find(Guid incarnation) => _nodes.GetValueOrDefault(incarnation);

    /// <summary>Finds the process that leads a partition.</summary>
    public PartitionLeader LeaderOf(TopicPartition partition) =>
        _leases.TryGetValue(partition, out Lease? lease)
        ? new PartitionLeader(lease.Holder is { } holder ? Find(holder) : null, lease.Epoch, lease.PreferredAgent)
        : default;

    /// <summary>Finds the lease of a partition, or null.</summary>
    public Lease? FindLease(TopicPartition partition) => _leases.GetValueOrDefault(partition);

    /// <summary>The agent that the balancer wants to lead a partition. Null if there is none, or if its choice does not count.</summary>
    internal string? BalancedAgentOf(Lease row) => FollowsBalancer && row.PreferredAgent is null ? row.BalancedAgent : null;

    /// <summary>Returns the view after some changes.</summary>
    public ClusterView Apply(ClusterChanges changes)
    {
        ArgumentNullException.ThrowIfNull(changes);
        if (changes.Nodes is null || changes.Version < Version)
        {
            return this;
        }
        HashSet<TopicId> deleted = [.. changes.DeletedTopics.Where(Topics.ContainsKey)];
        List<Lease> gone = [.. deleted.SelectMany(RowsOf)];
        ImmutableDictionary<TopicPartition, Lease> leases = _leases.RemoveRange(gone.Select(static row => row.Partition));
        ClusterSettings settings = changes.Settings is { } stored ? ClusterSettings.Read(stored)
            : changes.ChangedSettings is { } changed ? Settings.With(changed) : Settings;
        return new ClusterView(
            changes.Version, changes.Nodes, Topics.RemoveRange(deleted).SetItems(changes.Topics.Select(t => KeyValuePair.Create(t.Id, t))),
            leases.SetItems(changes.Leases.Select(l => KeyValuePair.Create(l.Partition, l))),
            settings, changes.Holders ?? [])
        {
            Step = settings.BalancesLoad == Settings.BalancesLoad && KeepsAssignment(changes, changes.Nodes) && gone.TrueForAll(IsPlain)
                ? Step.Next(changes, gone) : new(),
        };
    }

    /// <summary>
    /// Lists the rows whose leaders or replicas differ from an earlier view, and those of new topics and new quorum partitions. Null if servers or
    /// pins may differ too, or if there are other new partitions. Deleted rows are in <see cref="RowsDeletedSince"/>.
    /// </summary>
    internal List<Lease>? RowsChangedSince(ClusterView before) => RowsChangedSince(before.Step);

    /// <inheritdoc cref="RowsChangedSince(ClusterView)"/>
    internal List<Lease>? RowsChangedSince(ViewStep before) =>
        RowsDeletedSince(before) is null ? null : [.. Step.Since(before, static step => step.Partitions)!.Select(FindLease).OfType<Lease>()];

    /// <summary>Lists the rows of the topics that were deleted since an earlier view. Null whenever <see cref="RowsChangedSince(ViewStep)"/> is.</summary>
    internal HashSet<DeletedRow>? RowsDeletedSince(ViewStep before) =>
        Step.Since(before, static step => step.Deleted) is { } rows && !rows.Any(row => Topics.ContainsKey(row.Partition.Topic)) ? rows : null;

    /// <summary>Lists the topics that are new or changed since an earlier view. Null whenever <see cref="RowsChangedSince(ClusterView)"/> is.</summary>
    internal List<TopicDescription>? TopicsChangedSince(ClusterView before) => RowsDeletedSince(before.Step) is null ? null
        : [.. Step.Since(before.Step, static step => step.Topics)!.Where(Topics.ContainsKey).Select(topic => Topics[topic])];

    private static bool IsPlain(Lease row) => row is { Replicas: { SalvagedGroup: null } } or { Replicas: null, PreferredAgent: null };

    private static bool HasSamePlace((ClusterNode Before, ClusterNode After) node) =>
        (node.Before.Incarnation, node.Before.IsDraining) == (node.After.Incarnation, node.After.IsDraining)
        && node.Before.Report.Unreachable.SequenceEqual(node.After.Report.Unreachable);

    private IEnumerable<Lease> RowsOf(TopicId topic) =>
        Enumerable.Range(0, Topics[topic].Partitions).Select(partition => FindLease(new(topic, partition))).OfType<Lease>();

    // Each read makes new dictionaries of endpoints, which never equal the former ones. No assignment depends on them.
    private bool HasSameHolders(IReadOnlyList<ReplicaHolder> holders) =>
        AllHolders.Count == holders.Count && AllHolders.Zip(holders, static (a, b) => a with { Endpoints = b.Endpoints } == b).All(static same => same);

    private bool HasSameGroupAndPin(Lease row) =>
        FindLease(row.Partition) is not { } known
        ? row is { Replicas: { SalvagedGroup: null } } or { Replicas: null, PreferredAgent: null, BalancedAgent: null }
        : known.Replicas?.SalvagedGroup is null
            && (known.GroupId, known.PreferredAgent, known.BalancedAgent) == (row.GroupId, row.PreferredAgent, row.BalancedAgent);

    // This process may serve a topic that no view has had, because it has created it. Only a walk over all finds that one after its deletion.
    private bool KeepsAssignment(ClusterChanges changes, IReadOnlyList<ClusterNode> nodes) =>
        changes.Topics.All(t => t.Durability == Durability.Quorum || (Topics.GetValueOrDefault(t.Id) ?? t).Partitions == t.Partitions)
        && changes.DeletedTopics.All(Topics.ContainsKey) && this != Unknown && HasSameHolders(changes.Holders ?? [])
        && changes.Leases.All(HasSameGroupAndPin) && Nodes.Count == nodes.Count && Nodes.Zip(nodes).All(HasSamePlace);
}
