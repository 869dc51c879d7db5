using System.Runtime.CompilerServices;

namespace StreamHouse.Broker.Segments;

/// <summary>Lists, reads and stores whole objects.</summary>
public static class WholeObjects
{
    private const int PageObjects = 1000;
    private const int ReadBytesMax = 8 << 20;
    private static readonly TimeSpan StillMax = TimeSpan.FromSeconds(60);

    /// <summary>Lists all objects of a prefix in key order, a page at a time.</summary>
    public static async IAsyncEnumerable<StoredObject> ListAllAsync(this IObjectStore store, string prefix, [EnumeratorCancellation] CancellationToken ct)
    {
        string? after = null;
        do
        {
            IReadOnlyList<StoredObject> page = await store.ListAsync(prefix, after, PageObjects, ct);
            foreach (StoredObject stored in page)
            {
                yield return stored;
            }
            after = page.Count == PageObjects ? page[^1].Key : null;
        }
        while (after is not null);
    }

    /// <summary>Reads an object from its start until it ends or the destination is full. Returns 0 for a missing object.</summary>
    public static async Task<int> LoadAsync(this IObjectStore store, string key, Memory<byte> destination, CancellationToken ct)
    {
        int length = 0, read;
        try
        {
            do
            {
                length += read = await store.ReadAsync(key, length, destination.Slice(length, Math.Min(ReadBytesMax, destination.Length - length)), ct);
            }
            while (read == ReadBytesMax && length < destination.Length);
            return length;
        }
        catch (ObjectNotFoundException)
        {
            return 0;
        }
    }

    /// <summary>Stores an object whose key always has this content. It gives up after a minute without progress.</summary>
    /// <returns>False if the store had it already.</returns>
    public static async Task<bool> EnsureAsync(
        this IObjectStore store, string key, ReadOnlyMemory<byte> content, TimeProvider clock, CancellationToken ct)
    {
        using ProgressLimit limit = new(StillMax, clock, next: null, ct);
        try
        {
            await store.PutAsync(key, [content], limit, limit.Token);
            return true;
        }
        catch (ObjectExistsException)
        {
            // An earlier attempt has stored it.
            return false;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new ObjectStoreException($"{store.Location} took nothing of '{key}' for a minute.") { IsTransient = true };
        }
    }
}
