using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;
using StreamHouse.Threads;

namespace StreamHouse.Replication.Routing;

/// <summary>
/// Sends this process's writes to the leader in the order of their calls. The writes that wait form the next batch, and one batch is in flight.
/// A write that has failed never takes effect after a later one. Thread-safe.
/// </summary>
internal sealed class OrderedWrites
{
    private const int WaitingMax = 65_536;
    private const int BatchWritesMax = 512;
    private const int BatchBytes = 1 << 20;

    private static readonly LeaderCall Call = new(CallNames.Write, MayRepeat: false);

    private readonly Lock _lock = new();
    private readonly Queue<Write> _waiting = [];
    private readonly LeaderCalls _leader;
    private readonly LeaderFinder _finder;
    private readonly RosterBook _book;
    private readonly TimeProvider _clock;
    private readonly AsyncSignal _wake;
    private long _sent;
    private bool _isClosed;

    public OrderedWrites(LeaderCalls leader, LeaderFinder finder, RosterBook book, NodeTasks tasks)
    {
        (_leader, _finder, _book, _clock, _wake) = (leader, finder, book, tasks.Clock, new(tasks.Clock));
        tasks.Run("writes", RunAsync);
    }

    /// <summary>Queues a write before it returns.</summary>
    public async Task<object?> WriteAsync(MetadataMethod method, ReadOnlyMemory<byte> call, CancellationToken ct)
    {
        Write write = new(method, call);
        lock (_lock)
        {
            if (_isClosed || _waiting.Count >= WaitingMax)
            {
                throw new MetadataUnavailableException(_isClosed ? "The metadata store is closed." : "Too many changes wait for the metadata.");
            }
            _waiting.Enqueue(write);
        }
        _wake.Set();
        await using CancellationTokenRegistration cancelled = ct.UnsafeRegister(static (w, token) => ((Write)w!).TrySetCanceled(token), write);
        return await write.Task;
    }

    private async Task RunAsync(CancellationToken ct)
    {
        CurrentWork.JoinChain();
        await using CancellationTokenRegistration stop = ct.Register(_wake.Set);
        while (true)
        {
            (List<Write> batch, bool isLast) = TakeBatch(ct.IsCancellationRequested);
            if (batch.Count > 0)
            {
                await SendAsync(batch, ct);
            }
            else if (isLast)
            {
                return;
            }
            else
            {
                await _wake.WaitAsync(Timeout.InfiniteTimeSpan);
            }
        }
    }

    private (List<Write> Batch, bool IsLast) TakeBatch(bool closes)
    {
        List<Write> batch = [];
        lock (_lock)
        {
            _isClosed = closes;
            for (int bytes = 0; bytes < BatchBytes && batch.Count < BatchWritesMax && _waiting.TryDequeue(out Write? write);)
            {
                if (!write.Task.IsCompleted)
                {
                    batch.Add(write);
                    bytes += write.Call.Length;
                }
            }
        }
        return (batch, closes);
    }

    // A leader that loses its leadership hands back the writes that it has not proposed. They go to the next one, before any later write.
    private async Task SendAsync(List<Write> batch, CancellationToken ct)
    {
        long began = _clock.GetTimestamp();
        try
        {
            while (batch.Count > 0)
            {
                KnownLeader? asked = null;
                using RentedBytes reply = await _leader.SendAsync(
                    Call, leader => HeadFor(asked = leader), WriteBatches.Join(batch.Select(write => (write.Call, false))), ct);
                bool mayRepeat = _clock.GetElapsedTime(began) < LeaderFinder.Patience;
                batch = [.. batch.Zip(WriteBatches.Split(reply.Memory)).Where(pair => !TryComplete(pair.First, pair.Second, mayRepeat)).Select(p => p.First)];
                if (batch.Count > 0)
                {
                    _finder.Forget(asked!);
                }
            }
        }
        catch (Exception e)
        {
            batch.ForEach(write => write.TrySetException(e is OperationCanceledException ? new MetadataUnavailableException("The server stops.") : e));
        }
    }

    private WriteHead HeadFor(KnownLeader leader) => new(_book.Record.Folder, (_book.Record.Starts << 40) + ++_sent, leader.Term);

    private static bool TryComplete(Write write, (ReadOnlyMemory<byte> Json, bool IsFailure) answer, bool mayRepeat)
    {
        if (!answer.IsFailure)
        {
            write.TrySetResult(write.Method.ReadResult(answer.Json.Span));
            return true;
        }
        Exception failure = ClusterJson.Read<CallFailure>(answer.Json.Span).ToException();
        if (failure is NodeUnavailableException { HadNoEffect: true } && mayRepeat)
        {
            return false;
        }
        write.TrySetException(failure is NodeUnavailableException ? new MetadataUnavailableException(failure.Message, failure) : failure);
        return true;
    }

    private sealed class Write(MetadataMethod method, ReadOnlyMemory<byte> call)
        : TaskCompletionSource<object?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public MetadataMethod Method => method;

        public ReadOnlyMemory<byte> Call => call;
    }
}
