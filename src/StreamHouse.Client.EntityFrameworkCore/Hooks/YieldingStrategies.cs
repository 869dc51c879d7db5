using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Client.EntityFrameworkCore.Saving;

namespace StreamHouse.Client.EntityFrameworkCore.Hooks;

/// <summary>
/// Suspends a retrying execution strategy in <see cref="OwnTransactions"/>, which it would refuse. EF's own way to suspend it would also turn off the
/// retries of all other contexts that the user's code calls.
/// </summary>
internal sealed class YieldingStrategies(IServiceProvider services, IDbContextOptions options, ICurrentDbContext current)
    : OwnTransactions, IExecutionStrategyFactory
{
    private static readonly ConcurrentDictionary<Type, ObjectFactory> Providers = new();

    private readonly IExecutionStrategyFactory _replaced = CreateReplaced(services, options.Extensions.First(static part => part.Info.IsDatabaseProvider));

    public IExecutionStrategy Create()
    {
        IExecutionStrategy strategy = _replaced.Create();
        return strategy is ExecutionStrategy ? new Yielding(strategy, this, current.Context) : strategy;
    }

    private static IExecutionStrategyFactory CreateReplaced(IServiceProvider services, IDbContextOptionsExtension provider) =>
        (IExecutionStrategyFactory)Providers.GetOrAdd(provider.GetType(), static (_, asked) => FindFactory(asked), provider)(services, null);

    private static ObjectFactory FindFactory(IDbContextOptionsExtension provider)
    {
        ServiceCollection own = [];
        provider.ApplyServices(own);
        return ActivatorUtilities.CreateFactory(own.Last(static s => s.ServiceType == typeof(IExecutionStrategyFactory)).ImplementationType!, []);
    }

    private sealed class Yielding(IExecutionStrategy retrying, OwnTransactions own, DbContext db) : IExecutionStrategy
    {
        public bool RetriesOnFailure => !own.IsOpen(db) && retrying.RetriesOnFailure;

        public TResult Execute<TState, TResult>(
            TState state, Func<DbContext, TState, TResult> operation, Func<DbContext, TState, ExecutionResult<TResult>>? verifySucceeded) =>
            own.IsOpen(db) ? operation(db, state) : retrying.Execute(state, operation, verifySucceeded);

        public Task<TResult> ExecuteAsync<TState, TResult>(
            TState state, Func<DbContext, TState, CancellationToken, Task<TResult>> operation,
            Func<DbContext, TState, CancellationToken, Task<ExecutionResult<TResult>>>? verifySucceeded, CancellationToken cancellationToken = default) =>
            own.IsOpen(db) ? operation(db, state, cancellationToken) : retrying.ExecuteAsync(state, operation, verifySucceeded, cancellationToken);
    }
}
