using StreamHouse.Broker.Async;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Storage.Metadata;
using StreamHouse.Threads;

namespace StreamHouse.Replication.Recordings;

/// <summary>
/// Runs the transactions of one leadership. Waiting writes share a recording, and one recording is in flight at a time. Writes take effect in the
/// order of their calls: once one fails for lack of leadership, so do all later ones. Thread-safe.
/// </summary>
internal sealed class RaftSqlExecutor : ISqlExecutor
{
    private static readonly TimeSpan BusyDelay = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly Queue<SqlWork> _waiting = [];
    private readonly ReplicatedTables _tables;
    private readonly RaftGroup _group;
    private readonly NodeTasks _tasks;
    private readonly AsyncSignal _wake;
    private long _head;
    private bool _isClosed;

    /// <summary>Starts the writer. The tables must have all entries of earlier leaders.</summary>
    /// <param name="tables">This node's copy.</param>
    /// <param name="group">The metadata's group.</param>
    /// <param name="tasks">The work of the leadership. Its stop closes the executor, and a failed recording stops it.</param>
    public RaftSqlExecutor(ReplicatedTables tables, RaftGroup group, NodeTasks tasks)
    {
        (_tables, _group, _tasks, _wake, _head) = (tables, group, tasks, new(tasks.Clock), tables.Head);
        tasks.Run("writer", RunAsync);
    }

    /// <summary>Called when a committed recording has a statement that <see cref="StatementText.IsPolled"/>.</summary>
    public Action? PolledChanged { get; set; }

    /// <summary>Never completes. A failed file stops the Raft host.</summary>
    public Task<Exception> Failed { get; } = new TaskCompletionSource<Exception>().Task;

    public Task<T> WriteAsync<T>(Func<SqlSession, T> work, CancellationToken ct)
    {
        SqlWork<T> item = new(work, ct);
        lock (_lock)
        {
            if (_isClosed)
            {
                item.Fail(NodeUnavailableException.NotLeader());
            }
            else
            {
                _waiting.Enqueue(item);
            }
        }
        _wake.Set();
        return item.Task;
    }

    public async Task<T> ReadAsync<T>(Func<SqlSession, T> work, CancellationToken ct)
    {
        try
        {
            await _group.ReadBarrierAsync(CancellationToken.None);
        }
        catch (ReplicaException)
        {
            throw NodeUnavailableException.NotLeader();
        }
        return await _tables.File.ReadAsync(work, ct);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task RunAsync(CancellationToken ct)
    {
        CurrentWork.JoinChain();
        await using CancellationTokenRegistration stop = ct.Register(_wake.Set);
        try
        {
            while (!ct.IsCancellationRequested)
            {
                if (!HasWaiting())
                {
                    await _wake.WaitAsync(Timeout.InfiniteTimeSpan);
                }
                else if (!await TryWriteBatchAsync(ct))
                {
                    break;
                }
            }
        }
        finally
        {
            lock (_lock)
            {
                _isClosed = true;
                while (_waiting.TryDequeue(out SqlWork? work))
                {
                    work.Fail(NodeUnavailableException.NotLeader());
                }
            }
            _tasks.Cancel();
        }
    }

    private bool HasWaiting()
    {
        lock (_lock)
        {
            return _waiting.Count > 0;
        }
    }

    private SqlWork? TakeNext()
    {
        lock (_lock)
        {
            while (_waiting.TryDequeue(out SqlWork? work))
            {
                if (work.TryStart())
                {
                    return work;
                }
            }
            return null;
        }
    }

    /// <summary>Returns false if the leadership is over.</summary>
    private async Task<bool> TryWriteBatchAsync(CancellationToken ct)
    {
        await CurrentWork.BeginChainAsync();
        List<(SqlWork Work, Exception? Refusal)> batch = [];
        Recording? recording;
        try
        {
            recording = _tables.Record(_head, TakeNext, batch);
        }
        catch (Exception e) when (NodeTasks.IsPassing(e))
        {
            // The file could not run the writes, perhaps because the disk is full. If it could not even begin, the first one learns why.
            (batch.Count > 0 ? batch.ConvertAll(b => b.Work) : TakeNext() is { } first ? [first] : []).ForEach(work => work.Fail(e));
            return true;
        }

        // A recording without statements is proposed too. Its results are true only if no other leader has changed the tables.
        Invariant.Check(recording is not null || batch.Count == 0, "No write runs on tables that another leader has changed.");
        Exception? failure = recording is null ? NodeUnavailableException.NotLeader() : await ProposeAsync(recording.Encode(), ct);
        if (failure is null && recording!.Statements.Any(static statement => statement.Text.IsPolled))
        {
            PolledChanged?.Invoke();
        }
        foreach ((SqlWork work, Exception? refusal) in batch)
        {
            if ((failure ?? refusal) is { } error)
            {
                work.Fail(error);
            }
            else
            {
                work.Complete();
            }
        }
        return failure is null;
    }

    /// <summary>Returns null when this node has applied the recording.</summary>
    private async Task<Exception?> ProposeAsync(byte[] entry, CancellationToken ct)
    {
        while (!ct.IsCancellationRequested)
        {
            try
            {
                if (await _group.ProposeAsync(entry, CancellationToken.None) is not long head)
                {
                    break;
                }
                Invariant.Check(head >= _head, "The recordings of a leader take effect in their order.");
                _head = head;
                return null;
            }
            catch (ReplicaException e) when (e.Error == ReplicaError.Busy)
            {
                await _tasks.DelayAsync(BusyDelay, CancellationToken.None);
            }
            catch (ReplicaException e)
            {
                return new NodeUnavailableException(e.Message) { HadNoEffect = e.Error != ReplicaError.OutcomeUnknown };
            }
        }
        return NodeUnavailableException.NotLeader();
    }
}
