namespace StreamHouse.FrontEnds.Kafka.Replies;

/// <summary>The pending requests of one connection, in order. Their number and size are limited: at a limit the connection stops reading.</summary>
internal sealed class ReplyQueue(int countMax, int bytesMax)
{
    private readonly Lock _gate = new();
    private readonly Queue<PendingReply> _replies = new();
    private TaskCompletionSource? _roomAwaited;
    private TaskCompletionSource? _drainAwaited;
    private PendingReply? _newest;
    private int _unanswered;
    private long _bytes;
    private bool _writing;

    /// <summary>Number of requests without a response.</summary>
    public int Count => Volatile.Read(ref _unanswered);

    /// <summary>Adds a request. Call <see cref="WaitForRoomAsync"/> first.</summary>
    public void Add(PendingReply reply)
    {
        lock (_gate)
        {
            reply.IsBehind = _replies.Count > 0;
            _newest = reply;
            _replies.Enqueue(reply);
            _unanswered++;
            _bytes += reply.RequestBytes;
        }
    }

    /// <summary>Whether another request may be added now.</summary>
    public bool HasRoom
    {
        get
        {
            lock (_gate)
            {
                return _unanswered < countMax && _bytes < bytesMax;
            }
        }
    }

    /// <summary>Completes when another request may be added.</summary>
    public Task WaitForRoomAsync()
    {
        lock (_gate)
        {
            if (_unanswered < countMax && _bytes < bytesMax)
            {
                return Task.CompletedTask;
            }
            _roomAwaited ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _roomAwaited.Task;
        }
    }

    /// <summary>Completes when all requests added so far have ended. Requests that are added later do not delay it.</summary>
    public Task WaitForEarlierAsync()
    {
        lock (_gate)
        {
            foreach (PendingReply reply in _replies)
            {
                if (!reply.IsCompleted)
                {
                    return (_newest!.NextTurn ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
                }
            }
            return Task.CompletedTask;
        }
    }

    /// <summary>Completes when all requests added so far have their responses.</summary>
    public Task WaitUntilDrainedAsync()
    {
        lock (_gate)
        {
            if (_unanswered == 0)
            {
                return Task.CompletedTask;
            }
            _drainAwaited ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _drainAwaited.Task;
        }
    }

    /// <summary>
    /// Becomes the writer if there is none and the oldest reply is ready. The writer calls <see cref="TryTake"/> until it returns false.
    /// </summary>
    public bool TryBeginWriting()
    {
        lock (_gate)
        {
            if (_writing || !_replies.TryPeek(out PendingReply? first) || !first.IsCompleted)
            {
                return false;
            }
            return _writing = true;
        }
    }

    /// <summary>Returns the oldest reply if it is ready. Only the writer may call this.</summary>
    public PendingReply? PeekReady()
    {
        lock (_gate)
        {
            return _replies.TryPeek(out PendingReply? first) && first.IsCompleted ? first : null;
        }
    }

    /// <summary>Takes the oldest reply if it is ready.</summary>
    /// <param name="last">Whether a return value of false ends the caller's role as writer.</param>
    /// <param name="reply">The reply.</param>
    public bool TryTake(bool last, out PendingReply reply)
    {
        lock (_gate)
        {
            if (_replies.TryPeek(out reply!) && reply.IsCompleted)
            {
                _replies.Dequeue();
                return true;
            }
            _writing = !last;
            return false;
        }
    }

    /// <summary>
    /// Completes the requests whose own timeout has passed. As in Kafka, that time begins when the earlier requests have ended. One caller calls it
    /// periodically.
    /// </summary>
    public void ExpireOverdue(long now)
    {
        List<PendingReply>? overdue = null;
        lock (_gate)
        {
            foreach (PendingReply reply in _replies)
            {
                if (reply.IsBehind)
                {
                    (reply.IsBehind, reply.TurnSince) = (false, now);
                }
                if (reply.IsOverdue(now))
                {
                    (overdue ??= []).Add(reply);
                }
                else if (!reply.IsCompleted)
                {
                    break;
                }
            }
        }
        // Outside the lock, because the thread that completes the oldest reply also sends it.
        foreach (PendingReply reply in overdue ?? [])
        {
            reply.Expire();
        }
    }

    /// <summary>Frees the room of a reply that was taken and sent.</summary>
    public void Answered(PendingReply reply)
    {
        TaskCompletionSource? room = null;
        TaskCompletionSource? drain = null;
        TaskCompletionSource? turn;
        lock (_gate)
        {
            turn = reply.NextTurn;
            _unanswered--;
            _bytes -= reply.RequestBytes;
            if (_unanswered < countMax && _bytes < bytesMax)
            {
                (room, _roomAwaited) = (_roomAwaited, null);
            }
            if (_unanswered == 0)
            {
                (drain, _drainAwaited, _newest) = (_drainAwaited, null, null);
            }
        }
        turn?.SetResult();
        room?.SetResult();
        drain?.SetResult();
    }
}
