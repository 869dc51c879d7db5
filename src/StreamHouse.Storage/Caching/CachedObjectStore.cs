using StreamHouse.Broker.Segments;

namespace StreamHouse.Storage.Caching;

/// <summary>Reads segments through a <see cref="DiskCache"/>. Other objects bypass it, because their keys can get new content.</summary>
internal sealed class CachedObjectStore(IObjectStore store, DiskCache cache) : IObjectStore
{
    public string Location => store.Location;

    public bool IsLocal => store.IsLocal;

    public int RequestsToPut(long bytes) => store.RequestsToPut(bytes);

    public bool IsCached(string key, long position, int length) =>
        SegmentKeys.TryParseObjectId(key, out Guid id) && cache.Contains(new BlockId(id, position, length));

    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct) =>
        SegmentKeys.TryParseObjectId(key, out Guid id) && position >= 0 && !destination.IsEmpty
            ? cache.ReadAsync(store, key, new BlockId(id, position, destination.Length), destination, ct)
            : store.ReadAsync(key, position, destination, ct);

    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) => store.PutAsync(key, content, ct);

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct) =>
        store.ListAsync(prefix, after, limit, ct);

    public Task DeleteAsync(string key, CancellationToken ct)
    {
        Drop(key);
        return store.DeleteAsync(key, ct);
    }

    // The cache's checksum cannot reveal bytes that arrived damaged.
    public void ReportDamage(string key)
    {
        Drop(key);
        store.ReportDamage(key);
    }

    public Task CheckAsync(CancellationToken ct) => store.CheckAsync(ct);

    private void Drop(string key)
    {
        if (SegmentKeys.TryParseObjectId(key, out Guid id))
        {
            cache.Drop(id);
        }
    }
}
