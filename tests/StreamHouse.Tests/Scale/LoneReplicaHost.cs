using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;

namespace StreamHouse.Tests.Scale;

/// <summary>Stands in for Raft on one thread. Each replica is the only one of its group, so it leads and commits at once.</summary>
internal sealed class LoneReplicaHost : IReplicaHost
{
    public event Action? PeersChanged
    {
        add { }
        remove { }
    }

    /// <summary>The number of replicas.</summary>
    public int Running { get; private set; }

    public int EntryBytesMax => 1 << 20;

    public bool HasSpace => true;

    public bool CanServe { get; set; }

    public Task<Exception> Failed { get; } = new TaskCompletionSource<Exception>().Task;

    public Task<ReplicaLog> OpenAsync(Guid clusterId, CancellationToken ct) => Task.FromResult(new ReplicaLog(1, "a:1", [], []));

    public Task CloseAsync() => Task.CompletedTask;

    public void SetAddresses(IReadOnlyDictionary<int, (string Name, string Address)> holders)
    {
    }

    public PeerState StateOf(int holder) => PeerState.Down;

    public IReplica Run(ReplicaLabel label, IReadOnlyList<ReplicaKey> founders, IReplicaMachine machine)
    {
        Running++;
        machine.OnLeadershipChanged(leads: true, term: 1);
        return new Replica(new ReplicaKey(1, label.Number), machine);
    }

    public void Remove(long group, bool leavesTombstone) => Running--;

    private sealed class Replica(ReplicaKey key, IReplicaMachine machine) : IReplica
    {
        private long _index;

        public void Propose(ReadOnlyMemory<byte> entry, long term) => SynchronizationContext.Current!.Post(_ => machine.Apply(++_index, entry), null);

        public Task<ReplicaStatus?> GetStatusAsync() => Task.FromResult<ReplicaStatus?>(new(1, 1, _index, _index, false, [new(key, true, _index)]));

        public Task<bool> ChangeMembersAsync(IReadOnlyList<ReplicaKey> voters, IReadOnlyList<ReplicaKey> learners, long term) => Task.FromResult(false);

        public Task TransferAsync(ReplicaKey target) => Task.CompletedTask;

        public Task<bool> ReplayAsync(IReplicaState state) => Task.FromResult(false);
    }
}
