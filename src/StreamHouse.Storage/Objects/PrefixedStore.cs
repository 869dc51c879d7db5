using StreamHouse.Broker.Segments;

namespace StreamHouse.Storage.Objects;

/// <summary>A folder inside a bucket.</summary>
/// <param name="folder">Ends with a slash.</param>
public sealed class PrefixedStore(IObjectStore bucket, string folder) : IObjectStore
{
    /// <inheritdoc/>
    public string Location => $"{folder} in {bucket.Location}";

    /// <inheritdoc/>
    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) => bucket.PutAsync(folder + key, content, ct);

    /// <inheritdoc/>
    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CancellationToken ct) =>
        bucket.PutAsync(folder + key, content, progress, ct);

    /// <inheritdoc/>
    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct) =>
        bucket.ReadAsync(folder + key, position, destination, ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct) =>
        [.. (await bucket.ListAsync(folder + prefix, after is null ? null : folder + after, limit, ct)).Select(o => o with { Key = o.Key[folder.Length..] })];

    /// <inheritdoc/>
    public Task DeleteAsync(string key, CancellationToken ct) => bucket.DeleteAsync(folder + key, ct);

    /// <inheritdoc/>
    public Task CheckAsync(CancellationToken ct) => bucket.CheckAsync(ct);
}
