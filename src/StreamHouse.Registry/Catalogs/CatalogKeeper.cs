using System.Security.Cryptography;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Schemas;

namespace StreamHouse.Registry.Catalogs;

/// <summary>Keeps this server's copy of the registry, and changes it. While the metadata is away, the last copy answers. Thread-safe.</summary>
/// <param name="store">The metadata.</param>
/// <param name="options">The limits.</param>
/// <param name="isShared">Whether other servers change the registry too.</param>
/// <param name="clock">The clock.</param>
internal sealed class CatalogKeeper(ISchemaStore store, RegistryOptions options, bool isShared, TimeProvider clock) : IDisposable
{
    /// <summary>How long a request that only reads waits for the newest changes.</summary>
    public static readonly TimeSpan ReadWaitMax = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _changing = new(1);
    private readonly Lock _gate = new();
    private Catalog _current = Catalog.Empty;
    private Task<Catalog> _running = Task.FromResult(Catalog.Empty);
    private Task<Catalog>? _next;
    private volatile bool _isLoaded;
    private bool _mayFollowLostRun = true;

    // A change without a response may still be committed. It stays in doubt until a later one succeeds.
    private volatile bool _isInDoubt;

    // The metadata has failed or kept a request waiting. Requests do not wait for it until it answers again.
    private volatile bool _isAway;

    /// <summary>Draws a number from the first bound up to, but not including, the second.</summary>
    public Func<int, int, int> Random { get; set; } = RandomNumberGenerator.GetInt32;

    public Catalog Current => Volatile.Read(ref _current);

    /// <summary>Whether requests use <see cref="Current"/> without a read, until the next read succeeds.</summary>
    public bool IsAway => _isAway;

    /// <summary>Whether <see cref="Current"/> is known to have every change.</summary>
    public bool IsComplete => _isLoaded && !isShared && !_isInDoubt;

    /// <summary>Returns a catalog with all changes that were committed before the call. Callers share their reads of the metadata.</summary>
    /// <exception cref="BrokerException">The metadata did not respond.</exception>
    public Task<Catalog> ReadAsync()
    {
        lock (_gate)
        {
            if (_next is null)
            {
                // All callers may stop waiting. The host must not get the failure as an unobserved exception.
                _next = ReadAfterAsync(_running);
                _ = _next.ContinueWith(
                    static read => read.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            }
            return _next;
        }
    }

    /// <summary>Like <see cref="ReadAsync"/>, but returns the last copy if the metadata is away. It fails only if there is none.</summary>
    public async ValueTask<Catalog> ReadIfPossibleAsync(CancellationToken ct)
    {
        if (IsComplete)
        {
            return Current;
        }
        Task<Catalog> read = ReadAsync();
        if (!_isLoaded)
        {
            return await read.WaitAsync(ct);
        }
        try
        {
            return _isAway ? Current : await read.WaitAsync(ReadWaitMax, clock, ct);
        }
        catch (Exception e) when (e is TimeoutException or BrokerException)
        {
            _isAway = true;
            return Current;
        }
    }

    /// <summary>Changes the registry. The change is in <see cref="Current"/> when the task completes.</summary>
    /// <param name="change">Decides on the changes from the newest catalog. It is called again if another server changes that meanwhile.</param>
    /// <param name="ct">Cancels the wait for earlier changes.</param>
    /// <param name="asksStore">Whether to read the metadata first. Otherwise the last copy may decide that nothing changes.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.TimedOut"/> if the metadata did not respond. The outcome is unknown.</exception>
    public async Task<T> ChangeAsync<T>(Func<Catalog, CatalogChanges, T> change, CancellationToken ct, bool asksStore = true)
    {
        await _changing.WaitAsync(ct);
        try
        {
            for (Catalog before = IsComplete || (_isLoaded && !asksStore) ? Current : await ReadAsync(); ; before = await ReadAsync())
            {
                ct.ThrowIfCancellationRequested();
                CatalogChanges changes = new(before.LastId, Random) { MayFollowLostRun = _mayFollowLostRun };
                T result = change(before, changes);
                if (changes.Documents.Count == 0 || await TryStoreAsync(before, changes))
                {
                    return result;
                }
            }
        }
        finally
        {
            _changing.Release();
        }
    }

    public void Dispose() => _changing.Dispose();

    /// <summary>Returns the catalog that changes lead to, unless it is too large. It stores nothing.</summary>
    public Catalog After(Catalog before, CatalogChanges changes)
    {
        Catalog.Builder builder = new(before);
        CatalogChanges.Apply(builder, changes.Documents);
        Catalog after = builder.Build(before.Revision + changes.Documents.Count, changes.LastId);
        if (after.Bytes > Math.Max(before.Bytes, options.BytesMax))
        {
            throw new RegistryException(
                RegistryError.NotPermitted, "The registry is full. Delete versions permanently, or raise the setting Registry:BytesMax.");
        }
        return after;
    }

    private async Task<bool> TryStoreAsync(Catalog before, CatalogChanges changes)
    {
        Catalog after = After(before, changes);
        try
        {
            if (!await store.TryChangeSchemasAsync(before.Revision, changes.LastId, changes.Documents, CancellationToken.None))
            {
                return false;
            }
        }
        catch (Exception e) when (e is IOException or BrokerException)
        {
            _isInDoubt = true;
            throw e as BrokerException ?? new BrokerException(BrokerErrorCode.TimedOut, $"The change may or may not be stored. {e.Message}", e);
        }
        Publish(before, after);
        (_isInDoubt, _mayFollowLostRun) = (false, changes.MayFollowLostRun);
        return true;
    }

    // A read that is already running may have missed a change, so callers share the one that follows it.
    private async Task<Catalog> ReadAfterAsync(Task running)
    {
        await running.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
        lock (_gate)
        {
            (_running, _next) = (_next!, null);
        }
        try
        {
            Catalog known = Current;
            Publish(known, await LoadAsync(known));
            (_isLoaded, _isAway) = (true, false);
            return Current;
        }
        catch (IOException e)
        {
            throw new BrokerException(BrokerErrorCode.TimedOut, $"The schema registry cannot be read now. {e.Message}", e);
        }
    }

    // Only the last page completes a catalog: a version may come on another page than its schema.
    private async Task<Catalog> LoadAsync(Catalog known)
    {
        SchemaPage page = await store.ReadSchemasAsync(known.Revision, CancellationToken.None);
        if (page.Revision <= known.Revision)
        {
            // An older revision means that the metadata was restored.
            return page.Revision == known.Revision ? known : await LoadAsync(Catalog.Empty);
        }
        Catalog.Builder builder = new(known);
        CatalogChanges.Apply(builder, page.Documents);
        while (page.Through < page.Revision)
        {
            page = await store.ReadSchemasAsync(page.Through, CancellationToken.None);
            CatalogChanges.Apply(builder, page.Documents);
        }
        return builder.Build(page.Revision, page.LastId);
    }

    // A slow read must not undo a newer change. If nothing has changed since it began, an older revision counts too: it may be a restore.
    private void Publish(Catalog known, Catalog next)
    {
        lock (_gate)
        {
            if (ReferenceEquals(_current, known) || _current.Revision < next.Revision)
            {
                Volatile.Write(ref _current, next);
            }
        }
    }
}
