using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Quorums;

/// <summary>Stands between the engine and the real host. On request it does what that host does only in rare races.</summary>
internal sealed class FaultyReplicaHost(IReplicaHost host, SimProcess process) : IReplicaHost
{
    public event Action? PeersChanged { add => host.PeersChanged += value; remove => host.PeersChanged -= value; }

    /// <summary>The next proposed entry of this kind is refused, as during a transfer that fails.</summary>
    public TailEntryKind? Refuses { get; set; }

    /// <summary>Whether later entries of that kind are refused too.</summary>
    public bool KeepsRefusing { get; set; }

    /// <summary>While it is set, a deposed leader applies its successor's entries without hearing that it no longer leads.</summary>
    public bool HidesLostLeadership
    {
        get;
        set
        {
            field = value;
            Process.Start(async () => Hidden.RemoveAll(report => report()));
        }
    }

    /// <summary>The replicas of the real host, by group.</summary>
    public Dictionary<long, IReplica> Replicas { get; } = [];

    public int EntryBytesMax => 128 << 10;

    public bool HasSpace => host.HasSpace;

    public bool CanServe { get => host.CanServe; set => host.CanServe = value; }

    public Task<Exception> Failed => host.Failed;

    private SimProcess Process => process;

    private List<Func<bool>> Hidden { get; } = [];

    public Task<ReplicaLog> OpenAsync(Guid clusterId, CancellationToken ct) => host.OpenAsync(clusterId, ct);

    public Task CloseAsync() => host.CloseAsync();

    public void SetAddresses(IReadOnlyDictionary<int, (string Name, string Address)> holders) => host.SetAddresses(holders);

    public PeerState StateOf(int holder) => host.StateOf(holder);

    public bool HasJustHeard(int holder) => host.HasJustHeard(holder);

    public Memory<byte> RentEntry(int bytes) => host.RentEntry(bytes);

    public IReplica Run(ReplicaLabel label, IReadOnlyList<ReplicaKey> founders, IReplicaMachine machine) =>
        new Replica(this, Replicas[label.Group] = host.Run(label, founders, new Machine(this, label.Group, machine)), machine);

    public void Remove(long group, bool leavesTombstone) => host.Remove(group, leavesTombstone);

    private sealed class Replica(FaultyReplicaHost faults, IReplica raft, IReplicaMachine machine) : IReplica
    {
        public void Propose(ReadOnlyMemory<byte> entry, long term)
        {
            if (entry.Length <= faults.EntryBytesMax && TailEntry.Decode(entry).Kind != faults.Refuses)
            {
                raft.Propose(entry, term);
                return;
            }
            faults.Refuses = faults.KeepsRefusing ? faults.Refuses : null;
            faults.Process.Kernel.Schedule(faults.Process, TimeSpan.FromMicroseconds(50), _ => machine.OnRefused(entry), null);
        }

        public Task<ReplicaStatus?> GetStatusAsync() => raft.GetStatusAsync();

        public Task<bool> ChangeMembersAsync(IReadOnlyList<ReplicaKey> voters, IReadOnlyList<ReplicaKey> learners, long term) =>
            raft.ChangeMembersAsync(voters, learners, term);

        public Task TransferAsync(ReplicaKey target) => raft.TransferAsync(target);

        public Task<bool> ReplayAsync(IReplicaState state) => raft.ReplayAsync(state);
    }

    private sealed class Machine(FaultyReplicaHost faults, long group, IReplicaMachine machine) : IReplicaMachine
    {
        private (bool Leads, long Term) _role;

        public void Apply(long index, ReadOnlyMemory<byte> entry) => machine.Apply(index, entry);

        public void Restore(ReadOnlyMemory<byte> snapshot) => machine.Restore(snapshot);

        public bool TryTakeSnapshot(out long index, out ReadOnlyMemory<byte> snapshot) => machine.TryTakeSnapshot(out index, out snapshot);

        public void OnLeadershipChanged(bool leads, long term)
        {
            faults.Process.Kernel.Trace.Add(faults.Process.Name, $"{(leads ? "leads" : "follows")} group {group} in term {term}");
            _role = (leads, term);
            if (!TryReport())
            {
                faults.Hidden.Add(TryReport);
            }
        }

        public void OnRefused(ReadOnlyMemory<byte> entry) => machine.OnRefused(entry);

        private bool TryReport()
        {
            if (!_role.Leads && faults.HidesLostLeadership)
            {
                return false;
            }
            machine.OnLeadershipChanged(_role.Leads, _role.Term);
            return true;
        }
    }
}
