using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Reading;

/// <summary>How far one fetch has read a partition from objects.</summary>
/// <param name="index">The partition's place in the request.</param>
/// <param name="source">The partition.</param>
/// <param name="wanted">The offset and the limit of the request.</param>
/// <param name="fetch">The response so far.</param>
internal sealed class ObjectRead(int index, IFetchSource source, FetchPartition wanted, PartitionFetch fetch)
{
    public int Index => index;

    public IFetchSource Source => source;

    public FetchPartition Wanted => wanted;

    /// <summary>The response so far, or the refusal that replaces an empty one.</summary>
    public PartitionFetch Fetch { get; set; } = fetch;

    /// <summary>The next offset to read.</summary>
    public long Offset => wanted.Offset + Fetch.Records;

    /// <summary>The read stops here. Otherwise a reader that is as fast as the producers would get each response late.</summary>
    public long End { get; private set; } = EndOf(source, fetch);

    /// <summary>The number of slices that have added records.</summary>
    public int Slices { get; set; }

    /// <summary>Whether the partition's cached rows were dropped once, because an object was missing or damaged.</summary>
    public bool IsRefreshed { get; set; }

    /// <summary>Whether the next round may read on.</summary>
    public bool IsOpen { get; set; }

    /// <summary>Includes the slices that were committed meanwhile.</summary>
    public void Extend() => End = EndOf(source, Fetch);

    private static long EndOf(IFetchSource source, PartitionFetch fetch) => Math.Min(source.Describe().TieredEndOffset, fetch.ReadEnd);
}
