using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Copies;

/// <summary>The leader's side of <see cref="ICopyStore"/>.</summary>
internal sealed class SqlCopyStore(ISqlExecutor sql) : ICopyStore
{
    public Task<bool> RegisterCopyAsync(CopyRow copy, CopyOrigin origin, CancellationToken ct) =>
        sql.WriteAsync(s => CopySql.Register(s, copy, origin), ct);

    public Task<bool> ForgetCopyAsync(string key, int node, CancellationToken ct) => sql.WriteAsync(s => CopySql.Forget(s, key, node), ct);

    public async Task<IReadOnlyList<CopyRow>> FindCopiesAsync(string key, CancellationToken ct) => await sql.ReadAsync(s => CopySql.Find(s, key), ct);

    public async Task<IReadOnlyList<CopyRow>> ListCopiesAsync(int node, string after, int limit, CancellationToken ct) =>
        await sql.ReadAsync(s => CopySql.ListOfNode(s, node, after, limit), ct);

    public async Task<IReadOnlyList<string>> ListMarkedAsync(int node, int limit, CancellationToken ct) =>
        await sql.ReadAsync(s => CopySql.ListMarked(s, node, limit), ct);

    public async Task<IReadOnlyList<StoredObject>> ListObjectsAsync(string prefix, string? after, int limit, CancellationToken ct) =>
        await sql.ReadAsync(s => CopySql.ListObjects(s, prefix, after, limit), ct);

    public Task<bool> DeleteObjectAsync(string key, CancellationToken ct) => sql.WriteAsync(s => CopySql.Delete(s, key), ct);

    public Task<bool> TryStoreControlAsync(string key, byte[] content, CancellationToken ct) =>
        sql.WriteAsync(s => CopySql.TryStoreControl(s, key, content), ct);

    public Task<byte[]?> ReadControlAsync(string key, CancellationToken ct) => sql.ReadAsync(s => CopySql.ReadControl(s, key), ct);
}
