using System.Diagnostics;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;

namespace StreamHouse.Storage.Metadata;

/// <summary>Measures every call to a database, including its wait for a connection.</summary>
internal sealed class MeteredSqlExecutor(ISqlExecutor inner, BrokerMetrics metrics) : ISqlExecutor
{
    public Task<Exception> Failed => inner.Failed;

    public Task<T> WriteAsync<T>(Func<SqlSession, T> work, CancellationToken ct) =>
        MeasureAsync(MetadataOperation.Write, Stopwatch.GetTimestamp(), inner.WriteAsync(work, ct));

    public Task<T> WriteInOrderAsync<T>(string key, Func<SqlSession, T> work, CancellationToken ct) =>
        MeasureAsync(MetadataOperation.Write, Stopwatch.GetTimestamp(), inner.WriteInOrderAsync(key, work, ct));

    public Task<bool> TryCommitAsync(ObjectCommit commit, CancellationToken ct)
    {
        long began = Stopwatch.GetTimestamp();
        Task<bool> call = inner.TryCommitAsync(commit, ct);

        // SQLite declines at once, without a statement.
        return call is { IsCompletedSuccessfully: true, Result: false } ? call : MeasureAsync(MetadataOperation.Write, began, call);
    }

    public Task<T> FreeAsync<T>(Func<SqlSession, T> work, CancellationToken ct, bool sparing = false) =>
        MeasureAsync(MetadataOperation.Write, Stopwatch.GetTimestamp(), inner.FreeAsync(work, ct, sparing));

    public Task<T> ReadAsync<T>(Func<SqlSession, T> work, CancellationToken ct) =>
        MeasureAsync(MetadataOperation.Read, Stopwatch.GetTimestamp(), inner.ReadAsync(work, ct));

    public Task<T> QueryAsync<T>(Func<SqlSession, T> work, CancellationToken ct) =>
        MeasureAsync(MetadataOperation.Read, Stopwatch.GetTimestamp(), inner.QueryAsync(work, ct));

    public Task<T> ExportAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => inner.ExportAsync(work, ct);

    public void FillReserve() => inner.FillReserve();

    public bool TryLendReserve() => inner.TryLendReserve();

    public bool TryRegainReserve() => inner.TryRegainReserve();

    public void Distrust(Exception cause) => inner.Distrust(cause);

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private async Task<T> MeasureAsync<T>(MetadataOperation operation, long began, Task<T> call)
    {
        try
        {
            return await call;
        }
        finally
        {
            metrics.MetadataAnswered(operation, call.IsCompletedSuccessfully, Stopwatch.GetElapsedTime(began));
        }
    }
}
