using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client.Async;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Client.EntityFrameworkCore.Hooks;
using StreamHouse.Client.EntityFrameworkCore.Saving;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Receiving;

/// <summary>Runs a handler in one transaction with the rows that mark its records as handled. Thread-safe.</summary>
/// <param name="retention">How long the rows stay. Null follows the topic.</param>
internal sealed class Inbox<TContext>(TimeSpan? retention) : IRecordInbox
    where TContext : DbContext
{
    private const int SweptRowsMax = 1000, SweepIntervalMs = 60_000;
    private const long DayMs = 86_400_000, ForEverMs = long.MaxValue / 2;

    private readonly ConcurrentDictionary<string, (long KeptMs, long Due)> _topics = new();
    private long _sweepAt;

    public void AddTo(IServiceCollection services, Type handler)
    {
        HookedContext.Add(services, typeof(TContext));
        services.AddSingleton<IHostedService>(_ => new FactoryCheck(services, handler, typeof(TContext)));
    }

    public async Task HandleOnceAsync(
        IServiceProvider scope, IReadOnlyList<InboxDelivery> deliveries, Func<IReadOnlyList<int>, Task> handle, CancellationToken ct)
    {
        TContext db = scope.GetRequiredService<TContext>();
        bool isCalled = false;
        try
        {
            // A retry needs a new context and a new handler, which the next attempt brings. A context that ignores its options has no hooks.
            await (Saves.Find(db) is null ? db.WithoutRetriesAsync(Run) : Run()).OffContext();

            Task Run() => RunAsync(db, deliveries, Call, ct);
        }
        catch (Exception e) when (!isCalled)
        {
            throw new InboxUnavailableException(e);
        }

        Task Call(IReadOnlyList<int> fresh)
        {
            isCalled = true;
            return handle(fresh);
        }
    }

    // A queue keeps a record for up to 30 days longer than its topic does. Without the right to describe its settings, the topic shows none.
    private static long KeptMsOf(IReadOnlyDictionary<string, string> settings) =>
        !long.TryParse(settings.GetValueOrDefault("retention.ms"), CultureInfo.InvariantCulture, out long ms) ? 365 * DayMs
        : ms < 0 || settings.GetValueOrDefault("cleanup.policy") == "compact" ? ForEverMs
        : Math.Min(ms, ForEverMs) + (30 * DayMs);

    private async Task RunAsync(DbContext db, IReadOnlyList<InboxDelivery> deliveries, Func<IReadOnlyList<int>, Task> handle, CancellationToken ct)
    {
        db.Require<InboxRow>();
        InboxDelivery first = deliveries[0];
        long nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        long expiresMs = nowMs + ((long?)retention?.TotalMilliseconds ?? await FindKeptMsAsync(first, ct).OffContext());
        await SweepAsync(db, nowMs, ct).OffContext();
        try
        {
            List<int> fresh = await new InboxClaims(db, first.Group, [.. deliveries.Select(RecordIds.Of)]).TakeAsync(expiresMs, ct).OffContext();
            if (fresh.Count < deliveries.Count)
            {
                ClientMetrics.Handled(first.Partition, first.Group, "duplicate", deliveries.Count - fresh.Count);
            }
            if (fresh.Count > 0)
            {
                await handle(fresh).OffContext();

                // Only the user's code could catch a failure of a save and continue, so only that needs savepoints.
                Func<Task<int>> save = () => db.SaveAndPublishAsync(ct);
                await (CodeAroundSaves.Exists(db) ? save() : db.WithoutSavepointsAsync(save)).OffContext();
                OwnTransactions.FailIfAborted(db);
                await db.Database.CommitTransactionAsync(ct).OffContext();
            }
        }
        finally
        {
            await InboxClaims.EndTransactionAsync(db).EndOffContext();
        }
    }

    private async ValueTask<long> FindKeptMsAsync(InboxDelivery delivery, CancellationToken ct)
    {
        string topic = delivery.Partition.Topic;
        if (!_topics.TryGetValue(topic, out (long KeptMs, long Due) known) || Environment.TickCount64 >= known.Due)
        {
            TopicDetails details = await delivery.Client.Admin.GetTopicAsync(topic, ct).OffContext();
            _topics[topic] = known = (KeptMsOf(details.EffectiveConfig), Environment.TickCount64 + SweepIntervalMs);
        }
        return known.KeptMs;
    }

    // Deletes all expired rows, in portions. The next record may belong to another tenant's database, so it cannot continue.
    private async Task SweepAsync(DbContext db, long nowMs, CancellationToken ct)
    {
        long due = Volatile.Read(ref _sweepAt);
        if (Environment.TickCount64 < due || Interlocked.CompareExchange(ref _sweepAt, Environment.TickCount64 + SweepIntervalMs, due) != due)
        {
            return;
        }
        IQueryable<InboxRow> oldest = db.Rows<InboxRow>().Where(row => row.ExpiresMs <= nowMs).OrderBy(row => row.ExpiresMs).Take(SweptRowsMax);
        while (await oldest.MaxAsync(row => (long?)row.ExpiresMs, ct).OffContext() is { } through)
        {
            await db.Rows<InboxRow>().Where(row => row.ExpiresMs <= through).ExecuteDeleteAsync(ct).OffContext();
        }
    }
}
