using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Broker.Segments;

/// <summary>Measures every call to an object store.</summary>
/// <param name="inner">The store.</param>
/// <param name="metrics">Receives duration and outcome.</param>
/// <param name="clock">Measures the duration.</param>
public sealed class MeteredObjectStore(IObjectStore inner, BrokerMetrics metrics, TimeProvider clock) : IObjectStore
{
    /// <inheritdoc/>
    public string Location => inner.Location;

    /// <inheritdoc/>
    public bool IsLocal => inner.IsLocal;

    /// <inheritdoc/>
    public bool IsFull => inner.IsFull;

    /// <inheritdoc/>
    public StoreRoom? Room => inner.Room;

    /// <inheritdoc/>
    public TimeSpan ColdChargeMin => inner.ColdChargeMin;

    /// <inheritdoc/>
    public int RequestsToPut(long bytes) => inner.RequestsToPut(bytes);

    /// <inheritdoc/>
    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) =>
        PutAsync(key, content, progress: null, ct);

    /// <inheritdoc/>
    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CancellationToken ct) =>
        MeasureAsync(ObjectStoreOperation.Put, inner.PutAsync(key, content, progress, ct));

    /// <inheritdoc/>
    public Task PutColdAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CancellationToken ct) =>
        MeasureAsync(ObjectStoreOperation.Put, inner.PutColdAsync(key, content, progress, ct));

    /// <inheritdoc/>
    public async Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        Task<int> read = inner.ReadAsync(key, position, destination, ct);
        await MeasureAsync(ObjectStoreOperation.Read, read);
        return await read;
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct)
    {
        Task<IReadOnlyList<StoredObject>> listed = inner.ListAsync(prefix, after, limit, ct);
        await MeasureAsync(ObjectStoreOperation.List, listed);
        return await listed;
    }

    /// <inheritdoc/>
    public Task DeleteAsync(string key, CancellationToken ct) => MeasureAsync(ObjectStoreOperation.Delete, inner.DeleteAsync(key, ct));

    /// <inheritdoc/>
    public PinnedRange? TryPin(string key, long position, int length) => inner.TryPin(key, position, length);

    /// <inheritdoc/>
    public void ReportDamage(string key) => inner.ReportDamage(key);

    /// <inheritdoc/>
    public Task CheckAsync(CancellationToken ct) => MeasureAsync(ObjectStoreOperation.Check, inner.CheckAsync(ct));

    private async Task MeasureAsync(ObjectStoreOperation operation, Task call)
    {
        long began = clock.GetTimestamp();
        bool succeeded = false;
        try
        {
            await call;
            succeeded = true;
        }
        finally
        {
            metrics.ObjectStoreAnswered(operation, succeeded, clock.GetElapsedTime(began));
        }
    }
}
