using StreamHouse.Records;

namespace StreamHouse.Broker.Segments;

/// <summary>Verifies a segment in memory without copying it. <see cref="SegmentInspector"/> explains more, and takes longer.</summary>
public static class SegmentChecksums
{
    /// <summary>Returns what is wrong with an object, or null.</summary>
    public static string? FindDamage(string key, ReadOnlySpan<byte> content)
    {
        try
        {
            SegmentHeader header = SegmentHeader.Parse(content);
            SegmentFooter footer = SegmentFooter.Parse(content[^SegmentLayout.FooterBytes..], content.Length);
            ReadOnlySpan<byte> encoded = content.Slice((int)footer.TablePosition, footer.TableLength);
            footer.ThrowIfDamaged(encoded);
            SegmentTable table = SegmentTable.Parse(encoded, footer.TablePosition);
            foreach (SegmentSlice slice in table.Slices)
            {
                if (Crc32C.Compute(content.Slice((int)slice.Position, (int)slice.Length)) != slice.Crc
                    || Crc32C.Compute(content.Slice((int)slice.IndexPosition, slice.IndexEntries * SegmentLayout.IndexEntryBytes)) != slice.IndexCrc
                    || Crc32C.Compute(content.Slice((int)slice.SnapshotPosition, slice.SnapshotLength)) != slice.SnapshotCrc)
                {
                    return $"A checksum of {slice.TopicName}/{slice.Partition.Partition} at offset {slice.BaseOffset} does not match.";
                }
            }
            return SegmentKeys.TryParseObjectId(key, out Guid id) && id == header.ObjectId && id == table.ObjectId
                ? null
                : "It has the content of another object.";
        }
        catch (SegmentFormatException e)
        {
            return e.Message;
        }
    }
}
