using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Saving;

/// <summary>The records that a context has yet to save. Like its changes, they stay until it accepts them.</summary>
internal sealed class Notes(DbContext db)
{
    private readonly List<Task<OutboxRecord>> _rows = [];
    private (string? Connection, OutboxLink Link)? _found;
    private IDbContextTransaction? _transaction;
    private ScopeGuard? _scope;

    // Each counts notes from the first one on.
    private int _written, _tried, _beforeTransaction, _afterStatements;
    private bool _isUnaccepted, _hasFailed, _isDoubtful;

    public int Count => _rows.Count;

    /// <summary>Whether some have not been written, not even by a save that leaves its changes pending.</summary>
    public bool HasUnwritten => Count > _written;

    /// <summary>Whether some were noted in the context's present transaction.</summary>
    public bool AreOfTransaction => _transaction is not null && _transaction == db.Database.CurrentTransaction;

    /// <summary>Whether some may tell of work that was undone or given up. Nobody knows which, so none may be saved.</summary>
    public bool AreDoubtful => _isDoubtful || AreRolledBack;

    /// <summary>Whether the context has changes that no save has written.</summary>
    public bool HasUnsavedChanges => !_isUnaccepted && db.ChangeTracker.HasChanges();

    /// <summary>Whether some may tell of statements of the present transaction. EF knew of no change at their time, or there is none now.</summary>
    public bool FollowStatements => AreUndecided && (_afterStatements > _written || (Count > _tried && !AreDoubtful && !HasUnsavedChanges));

    /// <summary>The id of a transaction that was begun elsewhere. The context does not learn how it ends.</summary>
    public Guid? Borrowed { get; set; }

    public Transaction? Ambient => Transaction.Current ?? db.Database.GetEnlistedTransaction();

    private bool AreUndecided => AreOfTransaction || _scope is { HasFailed: false };

    private bool AreRolledBack => (_transaction is not null && !AreOfTransaction) || _scope?.HasFailed == true;

    public OutboxLink FindLink()
    {
        string? connection = db.Database.GetConnectionString();
        _found = _found is { } known && known.Connection == connection ? known : (connection, OutboxLink.Of(db));
        return _found.Value.Link;
    }

    public void Add(Task<OutboxRecord> row)
    {
        DropRolledBack();

        // It may be the repetition of a record that the failed save had.
        _isDoubtful |= _hasFailed || AreRolledBack;
        _beforeTransaction = _transaction is null && _scope is null ? Count : _beforeTransaction;
        if (db.Database.CurrentTransaction is { } transaction)
        {
            _transaction = transaction.TransactionId == Borrowed ? null : transaction;
        }
        else if (Ambient is { } ambient)
        {
            _scope = _scope?.Transaction == ambient ? _scope : new ScopeGuard(ambient);
            _scope.IsUnsaved = true;
        }
        _rows.Add(row);

        // The caller may be in the middle of an edit. Detecting changes now could delete an entity that is between two parents.
        if (AreUndecided && (_isUnaccepted || db.GetService<IStateManager>().ChangedCount == 0))
        {
            _afterStatements = Count;
        }
    }

    /// <summary>Returns their rows in order. Only a serializer that asks the registry completes later.</summary>
    public Task<OutboxRecord[]> ReadAsync(bool skipsWritten)
    {
        (_tried, _hasFailed) = (Count, false);
        return Task.WhenAll(_rows.Skip(skipsWritten ? _written : 0));
    }

    public void OnWritten()
    {
        (_written, _isUnaccepted) = (Count, true);
        _scope?.IsUnsaved = false;
    }

    /// <summary>The same save may follow. But once an entity is reloaded or detached, its record would be wrong.</summary>
    public void OnFailed()
    {
        _hasFailed = Count > 0;
        db.ChangeTracker.StateChanged -= OnStateChanged;
        db.ChangeTracker.StateChanged += OnStateChanged;
    }

    /// <summary>Forgets the written notes.</summary>
    public void Accept()
    {
        _rows.RemoveRange(0, _written);
        (_tried, _beforeTransaction) = (Math.Max(0, _tried - _written), Math.Max(0, _beforeTransaction - _written));
        _afterStatements = Math.Max(0, _afterStatements - _written);
        (_written, _isUnaccepted) = (0, false);
        Keep(Count);
    }

    /// <summary>Forgets the last notes, which are stored without a save.</summary>
    public void OnStored(int stored)
    {
        _scope?.IsUnsaved &= Count - stored > _written;
        Keep(Count - stored);
    }

    public void OnCommitted() => _transaction = AreOfTransaction ? null : _transaction;

    /// <summary>Drops the notes of a transaction that is undone. With pending changes, nobody knows whether they belong to those.</summary>
    /// <param name="isUndoneNow">Whether the present transaction has just been rolled back, wholly or to a savepoint.</param>
    public void DropRolledBack(bool isUndoneNow = false)
    {
        if (AreRolledBack || (isUndoneNow && AreOfTransaction))
        {
            _isDoubtful |= db.ChangeTracker.HasChanges();
            (_transaction, _scope) = (null, null);
            Keep(_isDoubtful ? Count : _beforeTransaction);
        }
    }

    /// <param name="failsScope">Whether a scope with unsaved records must still fail.</param>
    public void Clear(bool failsScope)
    {
        _scope = failsScope ? null : _scope;
        _isUnaccepted = false;
        Keep(0);
    }

    /// <summary>The context is disposed of, or returns to its pool.</summary>
    public void End()
    {
        int unsaved = (_transaction is null && _scope is null ? Count : _beforeTransaction) - _tried;
        if (unsaved > 0)
        {
            _found?.Link.OnUnsaved(unsaved);
        }
        Clear(failsScope: true);
    }

    private static bool IsPending(EntityState state) => state is EntityState.Added or EntityState.Modified or EntityState.Deleted;

    private void OnStateChanged(object? sender, EntityStateChangedEventArgs e) => _isDoubtful |= _hasFailed && IsPending(e.OldState) && !IsPending(e.NewState);

    private void Keep(int count)
    {
        _rows.RemoveRange(count, Count - count);
        _written = Math.Min(_written, count);
        _tried = Math.Min(_tried, count);
        _beforeTransaction = Math.Min(_beforeTransaction, count);
        _afterStatements = Math.Min(_afterStatements, count);
        if (count == 0)
        {
            _scope?.IsUnsaved = false;
            (_transaction, _scope, _hasFailed, _isDoubtful) = (null, null, false, false);
        }
    }
}
