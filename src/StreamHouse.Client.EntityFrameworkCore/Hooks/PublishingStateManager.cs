using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;
using StreamHouse.Client.Async;
using StreamHouse.Client.EntityFrameworkCore.Saving;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Hooks;

/// <summary>EF's change tracker, whose saves also insert the noted records. No code that walks over the tracker sees them.</summary>
internal sealed class PublishingStateManager(StateManagerDependencies dependencies) : StateManager(dependencies), IChangeWriter, IDisposable
{
    private List<IUpdateEntry> _records = [];
    private Saves? _saves;
    private bool? _hasAfterSave;

    public Saves Saves => _saves ??= new Saves(Context, this);

    public bool HasAfterSave => _hasAfterSave ??= Context.Database.IsRelational() && ((HeldInterceptors)Context.GetService<IInterceptors>()).HasAfterSave;

    public override int SaveChanges(bool acceptAllChangesOnSuccess) => Saves.OnSaving(isBlocking: true)
        ? SaveAsync(acceptAllChangesOnSuccess, default).GetAwaiter().GetResult()
        : base.SaveChanges(acceptAllChangesOnSuccess);

    public override Task<int> SaveChangesAsync(bool acceptAllChangesOnSuccess, CancellationToken cancellationToken = default) => Saves.OnSaving(isBlocking: false)
        ? SaveAsync(acceptAllChangesOnSuccess, Io.Of(cancellationToken))
        : base.SaveChangesAsync(acceptAllChangesOnSuccess, cancellationToken);

    public override void AcceptAllChanges()
    {
        base.AcceptAllChanges();
        _saves?.Notes.Accept();
    }

    public override void Clear(bool resetting)
    {
        if (resetting)
        {
            _saves?.OnEnded();
        }
        else
        {
            _saves?.OnClearing();
        }
        base.Clear(resetting);
    }

    public void Dispose() => _saves?.OnEnded();

    public async Task<int> WriteAsync(OutboxRecord[] rows, bool withChanges, Io io)
    {
        _records = rows.Length > 0 ? Context.EntriesOf(rows) : [];
        try
        {
            int saved = !withChanges ? 0
                : io.IsAsync ? await base.SaveChangesAsync(acceptAllChangesOnSuccess: false, io.Token).OffContext()
                : base.SaveChanges(acceptAllChangesOnSuccess: false);

            // Without changes, EF has written nothing.
            if (_records.Count > 0)
            {
                saved += io.IsAsync ? await SaveChangesAsync([], io.Token).OffContext() : SaveChanges([]);
            }
            return saved - rows.Length;
        }
        finally
        {
            _records = [];
        }
    }

    protected override int SaveChanges(IList<IUpdateEntry> entriesToSave) => base.SaveChanges(TakeRecords(entriesToSave));

    protected override Task<int> SaveChangesAsync(IList<IUpdateEntry> entriesToSave, CancellationToken cancellationToken = default) =>
        base.SaveChangesAsync(TakeRecords(entriesToSave), cancellationToken);

    private IList<IUpdateEntry> TakeRecords(IList<IUpdateEntry> changes) =>
        _records.Count == 0 ? changes : [.. changes, .. Interlocked.Exchange(ref _records, [])];

    private async Task<int> SaveAsync(bool accepts, Io io)
    {
        int saved = await Saves.SaveAsync(ChangedCount > 0, io).OffContext();
        if (accepts)
        {
            AcceptAllChanges();
        }
        return saved;
    }
}
