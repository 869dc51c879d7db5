using Google.Protobuf;
using StreamHouse.Client.Groups;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Consumers;

/// <summary>
/// The partitions of one topic that a consumer reads, and its position in each. The user's calls and the topic's reader share it under one lock.
/// Changing what to read interrupts the reader.
/// </summary>
internal sealed partial class PartitionCursors(string topic) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<int, PartitionCursor> _cursors = [];

    // Set if all partitions are read, including those added later.
    private ConsumerStart? _startOfAll;
    private long? _partitionsKnownAt;
    private CancellationTokenSource _interrupt = new();
    private int _changes;
    private int _assignments;
    private ByteString? _newestId;

    public string Topic => topic;

    /// <summary>See <see cref="ConsumerOptions.TopicId"/>.</summary>
    public ByteString? TopicId { get; init; }

    /// <summary>Cancelled by the next change of what to read.</summary>
    public CancellationToken Interrupt
    {
        get
        {
            lock (_gate)
            {
                return _interrupt.Token;
            }
        }
    }

    /// <summary>Reads the given partitions, or all if null, and drops the others.</summary>
    public void Assign(ConsumerStart start, IReadOnlyCollection<int>? partitions) => Change(() =>
    {
        foreach (PartitionCursor cursor in _cursors.Values)
        {
            cursor.Jump(start);
        }
        _cursors.Clear();
        _assignments++;
        _startOfAll = partitions is null ? start : null;
        _partitionsKnownAt = null;
        foreach (int partition in partitions ?? [])
        {
            AddLocked(partition, start);
        }
    });

    /// <summary>Adds partitions to read.</summary>
    public void Add(IEnumerable<int> partitions, ConsumerStart start) => Change(() =>
    {
        foreach (int partition in partitions)
        {
            AddLocked(partition, start);
        }
    });

    /// <summary>Stops returning records of partitions. Their positions stay until <see cref="Remove"/>.</summary>
    public void Cut(IEnumerable<int> partitions) => Change(() =>
    {
        foreach (int partition in partitions)
        {
            if (_cursors.TryGetValue(partition, out PartitionCursor? cursor))
            {
                cursor.Cut();
            }
        }
    });

    /// <summary>Removes partitions and their positions.</summary>
    public void Remove(IEnumerable<int> partitions) => Change(() =>
    {
        foreach (int partition in partitions)
        {
            _cursors.Remove(partition);
        }
    });

    /// <summary>Moves the position in a partition. Returns false if the partition is not read, and may not be added.</summary>
    public bool TrySeek(int partition, ConsumerStart start, bool mayAdd = false)
    {
        bool isRead = false;
        Change(() =>
        {
            isRead = _cursors.TryGetValue(partition, out PartitionCursor? cursor);
            cursor?.Jump(start);
            if (!isRead && mayAdd)
            {
                AddLocked(partition, start);
            }
        });
        return isRead || mayAdd;
    }

    /// <summary>Pauses or resumes partitions, or all if null.</summary>
    public void SetPaused(IReadOnlyCollection<int>? partitions, bool isPaused) => Change(() =>
    {
        foreach (PartitionCursor cursor in _cursors.Values)
        {
            if (cursor.IsPaused != isPaused && (partitions is null || partitions.Contains(cursor.Partition)))
            {
                cursor.IsPaused = isPaused;
                cursor.Rewind();
            }
        }
    });

    /// <summary>The next offset to return to the user, or null until it is known.</summary>
    public long? Position(int partition)
    {
        lock (_gate)
        {
            return _cursors.TryGetValue(partition, out PartitionCursor? cursor) ? cursor.Position : null;
        }
    }

    /// <summary>Collects positions that are not committed yet.</summary>
    /// <param name="doneOnly">Whether to skip the records that the user is still processing.</param>
    /// <param name="found">Receives the positions.</param>
    public void Uncommitted(bool doneOnly, List<OffsetToCommit> found)
    {
        lock (_gate)
        {
            foreach (PartitionCursor cursor in _cursors.Values)
            {
                // A position in a deleted topic would make the server refuse the others, too.
                if (cursor.TopicId is { } id && id != _newestId)
                {
                    continue;
                }
                if ((doneOnly ? cursor.Committable : cursor.Position) is { } position && position != cursor.Committed)
                {
                    found.Add(new OffsetToCommit(new TopicPartition(topic, cursor.Partition), position, offset => cursor.Committed = offset)
                    {
                        TopicId = cursor.TopicId ?? TopicId,
                    });
                }
            }
        }
    }

    /// <summary>Marks a partition's records up to <paramref name="position"/> as processed: the user has requested more.</summary>
    public void Finish(PartitionCursor cursor, long position)
    {
        lock (_gate)
        {
            // The partition may have jumped in between.
            if (cursor.Position == position)
            {
                cursor.Finish();
            }
        }
    }

    /// <summary>Moves the user's position. False if the partition has jumped since: the data must be dropped.</summary>
    public bool TryAdvance(PartitionCursor cursor, int version, long position)
    {
        lock (_gate)
        {
            if (cursor.Version != version)
            {
                return false;
            }
            cursor.Position = position;
            return true;
        }
    }

    /// <summary>Drops the prefetched data of a partition.</summary>
    public void Rewind(PartitionCursor cursor) => Change(cursor.Rewind);

    /// <summary>Stops reading a partition at its position, until it is sought or assigned again.</summary>
    public void Rest(PartitionCursor cursor, int version) => Change(() =>
    {
        if (cursor.Version == version)
        {
            cursor.IsFailed = true;
            cursor.Rewind();
        }
    });

    /// <summary>Subscribes again: after the user has received the error of a failed topic, or to read partitions that were added.</summary>
    public void TryAgain() => Change(static () => { });

    /// <summary>Returns the partitions whose start offset is not known yet.</summary>
    public List<(PartitionCursor Cursor, int Version, ConsumerStart Start)> Unresolved()
    {
        lock (_gate)
        {
            List<(PartitionCursor, int, ConsumerStart)> found = [];
            foreach (PartitionCursor cursor in _cursors.Values)
            {
                if (cursor.Fetched is null && !cursor.IsFailed && !cursor.IsCut)
                {
                    found.Add((cursor, cursor.Version, cursor.Start));
                }
            }
            return found;
        }
    }

    /// <summary>Sets the start offset of a partition, unless it has jumped since.</summary>
    public void TryResolve(PartitionCursor cursor, int version, long offset, ByteString? topicId)
    {
        lock (_gate)
        {
            if (cursor.Version == version)
            {
                cursor.Resolve(offset);
                if (topicId is { IsEmpty: false })
                {
                    cursor.TryBind(_newestId = topicId);
                }
            }
        }
    }

    /// <summary>Begins to refresh the number of partitions, if all are read and the known number is too old.</summary>
    /// <param name="ageMax">How long the known number stays valid.</param>
    /// <param name="clock">The clock.</param>
    /// <returns>Null if no refresh is needed.</returns>
    public Look? MustLook(TimeSpan ageMax, TimeProvider clock)
    {
        lock (_gate)
        {
            if (_startOfAll is not { } all || (_partitionsKnownAt is { } known && clock.GetElapsedTime(known) < ageMax))
            {
                return null;
            }

            bool isFirst = _partitionsKnownAt is null;
            return new Look(_assignments, isFirst ? all : StartOfAdded(all), isFirst);
        }
    }

    /// <summary>Adds the partitions that are not read yet, unless the user has assigned again since <paramref name="look"/> began.</summary>
    /// <returns>Whether any were added.</returns>
    public bool AddMissing(int count, Look look, long now)
    {
        lock (_gate)
        {
            if (look.Assignment != _assignments)
            {
                return false;
            }
            bool any = false;
            for (int partition = 0; partition < count; partition++)
            {
                if (!_cursors.ContainsKey(partition))
                {
                    AddLocked(partition, look.Start);
                    any = true;
                }
            }
            _partitionsKnownAt = now;
            return any;
        }
    }

    /// <summary>Adds the active partitions and their offsets to a request.</summary>
    /// <param name="request">Receives them.</param>
    /// <returns>The number of the last change, which identifies the subscription.</returns>
    public int Fill(SubscribeRequest request)
    {
        lock (_gate)
        {
            HoldChildrenLocked();
            foreach (PartitionCursor cursor in _cursors.Values)
            {
                if (cursor.IsActive && cursor.Fetched is { } offset)
                {
                    request.Partitions.Add(new PartitionStart
                    {
                        Partition = cursor.Partition,
                        Start = new StartPosition { Kind = StartPosition.Types.Kind.Offset, Offset = offset },
                        History = cursor.History,
                    });
                }
            }
            return _changes;
        }
    }

    /// <summary>Whether a subscription from <see cref="Fill"/> still matches what to read.</summary>
    public bool IsCurrent(int changes)
    {
        lock (_gate)
        {
            return changes == _changes;
        }
    }

    /// <summary>Ties the positions to the topic that a subscription reads.</summary>
    /// <param name="startsOver">Whether a partition starts over if its position is of another topic. Otherwise it is idle until it is moved.</param>
    /// <returns>The partitions that have started over or become idle.</returns>
    public List<Taken> Bind(ByteString id, int changes, bool startsOver)
    {
        lock (_gate)
        {
            List<Taken> replaced = [];
            _newestId = id;
            foreach (PartitionCursor cursor in _cursors.Values)
            {
                if (changes == _changes && cursor.Fetched is { } from && !cursor.TryBind(id) && (cursor.IsActive || cursor.IsHeld))
                {
                    cursor.IsFailed = !startsOver;
                    if (startsOver)
                    {
                        cursor.StartOver(id);
                    }
                    replaced.Add(new Taken(cursor, cursor.Version, from));
                }
            }
            return replaced;
        }
    }

    /// <summary>Advances a partition past a message of its subscription.</summary>
    /// <returns>Null if the message is no longer wanted.</returns>
    public Taken? TryTake(int partition, int changes, long nextOffset, string history)
    {
        lock (_gate)
        {
            if (FindLocked(partition, changes) is not { } taken || nextOffset <= taken.From)
            {
                return null;
            }
            (taken.Cursor.Fetched, taken.Cursor.History) = (nextOffset, history);
            return taken;
        }
    }

    /// <summary>Notes the histories that a subscription names for the offsets that it has reached.</summary>
    public void NoteHistories(IReadOnlyDictionary<int, string> histories, int changes)
    {
        lock (_gate)
        {
            foreach ((int partition, string history) in histories)
            {
                FindLocked(partition, changes)?.Cursor.History = history;
            }
        }
    }

    /// <summary>Handles a partition that cannot be read at its current offset.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="changes">The result of <see cref="Fill"/> for the subscription.</param>
    /// <param name="reset">Where to continue, or null.</param>
    /// <param name="rests">Whether the partition then stays idle until the user moves it; otherwise it is retried.</param>
    /// <returns>Null if the user has changed what to read since.</returns>
    public Taken? TryFail(int partition, int changes, ConsumerStart? reset, bool rests)
    {
        lock (_gate)
        {
            if (FindLocked(partition, changes) is not { } failed)
            {
                return null;
            }
            if (reset is { } start)
            {
                failed.Cursor.Reset(start);
            }
            failed.Cursor.IsFailed = rests;
            return failed;
        }
    }

    /// <summary>Like <see cref="TryFail"/>, for a partition whose log may have other records from an offset on.</summary>
    public Taken? TryRestore(int partition, int changes, long common)
    {
        lock (_gate)
        {
            Taken? failed = FindLocked(partition, changes);
            failed?.Cursor.Restore(common);
            return failed;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _interrupt.Dispose();

    private Taken? FindLocked(int partition, int changes) =>
        changes == _changes && _cursors.TryGetValue(partition, out PartitionCursor? cursor) && cursor.Fetched is { } from
            ? new Taken(cursor, cursor.Version, from)
            : null;

    private void AddLocked(int partition, ConsumerStart start)
    {
        PartitionCursor cursor = new(partition, start);
        cursor.Jump(start);
        _cursors.Add(partition, cursor);
    }

    private void Change(Action change)
    {
        CancellationTokenSource interrupted;
        lock (_gate)
        {
            change();
            HoldChildrenLocked();
            _changes++;
            interrupted = _interrupt;
            _interrupt = new CancellationTokenSource();
        }
        interrupted.Cancel();
    }

    /// <summary>A look-up of the number of partitions.</summary>
    /// <param name="Assignment">The number of the assignment that needs it.</param>
    /// <param name="Start">Where new partitions start.</param>
    /// <param name="IsFirst">Whether the number is not known yet.</param>
    public readonly record struct Look(int Assignment, ConsumerStart Start, bool IsFirst);

    /// <summary>The state of a partition when a message of its subscription arrived.</summary>
    /// <param name="Cursor">The partition.</param>
    /// <param name="Version">The partition's version at that time.</param>
    /// <param name="From">The requested offset.</param>
    public readonly record struct Taken(PartitionCursor Cursor, int Version, long From);
}
