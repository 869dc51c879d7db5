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
            Span<byte> seed = stackalloc byte[sizeof(ulong)];
            context.Ports.FillRandom(seed);
            RaftNode node = new(context.Options.Node.Replica, context.Core, state, BitConverter.ToUInt64(seed));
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
            replica.Worker.OnMessage(replica, message, bytes);
        }
    }

    public void OnNudge(long group, NodeId from)
    {
        if (_replicas.TryGetValue(group, out Replica? replica))
        {
            replica.Worker.OnNudge(replica, from);
        }
    }

    public void OnPeerChanged(NodeId peer) => Array.ForEach(_workers, w => w.OnPeerChanged(peer));

    public void OnAdmitted() => Array.ForEach(_workers, w => w.OnPeerChanged(null));
}
