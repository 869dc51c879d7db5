using System.Collections.Concurrent;
using StreamHouse.Contracts.Topics;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Registry.Payloads;

/// <summary>
/// Decides whether a schema that this server lacks is missing for certain. Another server may have registered it a moment ago, and a check cannot
/// wait. So the first miss starts a read of the metadata, and only a retry after that read is refused for good. Thread-safe.
/// </summary>
internal sealed class MissedSchemas(CatalogKeeper keeper, TimeProvider clock)
{
    private const int MissesMax = 10_000;

    // Producers retry much sooner. A later miss is not the same batch.
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<(TopicPartition, SchemaKey), (Task<long> Read, long Since)> _misses = new();

    /// <summary>Notes a miss.</summary>
    /// <param name="partition">The batch's partition. Each has its own retries.</param>
    /// <param name="key">The missing schema.</param>
    /// <param name="searched">The catalog that lacks it.</param>
    public bool IsCertain(TopicPartition partition, SchemaKey key, Catalog searched)
    {
        if (keeper.IsComplete && searched.Revision == keeper.Current.Revision)
        {
            return true;
        }
        if (_misses.TryGetValue((partition, key), out (Task<long> Read, long Since) miss) && clock.GetElapsedTime(miss.Since) < KeptFor)
        {
            if (!miss.Read.IsCompleted)
            {
                return false;
            }
            if (searched.Revision >= miss.Read.Result)
            {
                // A read answers only one refusal, because the producer may register the schema next.
                return _misses.TryRemove((partition, key), out _);
            }
        }
        if (_misses.Count >= MissesMax)
        {
            _misses.Clear();
        }
        _misses[(partition, key)] = (ReadRevisionAsync(), clock.GetTimestamp());
        return false;
    }

    // No catalog reaches the revision of a failed read.
    private async Task<long> ReadRevisionAsync()
    {
        Task<Catalog> read = keeper.ReadAsync();
        await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return read.IsCompletedSuccessfully ? (await read).Revision : long.MaxValue;
    }
}
