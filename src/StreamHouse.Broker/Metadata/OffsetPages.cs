using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Broker.Metadata;

/// <summary>The committed offsets of some whole groups, sorted by group.</summary>
/// <param name="Next">Where the next page begins. Null after the last one.</param>
public sealed record OffsetPage(IReadOnlyList<CommittedOffset> Offsets, string? Next);

/// <summary>Reads the offsets of all groups in pages. Their number has no limit, so all together may not fit into memory.</summary>
internal static class OffsetPages
{
    private const int PageOffsets = 10_000;

    /// <param name="from">Empty for the first page.</param>
    public static async Task<OffsetPage> ReadOffsetPageAsync(this IGroupStore store, string from, CancellationToken ct)
    {
        try
        {
            return await store.ListOffsetPageAsync(from, PageOffsets, ct);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidRequest && from.Length == 0)
        {
            // The leader of the metadata has version 0.6.
            return new OffsetPage(await store.ListOffsetsAsync(ct), null);
        }
    }

    /// <summary>Returns the offsets that are wanted, sorted by group.</summary>
    public static async Task<List<CommittedOffset>> FindOffsetsAsync(this IGroupStore store, Func<CommittedOffset, bool> isWanted, CancellationToken ct)
    {
        List<CommittedOffset> found = [];
        for (string? from = ""; from is not null;)
        {
            (IReadOnlyList<CommittedOffset> page, from) = await store.ReadOffsetPageAsync(from, ct);
            found.AddRange(page.Where(isWanted));
        }
        return found;
    }
}
