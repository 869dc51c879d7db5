using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using StreamHouse.Client.Async;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>
/// Saves a context's entities. Their changes stay pending until the commit, so that a retry writes them again. A context with an override or an
/// interceptor gets an ordinary save instead, because such code reads generated ids and saves again.
/// </summary>
internal sealed class EntitySave(DbContext db)
{
    private static readonly ConcurrentDictionary<Type, bool> Overriding = new();

    private readonly bool _isOrdinary = Overriding.GetOrAdd(db.GetType(), Overrides)
        || db.GetService<IInterceptors>().Aggregate<ISaveChangesInterceptor>() is not null;

    private Exception? _failure;
    private bool _hasAdded;

    /// <summary>Whether the tracker takes changes for saved. It does not learn of a rollback.</summary>
    public bool HasAccepted { get; private set; }

    /// <summary>Whether another attempt would write each entity and each record once.</summary>
    public bool IsRepeatable => !HasAccepted && !_hasAdded;

    public async Task<int> WriteAsync(CancellationToken ct)
    {
        db.ChangeTracker.Tracked += OnTracked;
        db.ChangeTracker.StateChanged += OnStateChanged;
        db.SaveChangesFailed += OnFailed;
        db.SavedChanges += OnSaved;
        try
        {
            Task<int> saving = _isOrdinary ? db.SaveChangesAsync(ct)
                : db.WithoutSavepointsAsync(() => db.SaveChangesAsync(acceptAllChangesOnSuccess: false, ct));
            int saved = await saving.OffContext();

            // An override may have caught the failure. The records must not commit without their entities.
            if (_failure is not null)
            {
                ExceptionDispatchInfo.Throw(_failure);
            }
            return saved;
        }
        finally
        {
            db.ChangeTracker.Tracked -= OnTracked;
            db.ChangeTracker.StateChanged -= OnStateChanged;
            db.SaveChangesFailed -= OnFailed;
            db.SavedChanges -= OnSaved;
        }
    }

    public void Complete()
    {
        if (!_isOrdinary)
        {
            db.ChangeTracker.AcceptAllChanges();
        }
    }

    private static bool Overrides(Type context) =>
        context.GetMethods().Any(method => method.Name == nameof(DbContext.SaveChangesAsync) && method.DeclaringType != typeof(DbContext));

    private static bool IsPending(EntityState state) => state is EntityState.Added or EntityState.Modified or EntityState.Deleted;

    private void OnTracked(object? sender, EntityTrackedEventArgs e) => _hasAdded |= !e.FromQuery;

    private void OnStateChanged(object? sender, EntityStateChangedEventArgs e) => HasAccepted |= IsPending(e.OldState) && !IsPending(e.NewState);

    private void OnFailed(object? sender, SaveChangesFailedEventArgs e) => _failure = e.Exception;

    private void OnSaved(object? sender, SavedChangesEventArgs e) => _failure = null;
}
