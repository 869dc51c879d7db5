using StreamHouse.Broker.Segments;
using static StreamHouse.Storage.Objects.StoreRequirement;

namespace StreamHouse.Storage.Objects;

/// <summary>Follows one small object from its first write to its deletion, and notes what the store does. See <see cref="StoreCheck"/>.</summary>
internal sealed class StoreProbe(IObjectStore store, string key)
{
    private const string OtherStore = "Use a store that supports this (docs/operate/stores.md).";
    private const int RangeStart = 3;
    private const int RangeBytes = 5;

    private static readonly TimeSpan CleaningMax = TimeSpan.FromSeconds(2);
    private static readonly byte[] Content = """{"probe":"safe to delete"}"""u8.ToArray();

    private BucketRetention _retention;

    public async Task<IReadOnlyList<StoreFinding>> RunAsync(CancellationToken ct)
    {
        bool isGone = false;
        try
        {
            StoreFinding put = await TryAsync(Put, PutAsync, ct);
            if (put.Verdict == StoreVerdict.Fails)
            {
                return [put];
            }
            StoreFinding get = await TryAsync(RangedGet, GetAsync, ct);
            StoreFinding list = await TryAsync(ListAfter, ListAsync, ct);
            StoreFinding versioning = await TryAsync(Versioning, ReadRetentionAsync, ct);
            StoreFinding again = await TryAsync(ConditionalPut, PutAgainAsync, ct);
            StoreFinding delete = await TryAsync(Delete, DeleteAsync, ct);
            isGone = delete.Verdict != StoreVerdict.Fails;

            // Recognizing the existing object needs the permission to read, so that failure would be reported twice.
            bool isConsequence = get.Verdict == StoreVerdict.Fails && again.Verdict == StoreVerdict.Fails && again.Advice == get.Advice;
            return isConsequence ? [put, get, list, delete, versioning] : [put, again, get, list, delete, versioning];
        }
        finally
        {
            if (!isGone)
            {
                await CleanAsync();
            }
        }
    }

    private static async Task<StoreFinding> TryAsync(string requirement, Func<CancellationToken, Task<StoreFinding>> step, CancellationToken ct)
    {
        try
        {
            return await step(ct);
        }
        catch (ObjectStoreException e)
        {
            StoreFinding failure = StoreFinding.Failure(requirement, e, OtherStore);
            return requirement == Versioning ? failure with { Verdict = StoreVerdict.Warning } : failure;
        }
    }

    private async Task<StoreFinding> PutAsync(CancellationToken ct)
    {
        await store.PutAsync(key, [Content], ct);
        return new(Put, StoreVerdict.Holds, "An object was stored.");
    }

    private async Task<StoreFinding> GetAsync(CancellationToken ct)
    {
        byte[] range = new byte[RangeBytes];
        int read = await store.ReadAsync(key, RangeStart, range, ct);
        return range.AsSpan(0, read).SequenceEqual(Content.AsSpan(RangeStart, RangeBytes))
            ? new(RangedGet, StoreVerdict.Holds, "A range of the object was read.")
            : new(RangedGet, StoreVerdict.Fails, $"A read of a range in {store.Location} returned other bytes than were stored.", OtherStore);
    }

    private async Task<StoreFinding> ListAsync(CancellationToken ct)
    {
        bool isRight = await store.ListAsync(key[..^2], key[..^1], 2, ct) is [var only] && only.Key == key && only.Bytes == Content.Length
            && await store.ListAsync(key[..^2], key, 2, ct) is [];
        return isRight
            ? new(ListAfter, StoreVerdict.Holds, "Listings show a new object at once, and start after a key.")
            : new(ListAfter, StoreVerdict.Fails, $"A listing of {store.Location} did not show the object that was just stored.", OtherStore);
    }

    private async Task<StoreFinding> PutAgainAsync(CancellationToken ct)
    {
        try
        {
            await store.PutAsync(key, [Content], ct);
        }
        catch (ObjectExistsException)
        {
            return store is not IBucket { ChecksBeforeWriting: true }
                ? new(ConditionalPut, StoreVerdict.Holds, "A second write of the same key was refused.")
                : new(
                    ConditionalPut, StoreVerdict.Warning,
                    $"Writes to {store.Location} are not conditional. The server looks for an existing object first, which is not atomic.",
                    "Start only one server after a restore or a move of the database, or use a store with conditional writes.");
        }

        // Ceph ignores the condition in a versioned bucket. A second write destroys nothing there, so the weaker protection needs no consent.
        if (_retention.KeepsVersions && store is IBucket { ChecksBeforeWriting: false } bucket && bucket.TryCheckBeforeWriting())
        {
            return await PutAgainAsync(ct);
        }
        return new(
            ConditionalPut, StoreVerdict.Fails,
            $"The {store.Location} ignores conditional writes: a second PUT with If-None-Match replaced the object.",
            "Use a store that refuses it. On S3, S3:CheckBeforeWrite=true accepts a weaker protection instead (docs/operate/stores.md).");
    }

    private async Task<StoreFinding> ReadRetentionAsync(CancellationToken ct)
    {
        _retention = store is IBucket bucket ? await bucket.ReadRetentionAsync(key, ct) : default;
        return _retention switch
        {
            { LocksObjects: true } => new(
                Versioning, StoreVerdict.Warning,
                $"The {store.Location} locks new objects (Object Lock or an immutability policy). Deleted records stay until their lock ends.",
                "Keep the lock's period short, and add a lifecycle rule that removes old versions."),
            { KeepsVersions: true, ExpiresVersions: false } => new(
                Versioning, StoreVerdict.Warning,
                $"The {store.Location} has versioning, and no rule for old versions is visible. Without one, deleting frees no space.",
                "Add a lifecycle rule that removes old versions and their delete markers, or turn versioning off."),
            { KeepsVersions: true } => new(Versioning, StoreVerdict.Holds, "The bucket has versioning, and a rule that removes old versions."),
            _ => new(Versioning, StoreVerdict.Holds, "No versioning and no lock was seen."),
        };
    }

    private async Task<StoreFinding> DeleteAsync(CancellationToken ct)
    {
        await store.DeleteAsync(key, ct);
        if (await store.ListAsync(key, null, 1, ct) is not [])
        {
            return new(Delete, StoreVerdict.Fails, $"'{key}' is still listed in {store.Location} after its deletion.", OtherStore);
        }
        try
        {
            if (_retention.KeepsVersions)
            {
                await ((IBucket)store).DeleteVersionsAsync(key, ct);
            }
            return new(Delete, StoreVerdict.Holds, "The object was deleted.");
        }
        catch (ObjectStoreException)
        {
            return new(Delete, StoreVerdict.Holds, $"The object was deleted. The bucket keeps an old version of '{key}'.");
        }
    }

    // A write that failed or was cancelled may still have stored the object.
    private async Task CleanAsync()
    {
        try
        {
            using CancellationTokenSource patience = new(CleaningMax);
            await store.DeleteAsync(key, patience.Token);
        }
        catch (Exception e) when (e is ObjectStoreException or OperationCanceledException)
        {
            // The findings name the cause already, and a leftover probe does no harm.
        }
    }
}
