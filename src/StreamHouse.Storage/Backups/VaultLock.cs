using StreamHouse.Broker;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Storage.Backups;

/// <summary>
/// Keeps one run from deleting an object that another has just skipped. Runs may copy side by side, but one that prunes must be alone.
/// Each stores its lock and then lists the others, so at least one of two rivals sees the other. For one caller at a time.
/// </summary>
internal sealed class VaultLock(Vault vault, bool prunes, RecoveryContext context)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RenewInterval = TimeSpan.FromMinutes(1);

    private readonly string _prefix = $"{vault.ClusterId:D}/locks/";
    private string? _key;
    private (long Timestamp, DateTimeOffset Time) _storedAt;

    /// <summary>Whether the process has stood still for so long that others may have ignored the lock.</summary>
    public bool IsStale => Age >= Lifetime / 2;

    // The timestamp stands still while a machine sleeps.
    private TimeSpan Age => new(Math.Max(context.Clock.GetElapsedTime(_storedAt.Timestamp).Ticks, (context.Clock.GetUtcNow() - _storedAt.Time).Ticks));

    /// <summary>Stores the lock. Returns the key of a rival's lock, or null if there is none. Release it in both cases.</summary>
    public async Task<string?> TakeAsync(CancellationToken ct)
    {
        await StoreAsync(ct);

        // One page is one moment. Across two, a renewal could move a rival's lock out of sight.
        IReadOnlyList<StoredObject> locks = await vault.Store.ListAsync(_prefix, null, 1000, ct);
        DateTimeOffset now = locks.FirstOrDefault(found => found.Key == _key).LastModified;
        string? rival = null;
        foreach (StoredObject other in locks.Where(found => found.Key != _key && ObjectKey.IsValid(found.Key)))
        {
            if (now - other.LastModified >= Lifetime)
            {
                await TryDeleteAsync(other.Key);
            }
            else if (prunes || other.Key.StartsWith($"{_prefix}prune-", StringComparison.Ordinal))
            {
                rival = other.Key;
            }
        }
        return rival;
    }

    /// <summary>Renews the lock if that is due. Afterwards it holds for at least five minutes.</summary>
    /// <exception cref="BrokerException">The process has stood still for so long that others may have ignored the lock.</exception>
    public async Task KeepAsync(CancellationToken ct)
    {
        RequireFresh();
        Invariant.Check(_key is not null, "A lock is taken before it is renewed.");
        if (Age >= RenewInterval)
        {
            string former = _key!;
            await StoreAsync(ct);
            await TryDeleteAsync(former);
        }
    }

    public Task ReleaseAsync() => _key is null ? Task.CompletedTask : TryDeleteAsync(_key);

    public BrokerException Expired() => new(BrokerErrorCode.TimedOut, $"The lock in {vault.Store.Location} was not renewed in time.");

    private async Task StoreAsync(CancellationToken ct)
    {
        (long, DateTimeOffset) began = (context.Clock.GetTimestamp(), context.Clock.GetUtcNow());
        bool isRenewal = _key is not null;
        _key = $"{_prefix}{(prunes ? "prune" : "copy")}-{context.Random.NextGuid():N}.json";
        await vault.Store.EnsureAsync(_key, """{"version":1}"""u8.ToArray(), context.Clock, ct);

        // A renewal that arrives late leaves a time without a lock.
        _storedAt = isRenewal ? _storedAt : began;
        RequireFresh();
        _storedAt = began;
    }

    private void RequireFresh()
    {
        if (IsStale)
        {
            throw Expired();
        }
    }

    private async Task TryDeleteAsync(string key)
    {
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(5), context.Clock);
        try
        {
            await vault.Store.DeleteAsync(key, limit.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // It expires.
        }
    }
}
