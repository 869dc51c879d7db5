using System.Collections.Concurrent;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Budgets;

namespace StreamHouse.Registry.Parsing;

/// <summary>A stored schema, parsed.</summary>
/// <param name="Parsed">The schema.</param>
/// <param name="Cost">The bytes that its parsing allocated. That is more than it keeps, and grows with the time that it took.</param>
/// <param name="CostWithReferences">The same with all schemas that it keeps alive.</param>
internal sealed record CachedSchema(ParsedSchema Parsed, long Cost, long CostWithReferences);

/// <summary>Keeps the recently used schemas parsed, in bounded memory. Thread-safe.</summary>
internal sealed class ParsedCache
{
    private static readonly long RecentCostMax = MemoryBudget.ParsedSchemas.Limit;

    private readonly Lock _gate = new();

    // When the recent ones cost too much, they become the older ones, and the former older ones are dropped.
    private volatile ConcurrentDictionary<StoredSchema, CachedSchema> _recent = new(), _older = new();
    private long _recentCost;

    public CachedSchema? Find(StoredSchema schema) =>
        _recent.TryGetValue(schema, out CachedSchema? found) ? found : _older.TryGetValue(schema, out found) ? Keep(schema, found) : null;

    /// <summary>Returns the entry, or an equal one that another thread has added first.</summary>
    public CachedSchema Keep(StoredSchema schema, CachedSchema entry)
    {
        lock (_gate)
        {
            if (_recentCost >= RecentCostMax)
            {
                (_older, _recent, _recentCost) = (_recent, new(), 0);
            }
            _recentCost += _recent.TryAdd(schema, entry) ? entry.CostWithReferences : 0;
            return _recent[schema];
        }
    }
}
