using System.Collections.Concurrent;
using StreamHouse.Contracts.Topics;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Registry.Payloads;

/// <summary>A schema that a batch needs.</summary>
/// <param name="Partition">The batch's partition. Each has its own retries.</param>
/// <param name="Key">The schema.</param>
/// <param name="Subject">The subject that lacks it. Null if all do.</param>
internal readonly record struct Miss(TopicPartition Partition, SchemaKey Key, string? Subject);

/// <summary>
/// Decides whether a schema that this server lacks is missing for certain. Another server may have registered it a moment ago, and a check cannot
/// wait. So the first miss starts a read of the metadata, and only a retry after that read is refused for good. Thread-safe.
/// </summary>
internal sealed class MissedSchemas(CatalogKeeper keeper, TimeProvider clock)
{
    private const int MissesMax = 10_000;

    // Producers retry much sooner. A later miss is not the same batch.
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<Miss, (Task<long> Read, long Since)> _misses = new();

    /// <summary>Notes that the catalog <paramref name="searched"/> lacks a schema.</summary>
    public bool IsCertain(Miss missing, Catalog searched)
    {
        if (keeper.IsComplete && searched.Revision == keeper.Current.Revision)
        {
            return true;
        }
        if (_misses.TryGetValue(missing, out (Task<long> Read, long Since) miss) && clock.GetElapsedTime(miss.Since) < KeptFor)
        {
            if (!miss.Read.IsCompleted)
            {
                return false;
            }
            if (searched.Revision >= miss.Read.Result)
            {
                // A read answers only one refusal, because the producer may register the schema next.
                return _misses.TryRemove(missing, out _);
            }
        }
        if (_misses.Count >= MissesMax)
        {
            _misses.Clear();
        }
        _misses[missing] = (ReadRevisionAsync(), clock.GetTimestamp());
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
