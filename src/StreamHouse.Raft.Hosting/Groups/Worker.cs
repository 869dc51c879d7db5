using System.Runtime.InteropServices;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Raft.Hosting.Loops;
using StreamHouse.Raft.Hosting.Pooling;

namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>A thread that runs a share of the groups.</summary>
/// <remarks>
/// A round takes all waiting work, drives each replica that the work has touched once, and then hands over one batch of records and one frame
/// for each peer. Replicas without work cost nothing. On a managed host, the thread that brings a little work to a waiting worker runs that round
/// itself, because waking the worker would cost more.
/// </remarks>
internal sealed class Worker
{
    public const string StoppedMessage = "The host has stopped. See RaftHost.Completion for the reason.";

    /// <summary>The worker drops messages while this much waits. Raft sends them again.</summary>
    private const long InboxBytesMax = 64 << 20;
    private const int WorkOverheadBytes = 160;

    /// <summary>The memory for the entries of all groups of a node. A group takes a snapshot when it has used its share.</summary>
    private const int EntryBytesPerNode = 256 << 20;

    /// <summary>Many groups can take a snapshot in the same round. A batch ends at this size, so that one write of the log can hold it.</summary>
    private const int BatchSnapshotBytesMax = 16 << 20;

    /// <summary>An idle worker frees the lists that a burst has grown beyond this capacity.</summary>
    private const int KeptCapacityMax = 256;

    /// <summary>The most work that another thread does for the worker. A link or the log waits meanwhile.</summary>
    private const int GuestWorkMax = 8;
    private const int GuestBytesMax = 32 << 10;

    private readonly Lock _lock = new();
    private readonly IHostLoop _loop;
    private readonly Ready _ready = new();
    private readonly List<Replica> _replicas = [];
    private readonly List<Replica> _dirty = [];
    private readonly List<Replica> _awake = [];
    private readonly Stack<WriteBatch> _spareBatches = [];
    private readonly HashSet<NodeId?> _changedPeers = [];
    private List<Work> _inbox = [];
    private List<Work> _round = [];
    private long _inboxBytes;
    private volatile int _awakeCount;
    private bool _hasRemoved;
    private int _missedTicks;
    private volatile int _ticksUntilDue = 1;
    private bool _isWaiting;
    private bool _isStopped;

    public Worker(GroupContext context)
    {
        (Context, Batch) = (context, new(this));
        _loop = context.Ports.CreateLoop(HostLoopKind.Groups, RunRound);
        _loop.Start();
    }

    private enum WorkKind : byte
    {
        Start,
        Remove,
        Proposal,
        Request,
        Message,
        Nudge,
        Durable,
    }

    public GroupContext Context { get; }

    /// <summary>The records of the present round.</summary>
    public WriteBatch Batch { get; private set; }

    public int AwakeCount => _awakeCount;

    private bool IsTickDue => _missedTicks >= _ticksUntilDue;

    public int SnapshotAfterBytes => Math.Min(Context.Options.SnapshotAfterBytes, EntryBytesPerNode / Context.Options.Workers / _replicas.Count);

    /// <param name="publish">Lets messages reach the replica. It runs under the lock, so that all messages queue behind the start.</param>
    public void Add(Replica replica, bool isNew, Action publish)
    {
        lock (_lock)
        {
            publish();
            TryPost(new(WorkKind.Start, replica, isNew));
        }
    }

    /// <summary>Stops a replica if it runs, and writes the records of its removal after all its other records.</summary>
    public void Remove(Replica? replica, LogRecord[] records) => TryPost(new(WorkKind.Remove, replica, records));

    public void Propose(Replica replica, ReadOnlyMemory<byte> command, long term) =>
        TryPost(new(WorkKind.Proposal, replica, null, new() { Term = term }, command));

    public void Submit(Replica replica, Request request)
    {
        if (!TryPost(new(WorkKind.Request, replica, request)))
        {
            Context.Budget.Fail(request, ReplicaError.Stopped, StoppedMessage);
        }
    }

    public void Post(Replica replica, in Message message) => TryPost(new(WorkKind.Message, replica, null, message));

    /// <summary>Queues a message until <see cref="TakeUp"/>.</summary>
    public void QueueMessage(Replica replica, in Message message, int bytes) =>
        TryQueue(new(WorkKind.Message, replica, null, message), bytes);

    /// <summary>Queues a nudge until <see cref="TakeUp"/>.</summary>
    public void QueueNudge(Replica replica, NodeId from) =>
        TryQueue(new(WorkKind.Nudge, replica, null, new() { From = from.Replica }), bytes: 1);

    public void OnDurable(WriteBatch batch)
    {
        bool mayRunHere = batch.Writes.Count <= GuestWorkMax && Context.Log.QueuedBytes == 0;
        TryQueue(new(WorkKind.Durable, null, batch));
        TakeUp(mayRunHere);
    }

    /// <summary>Makes sure that the queued work gets its round. The caller must hold no lock.</summary>
    public void TakeUp(bool mayRunHere)
    {
        bool isLittle;
        lock (_lock)
        {
            if (_inbox.Count == 0)
            {
                return;
            }
            isLittle = _inbox.Count <= GuestWorkMax && _inboxBytes <= GuestBytesMax && _changedPeers.Count == 0 && !IsTickDue;
        }

        // The state machine of another host may be slow, and would keep a link from reading heartbeats.
        bool runsHere = mayRunHere && isLittle && Context.IsManaged;
        if (Interlocked.Exchange(ref _isWaiting, false) && !(runsHere && _loop.TryStepHere() && TryWait()))
        {
            _loop.Wake();
        }
    }

    /// <param name="peer">Null stands for all peers.</param>
    public void OnPeerChanged(NodeId? peer)
    {
        lock (_lock)
        {
            _changedPeers.Add(peer);
        }
        Signal();
    }

    /// <summary>
    /// Wakes the worker only if a replica takes this tick. Later ones do not accumulate, so a late worker reads its messages before its groups
    /// can time out.
    /// </summary>
    public void Tick()
    {
        lock (_lock)
        {
            _missedTicks = Math.Min(_missedTicks + 1, _ticksUntilDue);
            if (!IsTickDue)
            {
                return;
            }
        }
        Signal();
    }

    /// <summary>Passes the records of the present round to the log, and its messages to the peers. Call it on the worker's thread.</summary>
    public void HandOver()
    {
        if (Batch.Records.Count > 0)
        {
            HandOverBatch();
        }
        Context.Network.Flush();
    }

    /// <summary>Fails all open requests, and waits for the end of the thread.</summary>
    public void Stop()
    {
        _loop.Stop();
        Close();
    }

    private bool TryPost(in Work work)
    {
        bool isQueued = TryQueue(work);
        Signal();
        return isQueued;
    }

    /// <param name="bytes">The size of work from the network, which may be dropped. Other work has bounds of its own.</param>
    private bool TryQueue(in Work work, int bytes = 0)
    {
        lock (_lock)
        {
            if (_isStopped || (bytes > 0 && _inboxBytes >= InboxBytesMax))
            {
                return false;
            }
            _inboxBytes += bytes > 0 ? bytes + WorkOverheadBytes : 0;
            EntrySlab.RetainAll(work.Message.Entries.Span);
            _inbox.Add(work);
            return true;
        }
    }

    // Call it after releasing the lock. The woken thread often takes this one's core at once, and needs the lock first.
    private void Signal()
    {
        if (Interlocked.Exchange(ref _isWaiting, false))
        {
            _loop.Wake();
        }
    }

    private TimeSpan RunRound()
    {
        try
        {
            if (!TryTake(out NodeId?[] changedPeers, out int ticks))
            {
                return Timeout.InfiniteTimeSpan;
            }
            foreach (ref Work work in CollectionsMarshal.AsSpan(_round))
            {
                Do(work);
                work = work with { Item = null };
            }
            if (_hasRemoved)
            {
                _hasRemoved = false;
                _replicas.RemoveAll(static r => r.IsRemoved);
            }
            Array.ForEach(changedPeers, Announce);
            FinishRound(ticks > 0 ? TickAwakeReplicas(ticks) : _ticksUntilDue);
            ReleaseRound();
            if (_awakeCount == 0 && _round.Capacity > KeptCapacityMax)
            {
                _round = [];
                _spareBatches.Clear();
            }
        }
        catch (Exception e)
        {
            Context.Fail(e);
            Close();
        }
        return TimeSpan.Zero;
    }

    // The replicas have their own references to the entries that they keep.
    private void ReleaseRound()
    {
        foreach (ref readonly Work work in CollectionsMarshal.AsSpan(_round))
        {
            EntrySlab.ReleaseAll(work.Message.Entries.Span);
            EntrySlab.Of(work.Command)?.Release();
        }
        _round.Clear();
    }

    private void Close()
    {
        lock (_lock)
        {
            if (_isStopped)
            {
                return;
            }
            _isStopped = true;
        }
        _replicas.ForEach(r => r.Stop());
        foreach (Request request in _round.Concat(_inbox).Select(w => w.Item).OfType<Request>())
        {
            Context.Budget.Fail(request, ReplicaError.Stopped, StoppedMessage);
        }
    }

    /// <summary>Returns false if there is work.</summary>
    private bool TryWait()
    {
        lock (_lock)
        {
            bool waits = _isStopped || (_inbox.Count == 0 && _changedPeers.Count == 0 && !IsTickDue);
            if (waits)
            {
                _isWaiting = true;
            }
            return waits;
        }
    }

    private bool TryTake(out NodeId?[] changedPeers, out int ticks)
    {
        lock (_lock)
        {
            if (TryWait())
            {
                (changedPeers, ticks) = ([], 0);
                return false;
            }
            (_round, _inbox, _inboxBytes) = (_inbox, _round, 0);
            changedPeers = _changedPeers.Count == 0 ? [] : [.. _changedPeers];
            (ticks, _missedTicks) = (_missedTicks, 0);
            _changedPeers.Clear();
            return true;
        }
    }

    private void Do(in Work work)
    {
        switch (work.Kind)
        {
            case WorkKind.Start:
                _replicas.Add(work.Replica!);
                Touch(work.Replica!).Start(isNew: (bool)work.Item!);
                break;
            case WorkKind.Remove:
                _hasRemoved = true;
                work.Replica?.Remove();
                Batch.Records.AddRange((LogRecord[])work.Item!);
                break;
            case WorkKind.Proposal:
                Touch(work.Replica!).Propose(work.Command, work.Message.Term);
                break;
            case WorkKind.Request:
                Touch(work.Replica!).Submit((Request)work.Item!);
                break;
            case WorkKind.Message:
                Touch(work.Replica!).Step(work.Message);
                break;
            case WorkKind.Nudge:
                Touch(work.Replica!).OnNudge(NodeId.Of(work.Message.From));
                break;
            default:
                var batch = (WriteBatch)work.Item!;
                foreach ((Replica replica, long write) in batch.Writes)
                {
                    Touch(replica).OnStored(write);
                }
                batch.Records.Clear();
                batch.Writes.Clear();
                batch.SnapshotBytes = 0;
                _spareBatches.Push(batch);
                break;
        }
    }

    private void Announce(NodeId? peer)
    {
        foreach (Replica replica in _replicas)
        {
            if (replica.OnPeerChanged(peer))
            {
                Touch(replica);
            }
        }
    }

    /// <summary>Returns the ticks until the next replica is due.</summary>
    private int TickAwakeReplicas(int ticks)
    {
        int untilDue = int.MaxValue;
        foreach (Replica replica in _awake)
        {
            replica.IsAwake = replica.NeedsTicks;
            if (replica.IsAwake && replica.Tick(ticks))
            {
                Touch(replica);
            }
            untilDue = replica.IsAwake ? Math.Min(untilDue, replica.TicksUntilDue) : untilDue;
        }
        _awake.RemoveAll(static r => !r.IsAwake);
        return untilDue;
    }

    private Replica Touch(Replica replica)
    {
        if (!replica.IsDirty)
        {
            replica.IsDirty = true;
            _dirty.Add(replica);
        }
        return replica;
    }

    private void FinishRound(int ticksUntilDue)
    {
        foreach (Replica replica in _dirty)
        {
            replica.IsDirty = false;
            replica.Drive(_ready);
            if (replica.NeedsTicks && !replica.IsAwake)
            {
                replica.IsAwake = true;
                _awake.Add(replica);
            }
            ticksUntilDue = replica.IsAwake ? Math.Min(ticksUntilDue, replica.TicksUntilDue) : ticksUntilDue;
            if (Batch.SnapshotBytes >= BatchSnapshotBytesMax)
            {
                HandOverBatch();
            }
        }
        _dirty.Clear();
        _ticksUntilDue = ticksUntilDue;
        HandOver();
        bool wakes = _awakeCount == 0 && _awake.Count > 0;
        _awakeCount = _awake.Count;
        if (wakes)
        {
            Context.OnWake();
        }
    }

    private void HandOverBatch()
    {
        Context.Log.Write(Batch.Records, Batch);
        Batch = _spareBatches.TryPop(out WriteBatch? spare) ? spare : new(this);
    }

    private readonly record struct Work(
        WorkKind Kind, Replica? Replica, object? Item, Message Message = default, ReadOnlyMemory<byte> Command = default);
}
