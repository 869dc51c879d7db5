using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Diagnostics.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Client.EntityFrameworkCore.Saving;

namespace StreamHouse.Client.EntityFrameworkCore.Hooks;

/// <summary>Runs the user's <c>SavedChanges</c> interceptors before the commit, so that the records which they publish join it.</summary>
internal sealed class HeldInterceptors(IServiceProvider services, IEnumerable<IInterceptor> injected, IEnumerable<IInterceptorAggregator> aggregators)
    : Interceptors(services, injected, aggregators)
{
    private static readonly ConcurrentDictionary<Type, bool> RunsAfterSave = new();

    private readonly IServiceProvider _services = services;
    private readonly IEnumerable<IInterceptor> _injected = injected;
    private bool? _hasAfterSave;
    private Holding? _holding;

    public bool HasAfterSave => _hasAfterSave ??= _injected
        .Concat(_services.GetRequiredService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.Interceptors ?? [])
        .Any(static interceptor => interceptor is ISaveChangesInterceptor && RunsAfterSave.GetOrAdd(interceptor.GetType(), OverridesSavedChanges));

    private bool HasAsyncOverride => OverrideFlow.AppliesTo(_services.GetRequiredService<ICurrentDbContext>().Context);

    public override TInterceptor? Aggregate<TInterceptor>()
        where TInterceptor : class => typeof(TInterceptor) == typeof(ISaveChangesInterceptor) && (HasAfterSave || HasAsyncOverride)
            ? (_holding ??= new Holding(base.Aggregate<ISaveChangesInterceptor>() ?? new Idle())) as TInterceptor
            : base.Aggregate<TInterceptor>();

    private static bool OverridesSavedChanges(Type interceptor) => interceptor.GetInterfaceMap(typeof(ISaveChangesInterceptor)).TargetMethods.Any(
        static method => method.Name.Contains(nameof(ISaveChangesInterceptor.SavedChanges), StringComparison.Ordinal)
            && method.DeclaringType!.Assembly != typeof(DbContext).Assembly);

    private sealed class Idle : SaveChangesInterceptor;

    private sealed class Holding(ISaveChangesInterceptor all) : ISaveChangesInterceptor
    {
        public int SavedChanges(SaveChangesCompletedEventData eventData, int result) =>
            Saves.Of(eventData.Context!).HoldAsync(() => Task.FromResult(all.SavedChanges(eventData, result)), default).GetAwaiter().GetResult();

        public ValueTask<int> SavedChangesAsync(SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken) => new(
            Saves.Of(eventData.Context!).HoldAsync(() => all.SavedChangesAsync(eventData, result, cancellationToken).AsTask(), Io.Of(cancellationToken)));

        public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result) => all.SavingChanges(eventData, result);

        public ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken)
        {
            OverrideFlow.OnBaseCall(eventData.Context!);
            return all.SavingChangesAsync(eventData, result, cancellationToken);
        }

        public void SaveChangesFailed(DbContextErrorEventData eventData) => all.SaveChangesFailed(eventData);

        public Task SaveChangesFailedAsync(DbContextErrorEventData eventData, CancellationToken cancellationToken) =>
            all.SaveChangesFailedAsync(eventData, cancellationToken);

        public void SaveChangesCanceled(DbContextEventData eventData) => all.SaveChangesCanceled(eventData);

        public Task SaveChangesCanceledAsync(DbContextEventData eventData, CancellationToken cancellationToken) =>
            all.SaveChangesCanceledAsync(eventData, cancellationToken);

        public InterceptionResult ThrowingConcurrencyException(ConcurrencyExceptionEventData eventData, InterceptionResult result) =>
            all.ThrowingConcurrencyException(eventData, result);

        public ValueTask<InterceptionResult> ThrowingConcurrencyExceptionAsync(
            ConcurrencyExceptionEventData eventData, InterceptionResult result, CancellationToken cancellationToken) =>
            all.ThrowingConcurrencyExceptionAsync(eventData, result, cancellationToken);
    }
}
