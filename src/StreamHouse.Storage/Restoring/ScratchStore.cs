using System.Collections.Concurrent;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Migrating;

namespace StreamHouse.Storage.Restoring;

/// <summary>Reads segments from another store, and keeps all writes in memory. It lists only those, so no milestone of a live owner shows.</summary>
internal sealed class ScratchStore(IObjectStore below, TimeProvider clock) : IObjectStore
{
    private readonly ConcurrentDictionary<string, (byte[] Content, DateTimeOffset At)> _own = new(StringComparer.Ordinal);

    public string Location => below.Location;

    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) =>
        _own.TryAdd(key, ([.. content.SelectMany(piece => piece.ToArray())], clock.GetUtcNow()))
            ? Task.CompletedTask
            : Task.FromException(new ObjectExistsException(key));

    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct) =>
        _own.TryGetValue(key, out (byte[] Content, DateTimeOffset) own) ? new LoadedObject(key, own.Content).ReadAsync(key, position, destination, ct)
        : SegmentKeys.TryParseObjectId(key, out _) ? below.ReadAsync(key, position, destination, ct)
        : Task.FromException<int>(new ObjectNotFoundException(key));

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<StoredObject>>(
        [
            .. _own.Where(o => o.Key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(o.Key, after) > 0)
                .OrderBy(o => o.Key, StringComparer.Ordinal).Take(limit).Select(o => new StoredObject(o.Key, o.Value.Content.Length, o.Value.At)),
        ]);

    public Task DeleteAsync(string key, CancellationToken ct) => Task.FromResult(_own.TryRemove(key, out _));

    public Task CheckAsync(CancellationToken ct) => Task.CompletedTask;
}
