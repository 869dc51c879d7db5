using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;

namespace StreamHouse.Storage.Metadata.Postgres;

/// <summary>
/// Runs transactions on a few connections, each with its own thread. A connection opens when all others are busy, and closes when it has been idle
/// for a minute. Transactions that failed without effect run again until the call times out.
/// </summary>
internal sealed class PostgresExecutor : ISqlExecutor
{
    private readonly PostgresOptions _options;
    private readonly PostgresServers _servers;
    private readonly PostgresQueue _queue;
    private readonly PostgresWorkers _workers;

    public PostgresExecutor(PostgresOptions options, PostgresServers servers)
    {
        _options = options;
        _servers = servers;
        _queue = new PostgresQueue(options.ConnectionsMax, options.QueueRequestsMax, options.CommitBatchMax);
        _workers = new PostgresWorkers(options.ConnectionsMax, _queue, servers);
    }

    public Task<Exception> Failed => _servers.Failed;

    /// <summary>See <see cref="PostgresServers.TrustsFailovers"/>.</summary>
    public bool TrustsFailovers => _servers.TrustsFailovers;

    public Task<T> WriteAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => RunAsync(work, PostgresWork.Write, PostgresQueue.Unordered, ct);

    public Task<T> WriteInOrderAsync<T>(string key, Func<SqlSession, T> work, CancellationToken ct) =>
        RunAsync(work, PostgresWork.Write, _queue.LaneOf(key), ct);

    public Task<T> ReadAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => RunAsync(work, PostgresWork.Read, PostgresQueue.Reads, ct);

    public Task<T> QueryAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => RunAsync(work, PostgresWork.Query, PostgresQueue.Unordered, ct);

    // The caller stops waiting for a link that hangs. The work ends at its next page.
    public Task<T> ExportAsync<T>(Func<SqlSession, T> work, CancellationToken ct) =>
        Task.Factory.StartNew(() => Export(work), ct, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(ct);

    public void Distrust(Exception cause) => _servers.Distrust(cause);

    public Task<bool> TryCommitAsync(ObjectCommit commit, CancellationToken ct) =>
        RunAsync(session => PostgresCommit.Try(session, commit), PostgresWork.OneStatement, PostgresQueue.Unordered, ct);

    /// <summary>Registers the state of the pool as metrics.</summary>
    public void Observe(BrokerMetrics metrics)
    {
        metrics.Observe(ObservedMetric.PoolLimit, () => [MetricSample.Of(_workers.Limit)]);
        metrics.Observe(ObservedMetric.PoolWaiting, () => [MetricSample.Of(_queue.Count)]);
        metrics.Observe(ObservedMetric.PoolConnections, () =>
        {
            (int busy, int idle) = _workers.Count();
            return [MetricSample.Of(busy, ("state", "busy")), MetricSample.Of(idle, ("state", "idle"))];
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _workers.StopAsync();
        _servers.Dispose();
    }

    private async Task<T> RunAsync<T>(Func<SqlSession, T> work, PostgresWork kind, int lane, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        SqlWork<T> item = new(work, ct);
        PostgresCall call = new(item, kind, lane);
        if (!_queue.TryAdd(call))
        {
            throw new MetadataUnavailableException($"{_options.QueueRequestsMax} calls already wait for PostgreSQL at {_servers.Source}.");
        }
        if (!_workers.TryWake())
        {
            _queue.Remove(call);
            throw new MetadataUnavailableException("The metadata store is closed.");
        }
        try
        {
            // The work itself handles cancellation: once started, it must complete.
            return await item.Task.WaitAsync(_options.CallTimeout, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            // The call may have ended in the meantime. Then its own result counts.
            item.Abandon(_servers.Explain(call, _options.CallTimeout));
            return await item.Task;
        }
        finally
        {
            _queue.Remove(call);
        }
    }

    private T Export<T>(Func<SqlSession, T> work)
    {
        T result = default!;
        _servers.RunAlone(PostgresWork.Read, session =>
        {
            session.Execute("SET LOCAL statement_timeout = '10min'");
            result = work(session);
        });
        return result;
    }
}
