namespace StreamHouse.Client;

/// <summary>The order of a search.</summary>
public enum RecordOrder
{
    /// <summary>The newest records first.</summary>
    Newest,

    /// <summary>The oldest records first.</summary>
    Oldest,

    /// <summary>New records as they arrive. The search never ends.</summary>
    Live,
}

/// <summary>How the server turns values into JSON. It ignores the choice for a topic whose values have masks.</summary>
public enum ValueDecoding
{
    /// <summary>By the topic's schema. Without one, maps and arrays of MessagePack are recognized.</summary>
    Automatic,

    /// <summary>Not at all: values are the stored bytes.</summary>
    None,

    /// <summary>As MessagePack.</summary>
    MessagePack,
}

/// <summary>Which records to find. A record must meet every condition that is set. Conditions see it after decoding and masking.</summary>
/// <param name="Topic">The topic's name.</param>
public sealed record RecordQuery(string Topic)
{
    /// <summary>At most 256 partitions. Empty means all.</summary>
    public IReadOnlyList<int> Partitions { get; init; } = [];

    /// <summary>The order. Partitions are merged by the time of their records, 256 at a time.</summary>
    public RecordOrder Order { get; init; }

    /// <summary>The offset at which to begin in each partition.</summary>
    public long? Offset { get; init; }

    /// <summary>The earliest time of a record.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Each partition ends before its first record with this time or a later one.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>Text that the key contains.</summary>
    public string? Key { get; init; }

    /// <summary>The name of a header, or <c>name=text</c> for a header that contains the text.</summary>
    public string? Header { get; init; }

    /// <summary>Text that the value contains.</summary>
    public string? Text { get; init; }

    /// <summary>A JSON path that exists in the value, or a comparison such as <c>$.order.total &gt;= 100</c>.</summary>
    public string? JsonPath { get; init; }

    /// <summary>A regular expression that matches in the value. Backreferences and lookarounds are refused.</summary>
    public string? Regex { get; init; }

    /// <summary>Whether the key must equal <see cref="Key"/>.</summary>
    public bool ExactKey { get; init; }

    /// <summary>Whether all conditions but <see cref="JsonPath"/> match in upper and lower case.</summary>
    public bool IgnoreCase { get; init; }

    /// <summary>How values are turned into JSON.</summary>
    public ValueDecoding Decoding { get; init; }

    /// <summary>The most records of a page: 1 to 500.</summary>
    public int Limit { get; init; } = 50;

    /// <summary>The key, the value and the headers of a record are each cut at this size: 1 byte to 1 MiB.</summary>
    public int BytesMax { get; init; } = 16 * 1024;

    /// <summary>The <see cref="RecordPage.Cursor"/> at which to continue a search with the same conditions.</summary>
    public string? Cursor { get; init; }
}

/// <summary>A page of a search.</summary>
/// <param name="Records">The matches. May be empty although the search continues.</param>
/// <param name="Cursor">Continues the search. Null when it is complete.</param>
/// <param name="Scanned">The offsets that this page has passed.</param>
/// <param name="Remaining">The offsets that are left in the partitions that the search has begun.</param>
/// <param name="PartitionsLeft">The partitions that the search has not begun.</param>
/// <param name="PartlySearched">Values that were too large to be searched completely. A later page may count one again.</param>
public sealed record RecordPage(
    IReadOnlyList<BrowsedRecord> Records, string? Cursor, long Scanned, long Remaining, int PartitionsLeft, long PartlySearched);
