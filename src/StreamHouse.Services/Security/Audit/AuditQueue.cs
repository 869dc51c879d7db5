using System.Threading.Channels;
using StreamHouse.Services.Logs;

namespace StreamHouse.Services.Security.Audit;

/// <summary>The events that wait for one target. A slow target holds up neither requests nor other targets. Its memory is bounded.</summary>
internal sealed class AuditQueue(IAuditTarget target, SecurityMetrics metrics, TimeProvider clock, ILogger log)
{
    private const int BytesMax = 16 << 20;
    private const int BatchBytes = 256 * 1024;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    // Collects events for a moment. Each write of an object topic costs money, and each write of a file costs a sync.
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(250);

    private readonly Channel<(byte[] Line, TaskCompletionSource? Written)> _waiting =
        Channel.CreateUnbounded<(byte[], TaskCompletionSource?)>(new() { SingleReader = true });

    private readonly LogThrottle _failures = new(clock);
    private readonly Lock _lock = new();
    private TaskCompletionSource _urgent = NewSignal();
    private long _bytes;
    private volatile bool _isFailing;

    /// <summary>Adds an event, or drops it if too many wait. Frequent events leave half of the room to changes.</summary>
    public void Add(byte[] line, bool isFrequent) => TryAdd(line, isFrequent ? BytesMax / 2 : BytesMax, null);

    /// <summary>Adds an event. Completes when it is written, or at once while the target fails.</summary>
    public Task AddAndWriteAsync(byte[] line)
    {
        TaskCompletionSource written = NewSignal();
        if (!TryAdd(line, BytesMax, written) || _isFailing)
        {
            return Task.CompletedTask;
        }
        Hurry();
        return written.Task;
    }

    /// <summary>Makes <see cref="RunAsync"/> end when all events are written.</summary>
    public void Complete()
    {
        _waiting.Writer.TryComplete();
        Hurry();
    }

    public async Task RunAsync(CancellationToken ct)
    {
        while (await _waiting.Reader.WaitToReadAsync(ct))
        {
            await Task.WhenAny(_urgent.Task, Task.Delay(Linger, clock, ct));
            lock (_lock)
            {
                _urgent = _urgent.Task.IsCompleted ? NewSignal() : _urgent;
            }
            while (_waiting.Reader.TryPeek(out _))
            {
                await WriteBatchAsync(ct);
            }
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Hurry()
    {
        lock (_lock)
        {
            _urgent.TrySetResult();
        }
    }

    private bool TryAdd(byte[] line, int bytesMax, TaskCompletionSource? written)
    {
        if (Interlocked.Add(ref _bytes, line.Length) <= bytesMax && _waiting.Writer.TryWrite((line, written)))
        {
            return true;
        }
        Interlocked.Add(ref _bytes, -line.Length);
        metrics.AuditEventDropped();
        return false;
    }

    private async Task WriteBatchAsync(CancellationToken ct)
    {
        List<(byte[] Line, TaskCompletionSource? Written)> batch = [];
        int bytes = 0;
        while (bytes < BatchBytes && _waiting.Reader.TryRead(out (byte[] Line, TaskCompletionSource? Written) next))
        {
            batch.Add(next);
            bytes += next.Line.Length;
        }
        while (!await TryWriteAsync(batch.ConvertAll(entry => entry.Line), ct))
        {
            await Task.Delay(RetryDelay, clock, ct);
        }
        Interlocked.Add(ref _bytes, -bytes);
        batch.ForEach(entry => entry.Written?.SetResult());
    }

    private async Task<bool> TryWriteAsync(List<byte[]> lines, CancellationToken ct)
    {
        try
        {
            await target.WriteAsync(lines, ct);
            _isFailing = false;
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            // One failure is usual when the topic moves to another server.
            if (_isFailing && _failures.TryEnter())
            {
                log.AuditFailed(target.Name, e.Message);
            }
            _isFailing = true;
        }
        return !_isFailing;
    }
}
