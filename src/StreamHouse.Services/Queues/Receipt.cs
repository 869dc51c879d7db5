using System.Buffers.Binary;
using System.Buffers.Text;
using System.Numerics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Services.Queues;

/// <summary>
/// Names one delivery of a record. Its text ends with a checksum that covers the group. Otherwise a damaged receipt, or another group's, could
/// pass as the repeated acknowledgement of a finished record. The random holder protects the lock.
/// </summary>
internal readonly record struct Receipt(TopicPartition Partition, long Offset, long Holder)
{
    private const int PartitionAt = 16, OffsetAt = 20, HolderAt = 28, ChecksumAt = 36, Bytes = 40, Chars = 54;

    /// <summary>Returns null unless the text is a receipt of this group.</summary>
    public static Receipt? Parse(string text, string group)
    {
        if (text.Length != Chars || !Base64Url.IsValid(text, out int length) || length != Bytes)
        {
            return null;
        }
        Span<byte> bytes = stackalloc byte[Bytes];
        Base64Url.DecodeFromChars(text, bytes, out _, out length);
        Receipt receipt = new(
            new(new TopicId(new Guid(bytes[..PartitionAt])), BinaryPrimitives.ReadInt32BigEndian(bytes[PartitionAt..])),
            BinaryPrimitives.ReadInt64BigEndian(bytes[OffsetAt..]), BinaryPrimitives.ReadInt64BigEndian(bytes[HolderAt..]));
        bool isIntact = length == Bytes && BinaryPrimitives.ReadUInt32BigEndian(bytes[ChecksumAt..]) == ChecksumOf(bytes, group);
        return isIntact && receipt is { Partition.Partition: >= 0, Offset: >= 0 } ? receipt : null;
    }

    public string Format(string group)
    {
        Span<byte> bytes = stackalloc byte[Bytes];
        Partition.Topic.Value.TryWriteBytes(bytes);
        BinaryPrimitives.WriteInt32BigEndian(bytes[PartitionAt..], Partition.Partition);
        BinaryPrimitives.WriteInt64BigEndian(bytes[OffsetAt..], Offset);
        BinaryPrimitives.WriteInt64BigEndian(bytes[HolderAt..], Holder);
        BinaryPrimitives.WriteUInt32BigEndian(bytes[ChecksumAt..], ChecksumOf(bytes, group));
        return Base64Url.EncodeToString(bytes);
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> bytes, string group)
    {
        uint sum = uint.MaxValue;
        foreach (byte next in bytes[..ChecksumAt])
        {
            sum = BitOperations.Crc32C(sum, next);
        }
        foreach (char next in group)
        {
            sum = BitOperations.Crc32C(sum, next);
        }
        return sum;
    }
}
