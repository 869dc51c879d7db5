using System.Collections.Concurrent;
using System.Diagnostics;

namespace StreamHouse.Client.Schemas;

/// <summary>Remembers what was loaded, but no failure. Callers that ask at the same time share one load. Thread-safe.</summary>
/// <param name="entriesMax">A further entry evicts the oldest.</param>
/// <param name="lifetime">How long an entry counts. Null is for ever.</param>
/// <param name="load">Loads a value. No caller can cancel it, because others may wait for it.</param>
internal sealed class BoundedCache<TKey, TValue>(int entriesMax, TimeSpan? lifetime, Func<TKey, Task<TValue>> load)
    where TKey : notnull
{
    private readonly ConcurrentDictionary<TKey, Entry> _entries = new();
    private readonly Lock _gate = new();

    public ValueTask<TValue> GetAsync(TKey key, CancellationToken ct) => new((Find(key) ?? Add(key)).Loading.WaitAsync(ct));

    private Entry? Find(TKey key) => _entries.TryGetValue(key, out Entry? entry) && (!entry.Loading.IsCompleted
        || (entry.Loading.IsCompletedSuccessfully && (lifetime is null || Stopwatch.GetElapsedTime(entry.Since) < lifetime))) ? entry : null;

    private Entry Add(TKey key)
    {
        lock (_gate)
        {
            if (Find(key) is { } added)
            {
                return added;
            }
            if (!_entries.ContainsKey(key) && _entries.Count >= entriesMax)
            {
                // Failures go first. Otherwise records with unknown ids would evict the schemas in use.
                _entries.TryRemove(_entries.MinBy(pair => pair.Value.Loading.IsFaulted ? long.MinValue : pair.Value.Since));
            }
            return _entries[key] = new Entry(Task.Run(() => load(key)), Stopwatch.GetTimestamp());
        }
    }

    private sealed record Entry(Task<TValue> Loading, long Since);
}
