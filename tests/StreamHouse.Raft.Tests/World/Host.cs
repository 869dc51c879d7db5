namespace StreamHouse.Raft.Tests.World;

/// <summary>Runs one replica. Its driver decides when the disk syncs, when entries are applied, and what the network does.</summary>
internal sealed class Host(ReplicaId id, Snapshot? founding, RaftOptions options, Invariants invariants, Action<Message> send)
{
    private readonly Ready _ready = new();
    private readonly Queue<(Snapshot? Snapshot, Entry Entry)> _unapplied = [];
    private readonly Queue<(long Sequence, long CommittedBefore, long TermBefore, Action Serve)> _unconfirmedReads = [];
    private readonly List<(long Index, Action Serve)> _confirmedReads = [];
    private readonly List<(Proposal Proposal, Action<bool> Decided)> _proposals = [];
    private RaftNode? _node;

    public ReplicaId Id { get; } = id;

    public Disk Disk { get; } = new(founding);

    public Machine Machine { get; private set; } = new();

    public bool IsUp => _node is not null;

    public RaftNode Node => _node ?? throw new InvalidOperationException($"{Id} is down.");

    public bool HasUnapplied => _unapplied.Count > 0;

    /// <summary>What the invariants saw after the previous step.</summary>
    public (long Term, long Commit, long Complete, Membership? Membership) Seen { get; set; }

    /// <summary>Starts the replica. A state machine that stores its own state survives a restart.</summary>
    public void Start(ulong seed, bool keepsMachine = false)
    {
        Machine = keepsMachine && Machine.Index >= Disk.SnapshotIndex ? Machine : Machine.From(Disk.Snapshot);
        StoredState stored = new() { HardState = Disk.HardState, Snapshot = Disk.Snapshot, Entries = Disk.Entries, AppliedIndex = Machine.Index };
        _node = new RaftNode(Id, options, stored, seed);
        Seen = (Disk.HardState.Term, 0, 0, null);
        invariants.OnStart(this);
    }

    public void Crash(int survivingSteps = 0)
    {
        _node = null;
        Disk.Crash(survivingSteps);
        _unapplied.Clear();
        _unconfirmedReads.Clear();
        _confirmedReads.Clear();
        _proposals.Clear();
    }

    public StepResult Step(in Message message)
    {
        StepResult result = Node.Step(message);
        invariants.AfterStep(this);
        return result;
    }

    /// <summary>Proposes a command. <paramref name="decided"/> learns whether it was committed, unless a crash or a snapshot hides that.</summary>
    public Proposal Propose(byte[] data, Action<bool>? decided = null)
    {
        Proposal proposal = Node.Propose(data);
        if (proposal.IsAccepted && decided is not null)
        {
            _proposals.Add((proposal, decided));
        }
        return proposal;
    }

    public void Read(ReadMode mode, Action serve) =>
        _unconfirmedReads.Enqueue((Node.ReadIndex(mode), invariants.Committed.Count, invariants.NewestLedTerm, serve));

    public bool Compact(int keepCount) => Node.Compact(Machine.Index, Machine.Save(), keepCount);

    /// <summary>Takes the replica's work, sends its messages and queues the rest.</summary>
    public bool TakeReady()
    {
        bool hasWork = Node.TakeReady(_ready);
        invariants.AfterStep(this);
        if (!hasWork)
        {
            return false;
        }
        if (_ready.Write != 0)
        {
            Disk.Pending.Enqueue(new DiskWrite(_ready.Write, _ready.HardState, _ready.Snapshot, _ready.SnapshotReplacesLog, _ready.Entries));
            invariants.OnWrite(this, _ready);
        }
        foreach (ref readonly Message message in _ready.Messages)
        {
            invariants.OnSend(this, message);
            send(message);
        }
        if (_ready.SnapshotToApply is { } snapshot)
        {
            Violation.Unless(Disk.SnapshotIndex >= snapshot.Index, "applied is synced", "a snapshot is handed out before its sync");
            _unapplied.Enqueue((snapshot, default));
        }
        foreach (ref readonly Entry entry in _ready.CommittedEntries.Span)
        {
            Violation.Unless(Disk.Keeps(entry.Index, entry.Term), "applied is synced", "an entry is handed out before its sync");
            _unapplied.Enqueue((null, entry));
        }
        while (_ready.Read is { } read && _unconfirmedReads.TryPeek(out var waiting) && waiting.Sequence <= read.Sequence)
        {
            Violation.Unless(read.Index >= waiting.CommittedBefore, "fresh reads", "a read misses an entry that was committed before it began");
            Violation.Unless(Node.Term >= waiting.TermBefore, "fresh reads", "a leader confirms a read that began after it was replaced");
            _confirmedReads.Add((read.Index, _unconfirmedReads.Dequeue().Serve));
        }
        ServeReads();
        return true;
    }

    public void Sync(int writes)
    {
        long last = 0;
        while (writes-- > 0 && Disk.Pending.Count > 0)
        {
            last = Disk.SyncNext();
        }
        Node.ReportStored(last);
        invariants.AfterStep(this);
    }

    public void Apply(int count)
    {
        while (count-- > 0 && _unapplied.TryDequeue(out var next))
        {
            if (next.Snapshot is not null)
            {
                Machine = Machine.From(next.Snapshot);
            }
            else
            {
                Machine.Apply(next.Entry);
            }
            invariants.OnApplied(this);
            Decide(next.Entry);
        }
        Node.ReportApplied(Machine.Index);
        invariants.AfterStep(this);
        ServeReads();
    }

    private void Decide(in Entry entry)
    {
        for (int i = _proposals.Count - 1; i >= 0; i--)
        {
            if (_proposals[i].Proposal.Index == entry.Index)
            {
                _proposals[i].Decided(_proposals[i].Proposal.Term == entry.Term);
                _proposals.RemoveAt(i);
            }
        }
    }

    private void ServeReads()
    {
        for (int i = _confirmedReads.Count - 1; i >= 0; i--)
        {
            if (_confirmedReads[i].Index <= Machine.Index)
            {
                _confirmedReads[i].Serve();
                _confirmedReads.RemoveAt(i);
            }
        }
    }
}
