using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>
/// A partition that another process leads, for readers of this process. Its records are read from objects. Its marks come from the metadata and from
/// the leader, and may lag behind. Safe for concurrent use.
/// </summary>
/// <param name="topic">The topic's name.</param>
/// <param name="lease">The partition's lease. It may be outdated.</param>
/// <param name="follow">Called when a reader begins to wait.</param>
/// <param name="clock">Measures the age of the marks.</param>
internal sealed partial class FollowedPartition(string topic, Lease lease, Action<FollowedPartition> follow, TimeProvider clock)
    : IReadablePartition
{
    private readonly Lock _lock = new();
    private readonly List<FetchWaiter> _waiters = [];
    private readonly OffsetWaiters _visibleWaiters = new();
    private LogMarks _marks = new(lease.Partition, lease.Epoch, lease.LogStartOffset, lease.EndOffset, lease.EndOffset)
    {
        FirstOpen = lease.FirstOpenOffset, AbortedEnd = lease.AbortedEndOffset,
    };
    private long? _readAt;
    private long? _endConfirmedAt;
    private long _waitedAt;

    public TopicPartition Partition { get; } = lease.Partition;

    public string Topic => topic;

    public AppendResult? ReadRefusal => null;

    public bool HidesAnswered => Marks is var marks && marks.End > marks.HighWatermark;

    /// <summary>The marks as last read. Their end includes the records that the leader has acknowledged before their commit.</summary>
    public LogMarks Marks
    {
        get
        {
            lock (_lock)
            {
                return _marks;
            }
        }
    }

    /// <summary>
    /// Whether a read at an offset needs newer marks. Beyond the end, it always does. Below the high watermark, all marks must be recent. Otherwise a
    /// recent confirmation of the end is enough.
    /// </summary>
    public bool MustRefresh(long offset, TimeSpan ageMax)
    {
        lock (_lock)
        {
            return offset > _marks.End || !(IsRecent(_readAt) || (offset >= _marks.HighWatermark && IsRecent(_endConfirmedAt)));
        }

        bool IsRecent(long? time) => time is { } at && clock.GetElapsedTime(at) < ageMax;
    }

    /// <summary>Whether no reader has waited for this time.</summary>
    public bool IsIdleFor(TimeSpan time)
    {
        lock (_lock)
        {
            return _waiters.Count == 0 && clock.GetElapsedTime(_waitedAt) > time;
        }
    }

    /// <summary>Notes that the leader has confirmed the high watermark just now.</summary>
    public void ConfirmEnd()
    {
        lock (_lock)
        {
            _endConfirmedAt = clock.GetTimestamp();
            EndSilence();
        }
    }

    public bool Confirm(Lease row)
    {
        if (HasRemoteTail)
        {
            return false;
        }
        Advance(row.Epoch, row.LogStartOffset, row.EndOffset, (row.FirstOpenOffset, row.AbortedEndOffset));
        return true;
    }

    /// <summary>Applies marks. They only move forward, so their order does not matter.</summary>
    /// <param name="epoch">The leader's epoch.</param>
    /// <param name="start">First readable offset.</param>
    /// <param name="end">End of the committed records.</param>
    /// <param name="transactions">The state of transactions at <paramref name="end"/>.</param>
    /// <param name="isFresh">Whether the marks were read just now.</param>
    public void Advance(long epoch, long start, long end, (long? FirstOpen, long AbortedEnd) transactions, bool isFresh = true)
    {
        lock (_lock)
        {
            _readAt = isFresh ? clock.GetTimestamp() : _readAt;
            bool isNews = start > _marks.Start || end > _marks.HighWatermark;
            transactions = end > _marks.HighWatermark ? transactions : (_marks.FirstOpen, _marks.AbortedEnd);
            end = Math.Max(end, _marks.HighWatermark);

            // A new leader does not have the uncommitted records of the former one.
            long answered = epoch > _marks.Epoch ? end : Math.Max(end, _marks.End);
            _marks = new LogMarks(Partition, Math.Max(epoch, _marks.Epoch), Math.Max(start, _marks.Start), end, answered)
            {
                FirstOpen = transactions.FirstOpen, AbortedEnd = transactions.AbortedEnd,
            };
            if (isNews)
            {
                _waiters.ForEach(static w => w.Wake());
                _visibleWaiters.OnReached(end);
            }
        }
    }

    /// <summary>Applies the marks that a leader has reported.</summary>
    public void Advance(in PartitionStatus reported)
    {
        lock (_lock)
        {
            Advance(reported.LeaderEpoch, reported.LogStartOffset, reported.HighWatermark, (reported.FirstOpenOffset, reported.AbortedEndOffset));
            if (reported.LeaderEpoch == _marks.Epoch)
            {
                _marks = _marks with { End = Math.Max(_marks.End, reported.LogEndOffset) };
            }
        }
    }

    public PartitionStatus Describe()
    {
        LogMarks marks = Marks;
        return Volatile.Read(ref _reported) ?? new PartitionStatus(
            Partition, marks.Epoch, marks.Start, marks.HighWatermark, marks.HighWatermark, marks.End, TailBytes: 0, Online: true)
        {
            FirstOpenOffset = marks.FirstOpen, AbortedEndOffset = marks.AbortedEnd,
        };
    }

    public (PartitionStatus Status, SortedDictionary<long, long> Starts) DescribeEpochs() => (Describe(), []);

    // Ignores the reader's leader epoch, which may be newer than the marks. Readers see only committed records here, which no leader truncates.
    public PartitionFetch Read(in FetchPartition request, int bytesMax, bool wholeFirst, FetchHold? hold, out bool belowTail)
    {
        LogMarks marks = Marks;
        (BrokerErrorCode error, string? message) =
            HasRemoteTail ? (BrokerErrorCode.NotLeader, QuorumLeaders.NoLeaderMessage) : marks.Check(request with { LeaderEpoch = -1 });
        PartitionFetch fetch = marks.Answer(error, message, hold, isolation: request.Isolation);
        belowTail = error == BrokerErrorCode.None && request.Offset < Math.Min(marks.HighWatermark, fetch.ReadEnd);
        return fetch;
    }

    public bool TryReadOn(PartitionFetch fetch, long offset, int bytesMax) => offset >= Math.Min(Marks.HighWatermark, fetch.ReadEnd);

    public List<AbortedTransaction>? ListAborted(long fromOffset, long toOffset, out long knownFrom)
    {
        knownFrom = Marks.AbortedEnd;
        return null;
    }

    public List<TailBatch> RetainUntiered(out PartitionStatus status)
    {
        status = Describe();
        return [];
    }

    public bool TryWait(FetchWaiter waiter, in FetchPartition request, long seenHighWatermark)
    {
        lock (_lock)
        {
            if (_marks.HighWatermark != seenHighWatermark || request.Offset < _marks.Start)
            {
                return false;
            }
            _waiters.Add(waiter);
        }
        Follow();
        return true;
    }

    public void EndWait(FetchWaiter waiter)
    {
        lock (_lock)
        {
            _waiters.Remove(waiter);
            _waitedAt = clock.GetTimestamp();
        }
    }

    public Task WaitForAnsweredAsync(CancellationToken ct)
    {
        Task answered;
        lock (_lock)
        {
            if (!HidesAnswered)
            {
                return Task.CompletedTask;
            }
            answered = _visibleWaiters.AddAsync(_marks.End, ct);
        }
        Follow();
        return answered;
    }

    /// <summary>Makes waiting readers look for the partition again.</summary>
    public void WakeReaders()
    {
        lock (_lock)
        {
            _waiters.ForEach(static w => w.Wake());
        }
    }

    public void SetLogStart(long logStart)
    {
        LogMarks marks = Marks;
        Advance(marks.Epoch, logStart, marks.HighWatermark, (marks.FirstOpen, marks.AbortedEnd));
    }

    private void Follow()
    {
        Volatile.Write(ref _waitedAt, clock.GetTimestamp());
        follow(this);
    }
}
