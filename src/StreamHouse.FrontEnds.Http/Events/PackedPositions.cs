using System.Buffers;
using System.Buffers.Text;
using StreamHouse.Records;

namespace StreamHouse.FrontEnds.Http.Events;

/// <summary>The short form of the positions in an <see cref="EventId"/>. See <c>docs/internals/formats.md</c>.</summary>
internal static class PackedPositions
{
    /// <summary>Begins the text, and names this version of it.</summary>
    public const char Sign = '~';

    // A run of one partition has two 32-bit and two 64-bit varints.
    private const int PositionBytesMax = 30;

    /// <param name="partitions">In ascending order.</param>
    /// <param name="positions">One for each partition.</param>
    /// <param name="output">Receives the text.</param>
    public static void Write(ReadOnlySpan<int> partitions, ReadOnlySpan<EventPosition> positions, IBufferWriter<byte> output)
    {
        byte[] packed = ArrayPool<byte>.Shared.Rent(partitions.Length * PositionBytesMax);
        int length = Pack(partitions, positions, packed);
        Span<byte> text = output.GetSpan(1 + Base64Url.GetEncodedLength(length));
        text[0] = (byte)Sign;
        output.Advance(1 + Base64Url.EncodeToUtf8(packed.AsSpan(0, length), text[1..]));
        ArrayPool<byte>.Shared.Return(packed);
    }

    /// <summary>Reads the text after the sign. Returns null if it is malformed.</summary>
    public static Dictionary<int, EventPosition>? Parse(ReadOnlySpan<char> text)
    {
        if (text.IsEmpty || !Base64Url.IsValid(text))
        {
            return null;
        }
        ReadOnlySpan<byte> packed = Base64Url.DecodeFromChars(text);
        Dictionary<int, EventPosition> positions = [];
        (long partition, long offset) = (0, 0);
        for (int at = 0; at < packed.Length;)
        {
            if (!Varint.TryRead(packed, ref at, out int skipped) || skipped < 0
                || !Varint.TryRead(packed, ref at, out int count) || count < 1
                || !Varint.TryRead(packed, ref at, out long epoch) || epoch < EventPosition.Unknown)
            {
                return null;
            }
            for (partition += skipped; count > 0; count--)
            {
                if (!Varint.TryRead(packed, ref at, out long difference) || partition > int.MaxValue)
                {
                    return null;
                }
                offset = unchecked(offset + difference);
                if (offset < EventPosition.Unknown)
                {
                    return null;
                }
                positions.Add((int)partition++, new EventPosition(offset, epoch));
            }
        }
        return positions;
    }

    private static int Pack(ReadOnlySpan<int> partitions, ReadOnlySpan<EventPosition> positions, Span<byte> packed)
    {
        (int at, int nextPartition, long offset) = (0, 0, 0);
        for (int first = 0, end = 0; first < partitions.Length; first = end)
        {
            long epoch = positions[first].Epoch;
            while (end < partitions.Length && partitions[end] - partitions[first] == end - first && positions[end].Epoch == epoch)
            {
                end++;
            }
            Varint.Write(packed, ref at, partitions[first] - nextPartition);
            Varint.Write(packed, ref at, end - first);
            Varint.Write(packed, ref at, epoch);
            foreach (EventPosition position in positions[first..end])
            {
                Varint.Write(packed, ref at, unchecked(position.Offset - offset));
                offset = position.Offset;
            }
            nextPartition = partitions[end - 1] + 1;
        }
        return at;
    }
}
