using System.Collections.Concurrent;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>
/// Runs the replicas that the metadata gives this server. It deletes one only when the metadata says so, never because it is unknown.
/// </summary>
/// <remarks>Any thread may find replicas. One caller at a time changes them.</remarks>
internal sealed class ReplicaTable(QuorumServices services, IReplicaStore store)
{
    private readonly ConcurrentDictionary<long, (ReplicaDriver Driver, Task Loop)> _running = new();
    private readonly Dictionary<long, ReplicaLabel> _tombstones = [];
    private readonly HashSet<TopicId> _unknownTopics = [];

    // The groups that no row names, but that must stay until their topics are deleted.
    private long[] _outdated = [];
    private ClusterView _followed = ClusterView.Unknown;
    private long _followedBytes;

    /// <summary>This server's holder. 0 before <see cref="Start"/>.</summary>
    public int Holder { get; private set; }

    /// <summary>The bytes that the replicas have taken from other leaders.</summary>
    public long FollowedBytes => Interlocked.Read(ref _followedBytes);

    public IEnumerable<ReplicaDriver> All => _running.Select(static r => r.Value.Driver);

    // All replicas share these delegates.
    private Action<int> CountFollowed => field ??= bytes => Interlocked.Add(ref _followedBytes, bytes);

    private Func<long, LocalReplica?> FindReplica => field ??= group => Find(group)?.Replica;

    private Action<Exception> Fail => field ??= services.Loops.Latch.Fail;

    public ReplicaDriver? Find(long group) => _running.GetValueOrDefault(group).Driver;

    /// <summary>Runs the stored replicas.</summary>
    public void Start(ReplicaLog log)
    {
        Holder = log.Holder;
        SetAddresses(services.Cluster.View);
        foreach (ReplicaLabel tombstone in log.Tombstones)
        {
            _tombstones.Add(tombstone.Group, tombstone);
        }
        foreach (ReplicaLabel stored in log.Replicas.OrderBy(label => label.Group))
        {
            Run(stored, founders: []);
        }
    }

    /// <summary>Applies the newest view.</summary>
    public async Task FollowAsync(CancellationToken ct)
    {
        (ClusterView view, ClusterView before) = (services.Cluster.View, _followed);
        if (view == before)
        {
            return;
        }
        List<Lease>? changed = view.RowsChangedSince(before);
        if (changed is null)
        {
            SetAddresses(view);
        }
        List<ReplicaChange> corrections = [];
        foreach (Lease row in (changed ?? view.Leases).Where(l => l.Replicas is not null && !ReferenceEquals(l, before.FindLease(l.Partition))))
        {
            if (Follow(row, row.Replicas!) is { } actual)
            {
                corrections.Add(ReplicaChange.Of(row, row.Replicas!.Correct(actual)));
            }
        }
        foreach (TopicDescription topic in (view.TopicsChangedSince(before) ?? view.Topics.Values).Where(
            t => t.Durability == Durability.Quorum && t != before.Topics.GetValueOrDefault(t.Id)))
        {
            services.Led.Configure(topic);
        }
        if (!view.Nodes.Select(n => (n.Incarnation, n.IsDraining)).SequenceEqual(before.Nodes.Select(n => (n.Incarnation, n.IsDraining))))
        {
            WakeLeaders();
        }
        if (view.RowsDeletedSince(before.Step) is not { } deleted)
        {
            await RemoveOutdatedAsync(view, All.Select(d => d.Replica.Label).Concat(_tombstones.Values), ct);
        }
        else if (deleted.Count > 0)
        {
            await RemoveOutdatedAsync(view, deleted.Select(row => row.GroupId).Union(_outdated).SelectMany(LabelsOf), ct);
        }
        if (corrections.Count > 0)
        {
            await store.ChangeReplicasAsync(corrections, ct);
        }
        _followed = view;
    }

    public void WakeLeaders()
    {
        foreach (ReplicaDriver driver in All.Where(d => d.Replica.LeadsTerm != 0))
        {
            driver.Replica.Changed.Set();
        }
    }

    /// <summary>Stops all replicas and the host.</summary>
    public async Task StopAsync()
    {
        foreach (ReplicaDriver driver in All)
        {
            driver.Replica.Stop();
        }
        await services.Host.CloseAsync();
        foreach ((_, Task loop) in _running.Values)
        {
            await loop;
        }
    }

    // Returns this server's true replica if the row names another one, which happens only after a restore.
    private ReplicaKey? Follow(Lease row, ReplicaSet replicas)
    {
        ReplicaKey? listed = replicas.Find(Holder);
        if (Find(row.GroupId) is { } driver)
        {
            if (!replicas.HasRemoved(driver.Key))
            {
                driver.Replica.Changed.Set();
                return listed == driver.Key ? null : driver.Key;
            }
            Remove(driver.Replica.Label, leavesTombstone: true);
        }
        if (listed is not { } key)
        {
            return null;
        }

        // A removed replica has forgotten its votes, so it never returns under its number.
        if (_tombstones.GetValueOrDefault(row.GroupId).Number is int removed && key.Number <= removed)
        {
            return key with { Number = (int)Math.Max(Math.Max(removed, replicas.LastNumber), row.Epoch) + 1 };
        }
        Run(new ReplicaLabel(row.GroupId, row.Partition, key.Number), replicas.Founders.Contains(key) ? replicas.Founders : []);
        return null;
    }

    // Removes the groups of deleted topics, and those that a recovery has replaced.
    private async Task RemoveOutdatedAsync(ClusterView view, IEnumerable<ReplicaLabel> doubted, CancellationToken ct)
    {
        List<ReplicaLabel> outdated = [.. doubted.Where(l => view.FindLease(l.Partition)?.GroupId != l.Group)];
        outdated.ForEach(label => Find(label.Group)?.Replica.Changed.Set());
        TopicId[] missing = [.. outdated.Select(l => l.Partition.Topic).Where(topic => !view.Topics.ContainsKey(topic)).Except(_unknownTopics)];
        HashSet<TopicId> deleted = missing.Length == 0 ? [] : [.. await store.FilterDeletedTopicsAsync(missing, ct)];
        _unknownTopics.UnionWith(missing.Except(deleted));
        foreach (ReplicaLabel label in outdated)
        {
            bool isReplaced = view.FindLease(label.Partition) is { Replicas.SalvagedGroup: null } row && row.GroupId > label.Group;
            if (isReplaced ? Find(label.Group) is not null : deleted.Contains(label.Partition.Topic))
            {
                // Without the tombstone, metadata from before the recovery would found the old group again, empty.
                Remove(label, leavesTombstone: isReplaced);
            }
        }
        _outdated = [.. outdated.Select(label => label.Group).Where(group => LabelsOf(group).Length > 0)];
    }

    private ReplicaLabel[] LabelsOf(long group) =>
        Find(group) is { } driver ? [driver.Replica.Label] : _tombstones.TryGetValue(group, out ReplicaLabel label) ? [label] : [];

    private void SetAddresses(ClusterView view) =>
        services.Host.SetAddresses(view.Holders.Where(h => h.Id != Holder).ToDictionary(h => h.Id, h => (h.AgentId, h.Address)));

    private void Run(ReplicaLabel label, IReadOnlyList<ReplicaKey> founders)
    {
        Invariant.Check(!_running.ContainsKey(label.Group), "A server runs one replica of a group.", services.Loops.Latch);
        Invariant.Check(
            founders.Count == 0 || founders.Contains(new ReplicaKey(Holder, label.Number)), "Only a founder founds a group.", services.Loops.Latch);
        LocalReplica replica = new(label, services.Clock, services.Loops.Latch) { Followed = CountFollowed };
        replica.Raft = services.Host.Run(label, founders, replica);
        ReplicaDriver driver = new(replica, new ReplicaKey(Holder, label.Number), services, FindReplica);
        _tombstones.Remove(label.Group);
        _running[label.Group] = (driver, services.Loops.RunOrFailAsync(BackgroundLoop.Replicas, driver.RunAsync, Fail));
    }

    private void Remove(ReplicaLabel label, bool leavesTombstone)
    {
        Find(label.Group)?.Replica.Stop();
        _running.TryRemove(label.Group, out _);
        services.Host.Remove(label.Group, leavesTombstone);
        _tombstones.Remove(label.Group);
        if (leavesTombstone)
        {
            _tombstones.Add(label.Group, label);
        }
    }
}
