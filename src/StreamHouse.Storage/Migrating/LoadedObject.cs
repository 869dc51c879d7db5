using StreamHouse.Broker.Segments;

namespace StreamHouse.Storage.Migrating;

/// <summary>A read-only store with one object in memory. It lets <see cref="SegmentInspector"/> check the very bytes that are copied.</summary>
internal sealed class LoadedObject(string location, ReadOnlyMemory<byte> bytes) : IObjectStore
{
    public string Location => location;

    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        ReadOnlyMemory<byte> rest = bytes[(int)Math.Min(position, bytes.Length)..];
        int length = Math.Min(rest.Length, destination.Length);
        rest[..length].CopyTo(destination);
        return Task.FromResult(length);
    }

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<StoredObject>>([new StoredObject(location, bytes.Length, default)]);

    public Task CheckAsync(CancellationToken ct) => Task.CompletedTask;

    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) => throw new NotSupportedException();

    public Task DeleteAsync(string key, CancellationToken ct) => throw new NotSupportedException();
}
