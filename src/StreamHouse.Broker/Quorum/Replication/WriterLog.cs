using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>Proposes the batches of one writer, and completes them when they are applied. Thread-safe.</summary>
/// <remarks>The writer calls it under the partition's lock. So it never calls the writer under its own.</remarks>
internal sealed class WriterLog(LocalReplica replica, long term, long epoch, QuorumServices services) : IReplicatedLog
{
    /// <summary>A majority that leaves a batch unconfirmed for longer may follow another leader.</summary>
    private static readonly TimeSpan UnconfirmedMax = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly Queue<NodeLogEntry> _pending = new();
    private volatile PartitionWriter? _writer;
    private volatile int[] _otherVoters = [];
    private volatile int _inSync;
    private volatile bool _isHandingOver;
    private volatile bool _hasEnded;
    private bool _isBusy;

    public long Term => term;

    public long Epoch => epoch;

    /// <summary>The writer, while it takes appends.</summary>
    public PartitionWriter? OpenWriter => !_hasEnded && _writer is { IsOpen: true } writer ? writer : null;

    /// <summary>Whether the writer outlives the leadership. It holds its appends then, and has none in flight.</summary>
    public bool IsHandingOver
    {
        get => _isHandingOver;
        set => _isHandingOver = value;
    }

    public int BatchBytesMax => services.Host.EntryBytesMax - TailEntry.HeaderBytes;

    /// <summary>How long the oldest pending batch has waited for its majority. Zero if there is none.</summary>
    public TimeSpan PendingAge
    {
        get
        {
            lock (_lock)
            {
                return _pending.TryPeek(out NodeLogEntry? oldest) ? services.Clock.GetElapsedTime(oldest.WriteBeganAt!.Value) : TimeSpan.Zero;
            }
        }
    }

    public bool HearsMajority
    {
        get
        {
            int[] others = _otherVoters;
            int heard = 1;
            foreach (int holder in others)
            {
                heard += services.Host.HasJustHeard(holder) ? 1 : 0;
            }
            return heard * 2 > others.Length + 1 && PendingAge < UnconfirmedMax;
        }
    }

    public void Connect(PartitionWriter writer)
    {
        Invariant.Check(_writer is null, "A log serves one writer.", services.Loops.Latch);
        Invariant.Check(writer.Epoch == epoch && writer.Group == replica.Label.Group, "A writer has its log's epoch and group.", services.Loops.Latch);
        _writer = writer;
    }

    /// <summary>Sets the holders of all voters but this one.</summary>
    public void SetOtherVoters(IEnumerable<int> holders) => _otherVoters = [.. holders];

    public void SetInSync(int inSync, int factor) => _inSync = inSync >= factor ? int.MaxValue : inSync;

    public bool HasInSync(int replicasMin) => replicasMin <= Math.Max(1, _inSync);

    /// <summary>Lets the next entry wake the driver.</summary>
    public void WakeAtNextEntry()
    {
        lock (_lock)
        {
            _pending.TrimExcess();
        }
        Interlocked.Exchange(ref _isBusy, false);
    }

    public NodeLogAdmission Admit() =>
        !services.Host.HasSpace ? NodeLogAdmission.NoSpace : services.Pending.HasRoom ? NodeLogAdmission.Admitted : NodeLogAdmission.Wait;

    public void Append(NodeLogEntry batch)
    {
        Invariant.Check(batch.Epoch == epoch, "A log proposes only the batches of its own epoch.", services.Loops.Latch);
        Invariant.Check(batch.Batch.Length <= BatchBytesMax, "An admitted batch fits into an entry.", services.Loops.Latch);
        batch.WriteBeganAt = services.Clock.GetTimestamp();
        lock (_lock)
        {
            if (_hasEnded)
            {
                return;
            }
            _pending.Enqueue(batch);
            services.Pending.Add(batch.Batch.Length);
        }
        Propose(new TailEntry(TailEntryKind.Batch, epoch, batch.BaseOffset, batch.Batch.Memory));
    }

    public void MarkTiered(long endOffset)
    {
        Invariant.Check(endOffset <= replica.Marks.End, "Objects have only batches that a majority has.", services.Loops.Latch);
        Propose(new TailEntry(TailEntryKind.Tiered, epoch, endOffset));
    }

    /// <summary>Whether an applied batch of this epoch is the one that <see cref="OnOutcome"/> would complete.</summary>
    public bool IsNext(long offset)
    {
        lock (_lock)
        {
            return !_pending.TryPeek(out NodeLogEntry? oldest) || oldest.BaseOffset == offset;
        }
    }

    /// <summary>Handles a batch of this epoch that was applied, or that was skipped or refused.</summary>
    public void OnOutcome(bool isApplied)
    {
        if (!isApplied)
        {
            Close("The partition's replicas did not take a batch. Retry.");
            return;
        }
        NodeLogEntry? batch;
        lock (_lock)
        {
            if (!_pending.TryDequeue(out batch))
            {
                return;
            }
        }
        batch.OnDurable();
        services.Pending.Remove(batch.Batch.Length);
    }

    public void OnDeposed()
    {
        if (!_isHandingOver)
        {
            Close();
        }
    }

    /// <summary>Closes the writer. Its pending batches get an unknown outcome. It is safe to repeat.</summary>
    public void Close(string message = "This server no longer leads the partition. Refresh the metadata.")
    {
        long bytes;
        lock (_lock)
        {
            _hasEnded = true;
            bytes = _pending.Sum(static batch => (long)batch.Batch.Length);
            _pending.Clear();
        }
        if (Interlocked.Exchange(ref _writer, null) is { } writer)
        {
            bool isDeleted = !services.Cluster.View.Topics.ContainsKey(writer.Partition.Topic);
            writer.Close(
                isDeleted ? BrokerErrorCode.UnknownTopic : BrokerErrorCode.NotLeader,
                isDeleted ? $"Topic '{writer.Topic}' was deleted." : message);
            services.Memory.WakeWaiters();
        }
        services.Pending.Remove(bytes);
    }

    private void Propose(in TailEntry entry)
    {
        replica.Raft.Propose(entry.Encode(services.Host), term);
        if (!Interlocked.Exchange(ref _isBusy, true))
        {
            replica.Changed.Set();
        }
    }
}

/// <summary>Counts the bytes of all batches of a server that wait for their majority. Thread-safe.</summary>
internal sealed class PendingBytes(long bytesMax, Action onRoom, FailureLatch latch)
{
    private long _bytes;

    public bool HasRoom => Volatile.Read(ref _bytes) < bytesMax;

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

    public void Remove(long bytes)
    {
        long left = Interlocked.Add(ref _bytes, -bytes);
        Invariant.Check(left >= 0, "Each pending batch leaves the count once.", latch);
        if (left < bytesMax && left + bytes >= bytesMax)
        {
            onRoom();
        }
    }
}
