using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using StreamHouse.Client.Async;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>Commits a context's entities and its noted records, all or none.</summary>
internal sealed class Saves(DbContext db, IChangeWriter writer)
{
    private const int SavesInOneMax = 8;
    private const string Repeat = "Use a new context or call ChangeTracker.Clear, and repeat the work.";
    private const string SaveFirst = "The transaction has unsaved records, and the context has unsaved changes. Call SaveChanges first.";

    private IDbContextTransaction? _own, _broken;
    private OutboxLink? _toWake;
    private int _holds, _saves, _storedByCommit;
    private bool _isWriting, _hasWritten, _isSpoiled, _isSavingAsOne, _hasBegun, _wasBlocking;

    public Notes Notes { get; } = new(db);

    private bool HasTransaction => db.Database.CurrentTransaction is not null || Notes.Ambient is not null;

    public static Saves? Find(DbContext? db) => (db?.GetService<IStateManager>() as IChangeWriter)?.Saves;

    public static Saves Of(DbContext db) => Find(db) ?? throw OutboxLink.Missing(db);

    /// <summary>Notes a record. One that the code of a save publishes after its commit is stored at once, because no save may follow.</summary>
    public void Add(Task<OutboxRecord> row)
    {
        bool mayBeLate = _hasBegun && Notes.Count == 0 && !HasTransaction && db.GetService<IStateManager>().ChangedCount == 0;
        bool isLate = mayBeLate && CodeAroundSaves.IsAfterCommit(db, _wasBlocking) && !db.ChangeTracker.HasChanges();
        Notes.Add(row);
        if (isLate)
        {
            HoldAsync(() => SaveAsync(hasChanges: false, default), default).GetAwaiter().GetResult();
            Notes.Accept();
            Notes.FindLink().OnLate();
        }
    }

    /// <summary>Returns whether the save that begins needs more than EF does by itself.</summary>
    public bool OnSaving(bool isBlocking)
    {
        _hasBegun = true;
        _wasBlocking = isBlocking;
        return Notes.Count > 0 || _holds > 0 || _isSpoiled || _broken is not null || writer.HasAfterSave;
    }

    /// <summary>Runs below all overrides and interceptors, so a retry repeats none of them.</summary>
    public async Task<int> SaveAsync(bool hasChanges, Io io)
    {
        _hasWritten = false;
        ThrowIfUnsound();
        int saved = 0;
        try
        {
            // No lock of this save waits for the schema registry.
            OutboxRecord[] rows = await io.WaitAsync(Notes.ReadAsync(skipsWritten: false)).OffContext();
            if (HasTransaction)
            {
                saved = await JoinAsync(rows, withChanges: true, io).OffContext();
            }
            else if (hasChanges || rows.Length > 0)
            {
                // The commit is outside the retries. If only its response were lost, a retry would save and publish everything twice.
                saved = await io.RetryAsync(db, () => BeginAsync(() => db.WithoutSavepointsAsync(() => WriteAsync(rows, withChanges: true, io)), io))
                    .OffContext();
            }
            _hasWritten = _holds > 0 || writer.HasAfterSave;
            Notes.OnWritten();
            await (_hasWritten ? Task.CompletedTask : EndOwnAsync(commits: true, io)).OffContext();
        }
        catch
        {
            Notes.OnFailed();
            throw;
        }
        _saves++;
        return saved;
    }

    /// <summary>Runs all overrides and interceptors of a save in its transaction.</summary>
    public async Task<int> SaveAsOneAsync(CancellationToken ct)
    {
        // An override of the first overload could be the caller, and would then call itself without end.
        if (_isSavingAsOne)
        {
            return await db.SaveChangesAsync(acceptAllChangesOnSuccess: true, ct).OffContext();
        }
        _isSavingAsOne = true;
        try
        {
            return await HoldAsync(
                () => HasTransaction ? SaveAllAsync(ct) : db.Database.CreateExecutionStrategy().ExecuteAsync(AttemptAsync, ct).Unwrap(),
                Io.Of(ct)).OffContext();
        }
        finally
        {
            _isSavingAsOne = false;
        }
    }

    /// <summary>Keeps a save's own transaction open until the user's code has run, and adds the records that this code publishes.</summary>
    public async Task<int> HoldAsync(Func<Task<int>> work, Io io)
    {
        bool isOutermost = ++_holds == 1;
        try
        {
            int saved = await work().OffContext();
            if (isOutermost && _hasWritten && Notes.HasUnwritten && !Notes.HasUnsavedChanges)
            {
                Notes.OnStored(await (HasTransaction ? StoreAsync(io) : BeginAsync(() => StoreAsync(io), io)).OffContext());
            }
            if (isOutermost && _own is not null)
            {
                OwnTransactions.FailIfAborted(db);
                await EndOwnAsync(commits: true, io).OffContext();
            }
            return saved;
        }
        finally
        {
            if (--_holds == 0)
            {
                _hasWritten = false;
                await EndOwnAsync(commits: false, io).OffContext();
            }
        }
    }

    /// <summary>Stores the records that no save has stored, or fails. They stay until the commit has succeeded.</summary>
    public async Task OnCommittingAsync(Io io)
    {
        _storedByCommit = 0;
        if (_broken is not null || Notes.HasUnwritten)
        {
            ThrowIfUnsound();
        }
        if (Notes.HasUnwritten && !Notes.HasUnsavedChanges)
        {
            _storedByCommit = await StoreAsync(io).OffContext();
        }
        else if (Notes.HasUnwritten && Notes.AreOfTransaction)
        {
            throw new InvalidOperationException(SaveFirst);
        }
    }

    public void OnCommitted()
    {
        Notes.OnStored(_storedByCommit);
        Notes.OnCommitted();
        _toWake?.OnSaved();
        (_toWake, _storedByCommit) = (null, 0);
    }

    /// <summary>EF does not tell which savepoint a rollback goes to. So the records from before each one are stored, and the database decides.</summary>
    public async Task OnSavepointAsync(Io io)
    {
        if (_isWriting || !Notes.FollowStatements)
        {
            return;
        }
        if (Notes.HasUnsavedChanges)
        {
            throw new InvalidOperationException(SaveFirst);
        }
        Notes.OnStored(await StoreAsync(io).OffContext());
    }

    public void OnRolledBack()
    {
        if (!_isWriting)
        {
            Notes.DropRolledBack(isUndoneNow: true);
        }
    }

    /// <summary>Call it before the tracker is cleared. An override may do that after it has saved, and its later records stay.</summary>
    public void OnClearing()
    {
        _isSpoiled = false;
        if (!_hasWritten)
        {
            bool losesRecords = Notes.FollowStatements;
            _broken = losesRecords ? db.Database.CurrentTransaction : _broken;
            Notes.Clear(failsScope: losesRecords);
        }
    }

    public void OnEnded()
    {
        (_isSpoiled, _broken, _toWake) = (false, null, null);
        _hasBegun = false;
        Notes.End();
    }

    private void ThrowIfUnsound()
    {
        Notes.DropRolledBack();
        _broken = _broken == db.Database.CurrentTransaction ? _broken : null;
        string? fault = _broken is not null
            ? "This transaction lacks some of its records. A save has failed without a savepoint, or ChangeTracker.Clear has dropped them. Roll it back."
            : _isSpoiled ? $"A save has failed after the context accepted its changes. {Repeat}"
            : Notes.AreDoubtful ? $"The context has records of work that has failed or was rolled back. {Repeat}"
            : null;
        if (fault is not null)
        {
            throw new InvalidOperationException(fault);
        }
    }

    // The code after a save may publish a record together with a further change.
    private async Task<int> SaveAllAsync(CancellationToken ct)
    {
        int saved = await db.SaveChangesAsync(ct).OffContext();
        for (int saves = 1; saves < SavesInOneMax && _hasWritten && Notes.HasUnwritten && Notes.HasUnsavedChanges; saves++)
        {
            saved += await db.SaveChangesAsync(ct).OffContext();
        }
        return saved;
    }

    // It throws only a failure that the strategy may retry. Any other stays in the returned task.
    private async Task<Task<int>> AttemptAsync(CancellationToken ct)
    {
        (int Saves, int Notes, int Entities) before = (_saves, Notes.Count, db.GetService<IStateManager>().Count);
        Task<int> attempt = BeginAsync(() => SaveAllAsync(ct), Io.Of(ct));
        await attempt.EndOffContext();
        _isSpoiled |= !attempt.IsCompletedSuccessfully && _saves > before.Saves;
        await (before == (_saves, Notes.Count, db.GetService<IStateManager>().Count) ? attempt : Task.CompletedTask).OffContext();
        return attempt;
    }

    private async Task<int> StoreAsync(Io io)
    {
        ThrowIfUnsound();
        OutboxRecord[] rows = await io.WaitAsync(Notes.ReadAsync(skipsWritten: true)).OffContext();
        await JoinAsync(rows, withChanges: false, io).OffContext();
        return rows.Length;
    }

    private async Task<int> BeginAsync(Func<Task<int>> work, Io io)
    {
        _own = OwnTransactions.Add(db, await io.BeginAsync(db).OffContext());
        try
        {
            return await work().OffContext();
        }
        catch
        {
            await io.DisposeAsync(Interlocked.Exchange(ref _own, null)).EndOffContext();
            throw;
        }
    }

    // The caller may catch a failure and commit. That must leave no entity without its record, and nothing twice.
    private async Task<int> JoinAsync(OutboxRecord[] rows, bool withChanges, Io io)
    {
        try
        {
            return await WriteAsync(rows, withChanges, io).OffContext();
        }
        catch (Exception e) when (rows.Length > 0)
        {
            if (db.Database.CurrentTransaction is not { } transaction)
            {
                Notes.Ambient?.Rollback(e);
            }
            else if (!transaction.SupportsSavepoints || !db.Database.AutoSavepointsEnabled)
            {
                _broken = transaction;
            }
            throw;
        }
    }

    private async Task<int> WriteAsync(OutboxRecord[] rows, bool withChanges, Io io)
    {
        if (rows.Length > 0)
        {
            OutboxLink link = _toWake = Notes.FindLink();
            Notes.Ambient?.TransactionCompleted += (_, _) => link.OnSaved();
        }
        _isWriting = true;
        try
        {
            return await writer.WriteAsync(rows, withChanges, io).OffContext();
        }
        finally
        {
            _isWriting = false;
        }
    }

    private async Task EndOwnAsync(bool commits, Io io)
    {
        if (Interlocked.Exchange(ref _own, null) is not { } own)
        {
            return;
        }
        bool hasCommitted = false;
        try
        {
            await (commits ? io.CommitAsync(own) : Task.CompletedTask).OffContext();
            hasCommitted = commits;
        }
        finally
        {
            // The tracker does not learn of a rollback.
            _isSpoiled |= !hasCommitted && (_holds > 0 || !commits);
            await io.DisposeAsync(own).EndOffContext();
        }
    }
}
