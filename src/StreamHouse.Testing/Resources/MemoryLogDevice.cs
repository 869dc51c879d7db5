using System.Collections.Concurrent;
using System.Threading.Tasks.Sources;
using StreamHouse.Broker.NodeLogs;

namespace StreamHouse.Testing.Resources;

/// <summary>The files of a node log in memory. A file takes memory only where it was written. The thread pool is the device's thread.</summary>
internal sealed class MemoryLogDevice : ILogDevice
{
    private readonly ConcurrentDictionary<string, MemoryFile> _files = new(StringComparer.Ordinal);

    public ValueTask EnterAsync() => OnThePool.Resume();

    public Memory<byte> AllocateBuffer(int bytes) => new byte[bytes];

    public ValueTask<IReadOnlyList<string>> ListAsync(CancellationToken ct) => new([.. _files.Keys]);

    public ValueTask<ILogFile> CreateAsync(string name, long bytes, CancellationToken ct) => new(_files[name] = new MemoryFile(bytes));

    public ValueTask<ILogFile> OpenAsync(string name, CancellationToken ct) =>
        _files.TryGetValue(name, out MemoryFile? file) ? new(file) : throw new FileNotFoundException(null, name);

    public ValueTask RenameAsync(string from, string to, CancellationToken ct)
    {
        _files[to] = _files.TryRemove(from, out MemoryFile? file) ? file : throw new FileNotFoundException(null, from);
        return ValueTask.CompletedTask;
    }

    public ValueTask DeleteAsync(string name, CancellationToken ct)
    {
        _files.TryRemove(name, out _);
        return ValueTask.CompletedTask;
    }

    public void Clear() => _files.Clear();

    private sealed class MemoryFile(long length) : ILogFile
    {
        private const int PageBytes = 4096;

        private readonly ConcurrentDictionary<long, byte[]> _pages = new();

        public long Length => length;

        public ValueTask<int> ReadAsync(long position, Memory<byte> destination, CancellationToken ct)
        {
            int count = (int)Math.Clamp(length - position, 0, destination.Length);
            for (Span<byte> rest = destination.Span[..count]; !rest.IsEmpty;)
            {
                (long page, long at) = Math.DivRem(position, PageBytes);
                int part = Math.Min(rest.Length, PageBytes - (int)at);
                if (_pages.TryGetValue(page, out byte[]? bytes))
                {
                    bytes.AsSpan((int)at, part).CopyTo(rest);
                }
                else
                {
                    rest[..part].Clear();
                }
                rest = rest[part..];
                position += part;
            }
            return new(count);
        }

        public ValueTask WriteDurablyAsync(long position, ReadOnlyMemory<byte> data, CancellationToken ct)
        {
            for (int at = 0; at < data.Length; at += PageBytes)
            {
                _pages[(position + at) / PageBytes] = data.Slice(at, PageBytes).ToArray();
            }
            return OnThePool.Resume();
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    /// <summary>An operation that is never complete before it is awaited. So the continuation runs outside the caller's locks.</summary>
    private sealed class OnThePool : IValueTaskSource
    {
        private static readonly OnThePool Instance = new();

        public static ValueTask Resume() => new(Instance, 0);

        public ValueTaskSourceStatus GetStatus(short token) => ValueTaskSourceStatus.Pending;

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            ThreadPool.UnsafeQueueUserWorkItem(continuation, state, preferLocal: false);

        public void GetResult(short token)
        {
        }
    }
}
