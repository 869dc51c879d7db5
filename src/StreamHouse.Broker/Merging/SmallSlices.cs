using System.Runtime.CompilerServices;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Merging;

/// <summary>
/// Lists the slices that one pass may merge, and notes in each partition where the next listing begins. Partitions share a query, unless they have
/// more slices than expected.
/// </summary>
/// <param name="level">The level that the pass writes.</param>
/// <param name="expectedRows">The most slices that a partition has gained since the last pass of this level.</param>
internal sealed class SmallSlices(MergeLevel level, int expectedRows, MergeOptions options, BrokerPorts ports)
{
    private const int PageRows = 1000;
    private const int SharedRowsMax = 16_384;
    private const int SharedPartitionsMax = 256;

    /// <summary>A partition also has the slices that the last pass has written or left, and those that are uploaded meanwhile.</summary>
    private const int SpareRows = 16;

    private readonly int _sharedPageRows = Math.Min(PageRows, expectedRows + SpareRows);

    /// <summary>Whether a partition had more slices than one pass takes.</summary>
    public bool HasFullPage { get; private set; }

    /// <summary>Returns the slices of the level below, for each partition in turn.</summary>
    public async IAsyncEnumerable<(MergedPartition Partition, List<SegmentRow> Rows)> ListAsync(
        IEnumerable<MergedPartition> partitions, [EnumeratorCancellation] CancellationToken ct)
    {
        int partitionsPerQuery = Math.Min(SharedPartitionsMax, SharedRowsMax / _sharedPageRows);
        foreach (MergedPartition[] some in partitions.Where(p => p.Writer.IsOpen).Chunk(partitionsPerQuery))
        {
            Listing[] listings = Array.ConvertAll(some, p => new Listing(p, p.Writer.Describe().TieredEndOffset, NeedsOnlyUploads(p)));
            ILookup<TopicPartition, SmallSlice>? pages = await TryListTogetherAsync(listings, ct);
            foreach (Listing listing in listings)
            {
                MergedPartition partition = listing.Partition;
                IReadOnlyList<SmallSlice> small = pages?[partition.Writer.Partition] is { } page && page.Count() < _sharedPageRows
                    ? Note(listing, SmallOnesOf(partition, page))
                    : await ListAloneAsync(listing with { HasOnlyUploads = false }, ct);

                // The lease row and the leader's next slices refer to slices with producer state by their base offsets.
                yield return (partition, [.. small.Where(s => s.Level == level - 1 && !s.HasProducerState).Select(s => s.Row)]);
            }
        }
    }

    /// <summary>The length from which a partition's slices are not merged.</summary>
    public int LargeBytesOf(MergedPartition partition)
    {
        // The uploads of quorum topics are small, to save the replicas' memory. Busy partitions would otherwise write every record once more.
        if (partition.Writer.Durability.IsReplicated)
        {
            return options.LargeSliceBytes / 8;
        }
        return ColdObjects.Awaits(partition.Writer.Config, ports.Objects.ColdChargeMin) ? options.LargeSliceBytes : options.FinalSliceBytes;
    }

    // Retention may have removed merged slices, so they are counted again before their number starts the last level.
    private bool NeedsOnlyUploads(MergedPartition partition) =>
        level == MergeLevel.First && !partition.MayBeBehind && partition.MergedOnce + 1 < options.MergedSlicesMax;

    private List<SmallSlice> SmallOnesOf(MergedPartition partition, IEnumerable<SmallSlice> slices)
    {
        int largeBytes = LargeBytesOf(partition);
        return [.. slices.Where(s => s.Level < MergeLevel.Last && s.Row.Length > 0 && s.Row.Length < largeBytes).OrderBy(s => s.Row.BaseOffset)];
    }

    private async Task<ILookup<TopicPartition, SmallSlice>?> TryListTogetherAsync(Listing[] listings, CancellationToken ct)
    {
        try
        {
            PageStart[] starts = Array.ConvertAll(listings, listing => listing.Start);
            return (await ports.Metadata.ListSlicesFromAsync(starts, _sharedPageRows, ct)).ToLookup(s => s.Row.Partition);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidRequest)
        {
            // A leader of the metadata that has an older version refuses the call.
            return null;
        }
    }

    private async Task<IReadOnlyList<SmallSlice>> ListAloneAsync(Listing listing, CancellationToken ct) => Note(
        listing,
        await ports.Metadata.ListSmallSlicesAsync(listing.Start.Partition, listing.Start.Offset, LargeBytesOf(listing.Partition), PageRows, ct));

    private IReadOnlyList<SmallSlice> Note(Listing listing, IReadOnlyList<SmallSlice> small)
    {
        MergedPartition partition = listing.Partition;
        bool isFull = small.Count == PageRows;
        long end = isFull ? small[^1].Row.EndOffset : listing.End;
        if (!listing.HasOnlyUploads)
        {
            partition.Cursor = small.Count > 0 ? small[0].Row.BaseOffset : end;
            partition.MergedOnce = small.Count(s => s is { Level: MergeLevel.First, HasProducerState: false });
        }
        if (level == MergeLevel.First)
        {
            partition.UploadsCursor = small.Where(s => s.Level == MergeLevel.Uploaded).Select(s => s.Row.BaseOffset).FirstOrDefault(end);
            partition.ListedEnd = listing.End;
            partition.MayBeBehind = isFull && small.Any(s => !s.HasProducerState);
            HasFullPage |= partition.MayBeBehind;
        }
        return small;
    }

    /// <param name="End">The committed end before the query.</param>
    /// <param name="HasOnlyUploads">Whether it begins after the slices that wait for their second merge.</param>
    private readonly record struct Listing(MergedPartition Partition, long End, bool HasOnlyUploads)
    {
        public PageStart Start => new(Partition.Writer.Partition, HasOnlyUploads ? Partition.UploadsCursor : Partition.Cursor);
    }
}
