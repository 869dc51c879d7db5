using System.Buffers.Binary;
using System.Text;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Segments;

/// <summary>The slices of one segment object. Immutable.</summary>
public sealed class SegmentTable
{
    private readonly Dictionary<TopicPartition, SegmentSlice> _byPartition;

    private SegmentTable(Guid objectId, SegmentSlice[] slices, Dictionary<TopicPartition, SegmentSlice> byPartition)
    {
        ObjectId = objectId;
        Slices = slices;
        _byPartition = byPartition;
    }

    /// <summary>The object's id.</summary>
    public Guid ObjectId { get; }

    /// <summary>The slices in the order of their positions.</summary>
    public IReadOnlyList<SegmentSlice> Slices { get; }

    /// <summary>Returns a partition's slice, or null. An object has at most one slice per partition.</summary>
    public SegmentSlice? Find(TopicPartition partition) => _byPartition.GetValueOrDefault(partition);

    /// <summary>Returns the slice of a manifest row, or null. For a row of a branch, the table names the original topic.</summary>
    public SegmentSlice? Find(TopicPartition partition, long position)
    {
        SegmentSlice? found = Find(partition);
        for (int i = 0; found is null && i < Slices.Count && Slices[i].Position <= position; i++)
        {
            found = Slices[i].Position == position && Slices[i].Partition.Partition == partition.Partition ? Slices[i] : null;
        }
        return found;
    }

    internal static int EncodedBytes(IReadOnlyList<SegmentSlice> slices)
    {
        int bytes = SegmentLayout.TableHeadBytes;
        foreach (SegmentSlice slice in slices)
        {
            bytes = checked(bytes + SegmentLayout.TableEntryBytesMin + Encoding.UTF8.GetByteCount(slice.TopicName) + (slice.BatchEpochs.Count * 16));
        }
        return bytes;
    }

    internal static void Write(Span<byte> destination, Guid objectId, IReadOnlyList<SegmentSlice> slices)
    {
        objectId.TryWriteBytes(destination, bigEndian: true, out _);
        BinaryPrimitives.WriteInt32BigEndian(destination[16..], slices.Count);
        var writer = new SegmentTableWriter(destination[SegmentLayout.TableHeadBytes..]);
        foreach (SegmentSlice slice in slices)
        {
            writer.Write(slice);
        }
    }

    /// <summary>Parses a table whose checksum is correct. It still checks all values against the object's bounds.</summary>
    /// <exception cref="SegmentFormatException">The table contradicts itself or the object.</exception>
    internal static SegmentTable Parse(ReadOnlySpan<byte> source, long tablePosition)
    {
        if (source.Length < SegmentLayout.TableHeadBytes)
        {
            throw new SegmentFormatException($"Its table has {source.Length} bytes, fewer than the header of a table.");
        }
        var objectId = new Guid(source[..16], bigEndian: true);
        int count = BinaryPrimitives.ReadInt32BigEndian(source[16..]);
        source = source[SegmentLayout.TableHeadBytes..];
        if (count < 0 || count > source.Length / SegmentLayout.TableEntryBytesMin)
        {
            throw new SegmentFormatException($"Its table announces {(uint)count} slices, but is too small for them.");
        }
        var slices = new SegmentSlice[count];
        var byPartition = new Dictionary<TopicPartition, SegmentSlice>(count);
        var reader = new SegmentTableReader(source, tablePosition);
        long end = SegmentLayout.HeaderBytes;
        for (int i = 0; i < count; i++)
        {
            SegmentSlice slice = reader.Read();
            if (slice.Position < end)
            {
                throw new SegmentFormatException($"Its slice of partition {slice.Partition} at {slice.Position} overlaps the one before it.");
            }
            end = slice.Position + slice.Length;
            if (!byPartition.TryAdd(slice.Partition, slice))
            {
                throw new SegmentFormatException($"Its table has two slices of partition {slice.Partition}.");
            }
            slices[i] = slice;
        }
        reader.ThrowIfNotAtEnd();
        return new SegmentTable(objectId, slices, byPartition);
    }
}
