using System.Threading.Channels;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Storage.Files;

namespace StreamHouse.Storage.Metadata.Sqlite;

/// <summary>
/// Uses one thread for writes and several for reads. Waiting writes share one commit, so that many small ones cost one disk sync.
/// </summary>
internal sealed class SqliteExecutor : ISqlExecutor
{
    private const string DamageAdvice = "Move it away and run 'streamctl cluster rebuild', or restore it from a backup.";

    private readonly Channel<SqlWork> _writes;
    private readonly Channel<SqlWork> _reads;
    private readonly SqlThread _writer;
    private readonly List<SqlThread> _readers = [];
    private readonly DiskReserve _reserve;

    private SqliteExecutor(SqliteOptions options, DiskReserve reserve, SqlSession writer, IReadOnlyList<SqlSession> readers, Task<Exception> damaged)
    {
        _reserve = reserve;
        // The only continuation of a reader wakes its thread. That needs no pool thread in between.
        BoundedChannelOptions queue = new(options.QueueRequestsMax) { AllowSynchronousContinuations = true };
        _writes = Channel.CreateBounded<SqlWork>(queue);
        _reads = Channel.CreateBounded<SqlWork>(queue);
        SqliteWriter batches = new(writer)
        {
            TakeLate = count => count < options.CommitBatchMax && _writes.Reader.TryRead(out SqlWork? late) && late.TryStart() ? late : null,
        };
        Failed = Task.WhenAny(batches.Failed, damaged).Unwrap();
        foreach (SqlSession reader in readers)
        {
            SqlTransactions transactions = new(reader);
            _readers.Add(new SqlThread(
                "metadata-reader", reader, _reads.Reader, batchMax: 1, (_, batch) => Read(transactions, batch[0]), mayClose: Task.CompletedTask));
        }

        // The last connection moves the write-ahead log into the database when it closes. Of two that close at once, neither may be the last.
        _writer = new SqlThread(
            "metadata-writer", writer, _writes.Reader, options.CommitBatchMax, (_, batch) => batches.Run(batch),
            mayClose: Task.WhenAll(_readers.Select(static reader => reader.Ended)));
    }

    public Task<Exception> Failed { get; }

    public required Func<SqlSession> OpenReader { private get; init; }

    /// <summary>Opens the connections and starts their threads.</summary>
    public static SqliteExecutor Open(SqliteOptions options, TimeProvider clock, Platform platform = Platform.Native)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Readers, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Readers, 64);
        List<SqlSession> open = [];
        DiskReserve reserve = new(platform.Files(), options.Path + "-reserve");
        TaskCompletionSource<Exception> damaged = new(TaskCreationOptions.RunContinuationsAsynchronously);
        reserve.Release();
        try
        {
            open.Add(SealedFile.OpenWriter(options, clock, NoteDamage));
            for (int i = 0; i < options.Readers; i++)
            {
                open.Add(OpenReader());
            }
            return new SqliteExecutor(options, reserve, open[0], open[1..], damaged.Task) { OpenReader = OpenReader };
        }
        catch (Exception e)
        {
            open.ForEach(session => session.Dispose());
            if (e is BrokerException { Code: BrokerErrorCode.DataDamaged })
            {
                throw Advise(e);
            }
            throw;
        }

        SqlSession OpenReader() => SqliteConnections.OpenReader(options, clock, NoteDamage);

        void NoteDamage(Exception damage) => damaged.TrySetResult(Advise(damage));

        static BrokerException Advise(Exception damage) => new(BrokerErrorCode.DataDamaged, $"{damage.Message} {DamageAdvice}", damage);
    }

    public Task<T> WriteAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => EnqueueAsync(_writes.Writer, work, ct);

    public async Task<T> FreeAsync<T>(Func<SqlSession, T> work, CancellationToken ct, bool sparing = false)
    {
        while (true)
        {
            try
            {
                T result = await WriteAsync(work, ct);
                _reserve.Refill();
                return result;
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.NoSpace && _reserve.TryShrink(sparing ? DiskReserve.BytesMax / 2 : 0))
            {
                // Nothing was changed. Try again with the freed space.
            }
        }
    }

    public void FillReserve() => _reserve.Refill();

    public bool TryLendReserve() => _reserve.TryShrink(DiskReserve.BytesMax / 2);

    public bool TryRegainReserve() => _reserve.TryRegain();

    public Task<T> ReadAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => EnqueueAsync(_reads.Writer, work, ct);

    public Task<T> ExportAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => Task.Factory.StartNew(
        () =>
        {
            using SqlSession reader = OpenReader();
            return new SqlTransactions(reader).Read(work);
        },
        ct, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public async ValueTask DisposeAsync()
    {
        _reads.Writer.TryComplete();
        _writes.Writer.TryComplete();
        await _writer.Ended;
    }

    private static async Task<T> EnqueueAsync<T>(ChannelWriter<SqlWork> queue, Func<SqlSession, T> work, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        SqlWork<T> item = new(work, ct);
        if (!queue.TryWrite(item))
        {
            try
            {
                await queue.WriteAsync(item, ct);
            }
            catch (ChannelClosedException e)
            {
                throw new MetadataUnavailableException("The metadata store is closed.", e);
            }
        }
        return await item.Task;
    }

    private static void Read(SqlTransactions transactions, SqlWork work)
    {
        try
        {
            transactions.Read(session =>
            {
                work.Run(session);
                return true;
            });
            work.Complete();
        }
#pragma warning disable CA1031 // Whatever it was belongs to the caller, not to this thread.
        catch (Exception e)
#pragma warning restore CA1031
        {
            work.Fail(e);
        }
    }
}
