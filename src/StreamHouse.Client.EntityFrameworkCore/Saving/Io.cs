using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>Lets <c>SaveChanges</c> and <c>SaveChangesAsync</c> share their code. The default blocks, and returns only completed tasks.</summary>
internal readonly record struct Io(bool IsAsync, CancellationToken Token)
{
    public static Io Of(CancellationToken ct) => new(IsAsync: true, ct);

    public Task<T> WaitAsync<T>(Task<T> task) => IsAsync ? task.WaitAsync(Token) : Task.FromResult(task.GetAwaiter().GetResult());

    public Task<int> RetryAsync(DbContext db, Func<Task<int>> work) => IsAsync
        ? db.Database.CreateExecutionStrategy().ExecuteAsync(_ => work(), Token)
        : Task.FromResult(db.Database.CreateExecutionStrategy().Execute(() => work().GetAwaiter().GetResult()));

    public Task<IDbContextTransaction> BeginAsync(DbContext db) =>
        IsAsync ? db.Database.BeginTransactionAsync(Token) : Task.FromResult(db.Database.BeginTransaction());

    public Task CommitAsync(IDbContextTransaction transaction) => IsAsync ? transaction.CommitAsync(Token) : Run(transaction.Commit);

    public Task DisposeAsync(IDbContextTransaction transaction) => IsAsync ? transaction.DisposeAsync().AsTask() : Run(transaction.Dispose);

    private static Task Run(Action action)
    {
        action();
        return Task.CompletedTask;
    }
}
