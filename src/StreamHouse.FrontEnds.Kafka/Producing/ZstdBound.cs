using System.Buffers.Binary;

namespace StreamHouse.FrontEnds.Kafka.Producing;

/// <summary>Bounds what zstd data expands to, by counting its blocks (RFC 8878). The size that a frame announces may be missing or false.</summary>
internal static class ZstdBound
{
    private const uint Magic = 0xFD2FB528;
    private const int BlockBytesMax = 128 << 10;
    private const int BlockHeaderBytes = 3;
    private const int RunLengthBlock = 1;
    private const int SingleSegmentFlag = 0x20;
    private const int ChecksumFlag = 0x04;
    private const int DictionaryFlags = 0x03;

    // 4 MiB. The decoder allocates the window.
    private const int WindowDescriptorMax = 12 << 3;

    /// <summary>Returns <see cref="int.MaxValue"/> unless the data is exactly one frame with a small window.</summary>
    public static long Of(ReadOnlySpan<byte> data)
    {
        if (data is not [_, _, _, _, byte flags, byte window, ..] || BinaryPrimitives.ReadUInt32LittleEndian(data) != Magic)
        {
            return int.MaxValue;
        }
        // A single segment has no window descriptor. Its size is its window.
        bool isSingleSegment = (flags & SingleSegmentFlag) != 0;
        int sizeBytes = flags >> 6 > 0 || isSingleSegment ? 1 << (flags >> 6) : 0;
        if ((flags & DictionaryFlags) != 0 || (isSingleSegment ? sizeBytes > sizeof(ushort) : window > WindowDescriptorMax))
        {
            return int.MaxValue;
        }

        int end = data.Length - ((flags & ChecksumFlag) != 0 ? sizeof(uint) : 0);
        int at = sizeof(uint) + (isSingleSegment ? 1 : 2) + sizeBytes;
        for (long bytes = BlockBytesMax; at + BlockHeaderBytes <= end; bytes += BlockBytesMax)
        {
            int header = data[at] | (data[at + 1] << 8) | (data[at + 2] << 16);
            at += BlockHeaderBytes + (((header >> 1) & 3) == RunLengthBlock ? 1 : header >> 3);
            if (header >> 3 > BlockBytesMax)
            {
                break;
            }
            if ((header & 1) != 0)
            {
                return at == end ? bytes : int.MaxValue;
            }
        }
        return int.MaxValue;
    }
}
