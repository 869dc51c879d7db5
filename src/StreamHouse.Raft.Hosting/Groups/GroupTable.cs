using System.Collections.Concurrent;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Raft.Hosting.Peers;

namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>The groups of a node, and the workers that share them.</summary>
/// <param name="stored">The recovered groups that the application has not added yet.</param>
internal sealed class GroupTable(Dictionary<long, StoredGroup> stored) : IGroupInbox
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<long, Replica> _replicas = [];
    private readonly Dictionary<long, GroupLabel> _labels =
        stored.Values.Where(g => g.Label.Kind != LogRecordKind.None).ToDictionary(g => g.Id, g => GroupLabel.Of(g.Label));

    private Worker[] _workers = [];
    private Snapshot? _founding;

    public int AwakeCount => _workers.Sum(static w => w.AwakeCount);

    public void Start(GroupContext context) => _workers = [.. Enumerable.Range(0, context.Options.Workers).Select(_ => new Worker(context))];

    public RaftGroup Add(long id, Membership founders, IStateMachine machine)
    {
        lock (_lock)
        {
            if (_replicas.ContainsKey(id))
            {
                throw new ArgumentException($"This node already runs group {id}.");
            }

            // Groups with the same founders share one snapshot and one membership.
            _founding = founders.Equals(_founding?.Membership) ? _founding : Snapshot.Founding(founders);
            bool isNew = !stored.TryGetValue(id, out StoredGroup? known);
            StoredState state = isNew ? new() { Snapshot = _founding } : GroupRecords.ToState(known!);
            Worker worker = _workers[_replicas.Count % _workers.Length];
            GroupContext context = worker.Context;
            NodeId[] strangers = [.. founders.Voters.Select(NodeId.Of).Where(n => n != context.Options.Node && context.Network.Find(n) is null)];
            if (isNew && strangers.Length > 0)
            {
                throw new ArgumentException($"Founder {strangers[0]} of group {id} is not a peer. Add it to Peers.");
            }
            RaftNode node = CreateNode(context.Options.Node.Replica, context, state);
            if (state.Snapshot!.Index > 0)
            {
                machine.Restore(state.Snapshot.Data);
            }
            Replica replica = new(id, node, machine, worker);
            stored.Remove(id);
            worker.Add(replica, isNew, () => _replicas[id] = replica);
            return new(replica);
        }
    }

    /// <summary>The replicas and tombstones of a managed host, by group.</summary>
    public GroupLabel[] ListLabels()
    {
        lock (_lock)
        {
            return [.. _labels.Values.OrderBy(label => label.Group)];
        }
    }

    /// <summary>Runs a stored replica of a managed host, or creates one. A new one replaces a tombstone, or a replica with a lower number.</summary>
    /// <param name="founders">Empty for a replica that joins. The first one should lead.</param>
    public ManagedGroup Add(GroupLabel label, IReadOnlyList<ReplicaId> founders, IManagedStateMachine machine)
    {
        long id = label.Group;
        lock (_lock)
        {
            if (_labels.TryGetValue(id, out GroupLabel? known) && (known.IsTombstone || known.Number < label.Number))
            {
                Remove(id, leavesTombstone: false);
                known = null;
            }
            if (known is not null && (_replicas.ContainsKey(id) || known.Number != label.Number || !known.Name.Span.SequenceEqual(label.Name.Span)))
            {
                throw new ArgumentException($"This node already has replica {known.Number} of group {id}. Remove it first.");
            }
            Worker worker = WorkerOf(id);
            StoredState state = known is null ? GroupRecords.Founding(new(founders)) : GroupRecords.ToState(stored[id]);
            RaftNode node = CreateNode(worker.Context.Options.Node.Replica with { Disk = label.Number }, worker.Context, state);
            _labels[id] = known ?? label with { First = founders.Count > 0 ? founders[0] : default };
            Replica replica = new(id, node, machine, worker, _labels[id]);
            stored.Remove(id);
            worker.Add(replica, isNew: known is null, () => _replicas[id] = replica);
            return new(replica);
        }
    }

    public ManagedGroup? FindManaged(long id) => _replicas.TryGetValue(id, out Replica? replica) ? new(replica) : null;

    /// <summary>Deletes the replica or the tombstone of a managed group, running or not.</summary>
    public void Remove(long id, bool leavesTombstone)
    {
        lock (_lock)
        {
            if (!_labels.Remove(id, out GroupLabel? label))
            {
                return;
            }
            stored.Remove(id);
            _replicas.TryRemove(id, out Replica? replica);
            GroupLabel? tombstone = leavesTombstone ? _labels[id] = label with { IsTombstone = true } : null;
            WorkerOf(id).Remove(replica, GroupRecords.OfRemoval(id, tombstone));
        }
    }

    public void Tick()
    {
        foreach (Worker worker in _workers)
        {
            if (worker.AwakeCount > 0)
            {
                worker.Tick();
            }
        }
    }

    public void Stop() => Array.ForEach(_workers, w => w.Stop());

    public void OnMessage(long group, in Message message, int bytes)
    {
        if (_replicas.TryGetValue(group, out Replica? replica))
        {
            replica.Worker.QueueMessage(replica, message, bytes);
        }
    }

    public void OnNudge(long group, NodeId from)
    {
        if (_replicas.TryGetValue(group, out Replica? replica))
        {
            replica.Worker.QueueNudge(replica, from);
        }
    }

    public void OnFrameEnd()
    {
        foreach (Worker worker in _workers)
        {
            worker.TakeUp(mayRunHere: true);
        }
    }

    public void OnPeerChanged(NodeId peer) => Array.ForEach(_workers, w => w.OnPeerChanged(peer));

    public void OnAdmitted() => Array.ForEach(_workers, w => w.OnPeerChanged(null));

    private static RaftNode CreateNode(ReplicaId id, GroupContext context, StoredState state)
    {
        Span<byte> seed = stackalloc byte[sizeof(ulong)];
        context.Ports.FillRandom(seed);
        return new(id, context.Core, state, BitConverter.ToUInt64(seed));
    }

    // All replicas that a group ever has here share one worker, so that their records keep their order. The hash spreads ids with a common stride.
    private Worker WorkerOf(long id) => _workers[(int)(((ulong)id * 0x9E3779B97F4A7C15) >> 40) % _workers.Length];
}
