using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>Counts the statements of one instance, and lets a test act right after one.</summary>
internal sealed class DatabaseHooks : DbCommandInterceptor, IDbTransactionInterceptor
{
    private Hook? _next;
    private int _statements;

    public int Statements => _statements;

    /// <summary>Runs an action after the next statement that contains a text.</summary>
    public void After(string text, Func<Task> action) => _next = new(text, action);

    public override async ValueTask<DbDataReader> ReaderExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, DbDataReader result, CancellationToken cancellationToken = default)
    {
        try
        {
            await RunAsync(command.CommandText);
            return result;
        }
        catch
        {
            await result.DisposeAsync();
            throw;
        }
    }

    public override async ValueTask<int> NonQueryExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, int result, CancellationToken cancellationToken = default)
    {
        await RunAsync(command.CommandText);
        return result;
    }

    public Task TransactionCommittedAsync(
        DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default) => RunAsync("COMMIT");

    public Task ReleasedSavepointAsync(
        DbTransaction transaction, TransactionEventData eventData, CancellationToken cancellationToken = default) => RunAsync("RELEASE");

    private Task RunAsync(string statement)
    {
        Interlocked.Increment(ref _statements);
        return _next is { } hook && statement.Contains(hook.Text, StringComparison.Ordinal)
            && Interlocked.CompareExchange(ref _next, null, hook) == hook ? hook.Action() : Task.CompletedTask;
    }

    private sealed record Hook(string Text, Func<Task> Action);
}
