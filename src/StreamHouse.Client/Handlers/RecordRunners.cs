using System.Threading.Channels;
using StreamHouse.Client.Async;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Records;

namespace StreamHouse.Client.Handlers;

/// <summary>Spreads records over runners that run side by side. A key always goes to the same runner, which keeps its order. Thread-safe.</summary>
internal sealed class RecordRunners
{
    private const long WaitingBytesMax = 4 << 20, DispatchBytesMax = 16 << 20;

    private readonly Channel<(PartitionProgress, RecordRun)>[] _channels;
    private readonly Channel<bool> _freed = Channel.CreateBounded<bool>(1);
    private readonly Lock _dispatching = new(), _joining = new();
    private readonly Dictionary<(int Runner, PartitionProgress), RecordRun> _untaken = [];
    private readonly RecordRun?[] _filling;
    private readonly Pipeline _pipeline;
    private long _waitingBytes;
    private uint _keyless;

    public RecordRunners(Pipeline pipeline)
    {
        (_pipeline, _filling) = (pipeline, new RecordRun[pipeline.Handlers.Shared.Parallelism]);
        _channels = [.. _filling.Select(_ => Channel.CreateUnbounded<(PartitionProgress, RecordRun)>(new() { SingleReader = true }))];
        foreach (int runner in Enumerable.Range(0, _channels.Length))
        {
            _ = Task.Run(() => ServeAsync(runner));
        }
    }

    /// <summary>Completes when few enough records wait.</summary>
    public async Task WaitForRoomAsync(CancellationToken ct)
    {
        while (Volatile.Read(ref _waitingBytes) > WaitingBytesMax)
        {
            await _freed.Reader.ReadAsync(ct).OffContext();
        }
        // Another member may wait too.
        _freed.Writer.TryWrite(true);
    }

    /// <summary>Copies a batch for the runners. A batch that decompresses to very much is taken only in part.</summary>
    /// <param name="next">Moves past each record that is taken, also if a later one is damaged.</param>
    /// <returns>Whether the whole batch was taken.</returns>
    public bool Dispatch(ConsumedBatch batch, PartitionProgress progress, ref long next)
    {
        using Lock.Scope alone = _dispatching.EnterScope();
        try
        {
            long bytes = 0;
            foreach (ref readonly Record record in batch)
            {
                if (bytes > DispatchBytesMax)
                {
                    return false;
                }
                // The partitioners use other hashes. With theirs, the keys of a partition would share a few runners.
                uint hash = record.IsKeyNull ? _keyless++ : (Crc32C.Compute(record.Key.Span) * 0x9E3779B1) >> 16;
                bytes += (_filling[hash % (uint)_filling.Length] ??= new RecordRun()).Add(record);
                next = record.Offset + 1;
            }
            return true;
        }
        finally
        {
            HandOver(progress);
        }
    }

    /// <summary>Lets the runners end when they have no records left.</summary>
    public void Complete() => Array.ForEach(_channels, channel => channel.Writer.TryComplete());

    /// <summary>Counts a run as waiting and unfinished.</summary>
    public void Open(PartitionProgress progress, RecordRun run)
    {
        Interlocked.Add(ref _waitingBytes, run.SizeBytes);
        progress.Open(run);
    }

    public void Close(PartitionProgress progress, RecordRun run)
    {
        progress.Close(run);
        Interlocked.Add(ref _waitingBytes, -run.SizeBytes);
        run.Dispose();
        _freed.Writer.TryWrite(true);
    }

    /// <summary>Stops a partition, and reports why. If it has only left, the record is not committed, so the next owner gets it.</summary>
    public void Stop(PartitionProgress progress, long offset, Exception error)
    {
        if (error is not OperationCanceledException || !progress.Leaving.IsCancellationRequested)
        {
            progress.Stop(offset, HandlerCalls.CauseOf(error));
            ClientMetrics.Handled(progress.Partition, _pipeline.Handlers.Group, "stopped", 1);
            Log.Stopped(_pipeline.Logger, _pipeline.Handlers.Group, progress.Partition, offset, HandlerCalls.CauseOf(error), error);
        }
    }

    private void HandOver(PartitionProgress progress)
    {
        for (int runner = 0; runner < _filling.Length; runner++)
        {
            if (_filling[runner] is { } run && !TryJoin(runner, progress, run))
            {
                Open(progress, run);
                _channels[runner].Writer.TryWrite((progress, run));
            }
            _filling[runner] = null;
        }
    }

    // Records that arrive one by one while their runner is busy still reach a batch handler together.
    private bool TryJoin(int runner, PartitionProgress progress, RecordRun run)
    {
        using Lock.Scope alone = _joining.EnterScope();
        if (_untaken.TryGetValue((runner, progress), out RecordRun? last) && last.Count < _pipeline.Handlers.BatchSize && last.Precedes(run))
        {
            Interlocked.Add(ref _waitingBytes, last.Absorb(run));
            return true;
        }
        _untaken[(runner, progress)] = run;
        return false;
    }

    private async Task ServeAsync(int number)
    {
        RecordRunner runner = new(_pipeline, this);
        await foreach ((PartitionProgress progress, RecordRun run) in _channels[number].Reader.ReadAllAsync().OffContext())
        {
            lock (_joining)
            {
                _untaken.Remove((number, progress));
            }
            await runner.HandleAsync(progress, run).OffContext();
            Close(progress, run);
        }
    }
}
