using StreamHouse.Broker.Async;
using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts;
using StreamHouse.Records;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Replication.Copies;

/// <summary>An object whose ranges the holder takes from its own replicas. The body of the call has all other bytes.</summary>
internal sealed record CopyRecipe(CopyRow Copy, TailRange[] Ranges);

/// <summary>The reply to a <see cref="CopyRecipe"/>.</summary>
/// <param name="IsStored">See <see cref="CopyHolder.StoreAsync"/>. Null if the holder needs more bytes.</param>
/// <param name="Present">In that case, the bytes that it has from the start of each range.</param>
internal sealed record RecipeOutcome(bool? IsStored, long[] Present);

/// <summary>Both ends of a copy that is built from a recipe, so that a batch travels to each replica once.</summary>
internal static class CopyRecipes
{
    private const int AttemptsMax = 2;

    /// <summary>Returns whether the copy is stored, or null if the node needs the whole object.</summary>
    public static async Task<bool?> SendAsync(
        CopyRow copy, CopyContent content, Func<CopyRecipe, List<ReadOnlyMemory<byte>>, Task<RecipeOutcome>> call)
    {
        TailRange[] ranges = content.Replicated;
        try
        {
            for (int attempt = 0; attempt < AttemptsMax && ranges.Length > 0; attempt++)
            {
                RecipeOutcome outcome = await call(new(copy, ranges), content.Without(ranges));
                if (outcome.IsStored is not null)
                {
                    return outcome.IsStored;
                }
                ranges = [.. ranges.Zip(outcome.Present, static (range, bytes) => range with { Bytes = bytes }).Where(static r => r.Bytes > 0)];
            }
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidRequest)
        {
            // The node has an older version.
        }
        return null;
    }

    /// <param name="store">Stores the verified pieces. They are valid until its task ends.</param>
    public static async Task<RecipeOutcome> BuildAsync(
        CopyRecipe recipe, ReadOnlyMemory<byte> sent, IReplicaTails? tails, Func<List<ReadOnlyMemory<byte>>, Task<bool>> store)
    {
        List<TailEntry>[] taken = tails is null ? [] : await TaskWaits.AllAsync(recipe.Ranges.Select(tails.TakeAsync));
        try
        {
            long[] present = Array.ConvertAll(taken, static batches => batches.Sum(static entry => (long)entry.Batch.Length));
            if (present.Sum() + sent.Length != recipe.Copy.Bytes)
            {
                return new(null, present);
            }
            List<ReadOnlyMemory<byte>> pieces = Assemble(recipe.Ranges, taken, sent);
            uint checksum = pieces.Aggregate(0u, static (crc, piece) => Crc32C.Append(crc, piece.Span));
            return new(checksum == recipe.Copy.Checksum ? await store(pieces) : null, []);
        }
        finally
        {
            Array.ForEach(taken, static batches => batches.ForEach(static entry => entry.Release()));
        }
    }

    private static List<ReadOnlyMemory<byte>> Assemble(TailRange[] ranges, List<TailEntry>[] taken, ReadOnlyMemory<byte> sent)
    {
        List<ReadOnlyMemory<byte>> pieces = [];
        long position = 0;
        foreach ((TailRange range, List<TailEntry> batches) in ranges.Zip(taken))
        {
            int gap = (int)(range.Position - position);
            pieces.Add(sent[..gap]);
            pieces.AddRange(batches.Select(static entry => entry.Batch));
            sent = sent[gap..];
            position = range.Position + range.Bytes;
        }
        pieces.Add(sent);
        return pieces;
    }
}
