using StreamHouse.Broker.Segments;

namespace StreamHouse.Simulation.Cold;

/// <summary>A disk cache that evicts nothing. So it still has the blocks of objects that were replaced and deleted long ago.</summary>
/// <param name="store">The store of one process.</param>
/// <param name="blocks">The machine's disk, which outlives the process.</param>
internal sealed class SimDiskCache(IObjectStore store, Dictionary<(string Key, long Position), byte[]> blocks) : IObjectStore
{
    public string Location => store.Location;

    public async Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        if (blocks.TryGetValue((key, position), out byte[]? cached))
        {
            cached.CopyTo(destination);
            return cached.Length;
        }
        int read = await store.ReadAsync(key, position, destination, ct);
        blocks[(key, position)] = destination[..read].ToArray();
        return read;
    }

    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) => store.PutAsync(key, content, ct);

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct) =>
        store.ListAsync(prefix, after, limit, ct);

    public Task DeleteAsync(string key, CancellationToken ct) => store.DeleteAsync(key, ct);

    public Task CheckAsync(CancellationToken ct) => store.CheckAsync(ct);
}
