using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using StreamHouse.Broker.Metadata;
using StreamHouse.Storage.Metadata.Postgres;

namespace StreamHouse.Tests.Metadata;

/// <summary>What callers learn when PostgreSQL does not respond.</summary>
public sealed class PostgresExecutorTests
{
    [Fact]
    [Full]
    public async Task A_call_that_ends_while_it_times_out_has_its_own_result()
    {
        PostgresOptions options = new() { Url = "postgres://nobody@127.0.0.1:1/nothing", CallTimeout = TimeSpan.FromMilliseconds(100) };
        DatabaseUrl url = DatabaseUrl.Parse(options.Url);
        PostgresExecutor executor = new(
            options, new PostgresServers(url, options.CallTimeout, new PostgresDialect(url.ToString()), NullLogger.Instance));
        BusyContext busy = new();
        Task<int> call = busy.Run(() => executor.WriteAsync(_ => 1, Ct));
        await Eventually.TrueAsync(() => busy.HasWork);

        // Ends the call, before its caller has noticed the time-out.
        await executor.DisposeAsync();
        busy.Resume();

        await Should.ThrowAsync<MetadataUnavailableException>(() => call);
    }

    [Fact]
    public void A_refused_commit_is_recognized_in_every_language() =>
        PostgresErrors.IsRefusedCommit(new PostgresException("Verklemmung entdeckt", "FEHLER", "ERROR", PostgresErrorCodes.DeadlockDetected)).ShouldBeTrue();

    /// <summary>Threads that are too busy to continue a call.</summary>
    private sealed class BusyContext : SynchronizationContext
    {
        private readonly Queue<Action> _work = [];

        public bool HasWork
        {
            get
            {
                lock (_work)
                {
                    return _work.Count > 0;
                }
            }
        }

        public override void Post(SendOrPostCallback d, object? state)
        {
            lock (_work)
            {
                _work.Enqueue(() => d(state));
            }
        }

        public T Run<T>(Func<T> work)
        {
            SynchronizationContext? before = Current;
            SetSynchronizationContext(this);
            try
            {
                return work();
            }
            finally
            {
                SetSynchronizationContext(before);
            }
        }

        public void Resume()
        {
            while (HasWork)
            {
                _work.Dequeue()();
            }
        }
    }
}
