using System.Collections.Concurrent;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Testing.Resources;

/// <summary>Objects in memory. Thread-safe.</summary>
internal class MemoryObjectStore(TimeProvider clock) : IObjectStore
{
    public string Location => "memory";

    public bool IsLocal { get; set; } = true;

    /// <summary>Gives new objects their time.</summary>
    public TimeProvider Clock { get; set; } = clock;

    protected ConcurrentDictionary<string, (byte[] Bytes, DateTimeOffset Created)> Objects { get; } = new(StringComparer.Ordinal);

    public virtual Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct)
    {
        ObjectKey.ThrowIfInvalid(key);
        if (ct.IsCancellationRequested)
        {
            return Task.FromCanceled(ct);
        }
        byte[] bytes = new byte[content.Sum(static piece => piece.Length)];
        int at = 0;
        foreach (ReadOnlyMemory<byte> piece in content)
        {
            piece.CopyTo(bytes.AsMemory(at));
            at += piece.Length;
        }
        return Objects.TryAdd(key, (bytes, Clock.GetUtcNow())) ? Task.CompletedTask : Task.FromException(new ObjectExistsException(key));
    }

    public virtual Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        if (!Objects.TryGetValue(key, out (byte[] Bytes, DateTimeOffset) found))
        {
            return Task.FromException<int>(new ObjectNotFoundException(key));
        }
        ReadOnlySpan<byte> rest = found.Bytes.AsSpan((int)Math.Min(position, found.Bytes.Length));
        int count = Math.Min(rest.Length, destination.Length);
        rest[..count].CopyTo(destination.Span);
        return Task.FromResult(count);
    }

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<StoredObject>>(
        [
            .. Objects.Where(o => o.Key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(o.Key, after) > 0)
                .OrderBy(o => o.Key, StringComparer.Ordinal).Take(limit).Select(o => new StoredObject(o.Key, o.Value.Bytes.Length, o.Value.Created)),
        ]);

    public virtual Task DeleteAsync(string key, CancellationToken ct)
    {
        Objects.TryRemove(key, out _);
        return Task.CompletedTask;
    }

    public Task CheckAsync(CancellationToken ct) => Task.CompletedTask;

    public void Clear() => Objects.Clear();
}
