using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Segments;

/// <summary>Identifies an object to read from.</summary>
/// <param name="Id">The object's id.</param>
/// <param name="Key">The object's key in the store.</param>
/// <param name="Bytes">The object's size.</param>
internal readonly record struct SegmentSource(Guid Id, string Key, long Bytes)
{
    /// <summary>The topic that pays for the reads. Null if the reader wants no particular slice.</summary>
    public TopicId? Payer { get; private init; }

    /// <summary>Whether to read the smallest blocks, because the reader would not use the rest of a usual one.</summary>
    public bool IsNarrow { get; init; }

    public static SegmentSource Of(SegmentRow row) => new(row.ObjectId, row.Key, row.ObjectBytes) { Payer = row.Partition.Topic };

    public BrokerException Damaged(string what, Exception? inner = null) =>
        new(BrokerErrorCode.DataDamaged, $"Object '{Key}' is damaged. {what}", inner);
}
