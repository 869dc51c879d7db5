using StreamHouse.Broker.Metadata;

namespace StreamHouse.Storage.Metadata;

/// <summary>Runs transactions on one database. The implementation chooses threads and connections.</summary>
internal interface ISqlExecutor : IAsyncDisposable
{
    /// <summary>
    /// Runs <paramref name="work"/> in one write transaction. The task completes once the commit is durable. The work may run twice, but takes effect
    /// once.
    /// </summary>
    /// <exception cref="MetadataUnavailableException">The transaction failed, or its outcome is unknown.</exception>
    Task<T> WriteAsync<T>(Func<SqlSession, T> work, CancellationToken ct);

    /// <summary>Does the same for writes whose order matters. Writes with the same key take effect in call order.</summary>
    Task<T> WriteInOrderAsync<T>(string key, Func<SqlSession, T> work, CancellationToken ct) => WriteAsync(work, ct);

    /// <summary>Commits all slices of an object in a single statement, if the database can.</summary>
    /// <returns>False if nothing was changed. The caller must then run <see cref="CommitSql"/>.</returns>
    Task<bool> TryCommitAsync(ObjectCommit commit, CancellationToken ct) => Task.FromResult(false);

    /// <summary>Does the same for a change that lets disk space be freed. It succeeds on a full disk as long as a reserve lasts.</summary>
    /// <param name="work">The change.</param>
    /// <param name="ct">Cancels it.</param>
    /// <param name="sparing">Leaves half of the reserve to other changes, because there are many of this one.</param>
    Task<T> FreeAsync<T>(Func<SqlSession, T> work, CancellationToken ct, bool sparing = false) => WriteAsync(work, ct);

    /// <summary>Takes back the reserve that <see cref="FreeAsync"/> has used. Returns false if the disk has no room for it.</summary>
    bool TryRegainReserve() => true;

    /// <summary>Frees a part of that reserve for an object that lets larger ones be deleted. Returns false if only half of it is left.</summary>
    bool TryLendReserve() => false;

    /// <summary>Reserves disk space for <see cref="FreeAsync"/>, if the database is a local file.</summary>
    void FillReserve()
    {
    }

    /// <summary>Runs <paramref name="work"/> on one snapshot, which includes every completed write.</summary>
    Task<T> ReadAsync<T>(Func<SqlSession, T> work, CancellationToken ct);

    /// <summary>Runs a single statement that reads.</summary>
    Task<T> QueryAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => ReadAsync(work, ct);

    /// <summary>Runs a long read on one snapshot. It has a connection and a thread of its own, so that no other call waits for it.</summary>
    Task<T> ExportAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => ReadAsync(work, ct);

    /// <summary>Reports that the database has lost changes. This can only happen to a database on other machines.</summary>
    void Distrust(Exception cause)
    {
    }

    /// <summary>Completes with the cause if the database accepts no more writes from this process.</summary>
    Task<Exception> Failed { get; }
}
