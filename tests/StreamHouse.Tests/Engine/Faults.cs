using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Tests.Engine;

/// <summary>A gate that passes calls, holds them for a while, or holds them for ever.</summary>
internal sealed class Gate
{
    private TaskCompletionSource _open = Opened();
    private bool _cutOff;

    public void Close() => _open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Open()
    {
        if (!_cutOff)
        {
            _open.TrySetResult();
        }
    }

    public bool IsCutOff => Volatile.Read(ref _cutOff);

    /// <summary>Holds all calls for ever.</summary>
    public void CutOff()
    {
        Close();
        Volatile.Write(ref _cutOff, true);
    }

    public Task PassAsync(CancellationToken ct = default) => OpenedAsync().WaitAsync(ct);

    // Resumes in the caller's context. WaitAsync alone would take a detour through the thread pool, for which OneThread does not wait.
    private async Task OpenedAsync() => await _open.Task;

    private static TaskCompletionSource Opened()
    {
        TaskCompletionSource open = new();
        open.SetResult();
        return open;
    }
}

/// <summary>A log device whose syncs a test can delay or fail.</summary>
internal sealed class GatedLogDevice(ILogDevice inner) : ILogDevice
{
    private readonly Gate _gate = new();
    private readonly Gate _folderGate = new();
    private int _changing;

    public Exception? WriteFailure { get; set; }

    /// <summary>Gets the bytes of each durable write, before it begins.</summary>
    public Action<ReadOnlyMemory<byte>>? BeforeWrite { get; set; }

    /// <summary>Gets the bytes of each durable write that has begun. It may wait or throw.</summary>
    public Func<ReadOnlyMemory<byte>, Task>? InFlight { get; set; }

    public bool Full { get; set; }

    public void Close() => _gate.Close();

    public void Open() => _gate.Open();

    /// <summary>Cuts the device off. Completes when the writes that had reached it are done.</summary>
    public async Task CutOffAsync()
    {
        _gate.CutOff();
        _folderGate.CutOff();
        await Eventually.TrueAsync(() => Volatile.Read(ref _changing) <= 0);
    }

    public ValueTask EnterAsync() => inner.EnterAsync();

    public void NoteCompleted() => inner.NoteCompleted();

    public Memory<byte> AllocateBuffer(int bytes) => inner.AllocateBuffer(bytes);

    public ValueTask<IReadOnlyList<string>> ListAsync(CancellationToken ct) => inner.ListAsync(ct);

    public async ValueTask<ILogFile> CreateAsync(string name, long bytes, CancellationToken ct) => Full
        ? throw new LogDeviceFullException("full, says the test")
        : await ChangeAsync(async () => new GatedFile(this, await inner.CreateAsync(name, bytes, ct)));

    public async ValueTask<ILogFile> OpenAsync(string name, CancellationToken ct) => new GatedFile(this, await inner.OpenAsync(name, ct));

    public async ValueTask RenameAsync(string from, string to, CancellationToken ct) => await ChangeAsync(async () =>
    {
        await inner.RenameAsync(from, to, ct);
        return true;
    });

    public async ValueTask DeleteAsync(string name, CancellationToken ct) => await ChangeAsync(async () =>
    {
        await inner.DeleteAsync(name, ct);
        return true;
    });

    private async Task<T> ChangeAsync<T>(Func<Task<T>> change)
    {
        Interlocked.Increment(ref _changing);
        try
        {
            if (_folderGate.IsCutOff)
            {
                Interlocked.Decrement(ref _changing);
                await _folderGate.PassAsync();
            }
            return await change();
        }
        finally
        {
            Interlocked.Decrement(ref _changing);
        }
    }

    private sealed class GatedFile(GatedLogDevice device, ILogFile file) : ILogFile
    {
        public long Length => file.Length;

        public ValueTask<int> ReadAsync(long position, Memory<byte> destination, CancellationToken ct) => file.ReadAsync(position, destination, ct);

        public async ValueTask WriteDurablyAsync(long position, ReadOnlyMemory<byte> data, CancellationToken ct)
        {
            await device._gate.PassAsync(ct);
            device.BeforeWrite?.Invoke(data);
            if (device.WriteFailure is { } failure)
            {
                throw failure;
            }
            await device.ChangeAsync(async () =>
            {
                await (device.InFlight?.Invoke(data) ?? Task.CompletedTask);
                await file.WriteDurablyAsync(position, data, ct);
                return true;
            });
        }

        public void WriteUnsynced(long position, ReadOnlySpan<byte> data) => file.WriteUnsynced(position, data);

        public ValueTask DisposeAsync() => file.DisposeAsync();
    }
}

/// <summary>The way of one process to an object store. A test can slow it down or break it.</summary>
internal sealed class FaultyObjectStore(IObjectStore inner) : IObjectStore
{
    private readonly Gate _gate = new();
    private int _puts;

    /// <summary>The exception that puts fail with, before (false) or after (true) the object is stored.</summary>
    public (Exception Fault, bool AfterTheAct)? Failing { get; set; }

    /// <summary>Number of attempts to store a segment.</summary>
    public int Puts => Volatile.Read(ref _puts);

    public string Location => inner.Location;

    public bool IsLocal => inner.IsLocal;

    public StoreRoom? Room => inner.Room;

    public void Close() => _gate.Close();

    public void Open() => _gate.Open();

    public void CutOff() => _gate.CutOff();

    /// <summary>Runs before each segment is stored. It may report progress, wait or throw.</summary>
    public Func<IProgress<long>?, CancellationToken, Task>? BeforePut { get; set; }

    /// <summary>Gets the key of each PUT that is on its way, so that its token cannot stop it. It may wait or throw.</summary>
    public Func<string, Task>? InFlight { get; set; }

    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) => PutAsync(key, content, null, ct);

    public async Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CancellationToken ct)
    {
        await _gate.PassAsync(ct);
        if (key.EndsWith(".seg", StringComparison.Ordinal))
        {
            Interlocked.Increment(ref _puts);
            await (BeforePut?.Invoke(progress, ct) ?? Task.CompletedTask);
        }
        if (Failing is (var before, false))
        {
            throw before;
        }
        Task? flight = InFlight?.Invoke(key);
        await (flight ?? Task.CompletedTask);
        await inner.PutAsync(key, content, flight is null ? ct : CancellationToken.None);
        if (Failing is (var after, true))
        {
            throw after;
        }
    }

    public PinnedRange? TryPin(string key, long position, int length) => inner.TryPin(key, position, length);

    /// <summary>Runs once, before the next read of an object.</summary>
    public Func<Task>? BeforeRead { get; set; }

    public async Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        if (BeforeRead is { } hook)
        {
            BeforeRead = null;
            await hook();
        }
        return await inner.ReadAsync(key, position, destination, ct);
    }

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct) =>
        inner.ListAsync(prefix, after, limit, ct);

    public Task DeleteAsync(string key, CancellationToken ct) => inner.DeleteAsync(key, ct);

    public Task CheckAsync(CancellationToken ct) => inner.CheckAsync(ct);
}
