using System.Runtime.CompilerServices;

namespace StreamHouse.Records;

/// <summary>
/// Checks the usual batch in one tight loop: its records are numbered from 0, and have no headers. It gives up on any other, valid or not, and
/// <see cref="RecordReader"/> then decides.
/// </summary>
internal static class PlainRecords
{
    private const int Unreadable = int.MinValue;

    /// <returns>True only if the reader would accept the records, and find the same facts.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static bool TryCheck(in RecordBatchView batch, ReadOnlySpan<byte> payload, out RecordBatchContent content)
    {
        content = default;
        (int at, int index, int keyless) = (0, 0, 0);
        (int earliest, int latest, int indexOfLatest) = (int.MaxValue, Unreadable, 0);
        for (; at < payload.Length; index++)
        {
            int end = Read(payload, ref at);
            end += at;

            // This skips the attributes.
            at++;
            int delay = Read(payload, ref at);
            if (delay == Unreadable || Read(payload, ref at) != index)
            {
                return false;
            }
            int keyBytes = Read(payload, ref at);
            keyless += keyBytes >>> 31;
            at += Math.Max(keyBytes, 0);
            int valueBytes = Read(payload, ref at);
            at += Math.Max(valueBytes, 0);
            if (keyBytes < -1 || valueBytes < -1 || (uint)at >= (uint)payload.Length || payload[at] != 0 || at + 1 != end)
            {
                return false;
            }

            // The next record then depends only on this one's length, so the processor can overlap the two.
            at = end;
            earliest = Math.Min(earliest, delay);
            if (delay > latest)
            {
                (latest, indexOfLatest) = (delay, index);
            }
        }
        long began = batch.BaseTimestamp;
        content = new RecordBatchContent(began + earliest, began + latest, indexOfLatest, keyless, payload.Length);
        return index > 0 && index == batch.RecordCount && index - 1 == batch.LastOffsetDelta && batch.BaseOffset == 0
            && !batch.IsLogAppendTime && content.MinTimestamp >= 0 && content.MaxTimestamp >= content.MinTimestamp;
    }

    // Reads a varint of up to three bytes. It calls nothing, so that the loop's numbers stay in registers.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Read(ReadOnlySpan<byte> payload, ref int at)
    {
        if ((uint)at >= (uint)payload.Length)
        {
            return Unreadable;
        }
        int bits = payload[at++];
        if (bits >= 1 << 7)
        {
            if ((uint)at >= (uint)payload.Length)
            {
                return Unreadable;
            }
            bits += (payload[at++] - 1) << 7;
            if (bits >= 1 << 14)
            {
                if ((uint)at >= (uint)payload.Length || payload[at] >= 1 << 7)
                {
                    return Unreadable;
                }
                bits += (payload[at++] - 1) << 14;
            }
        }
        return (bits >> 1) ^ -(bits & 1);
    }
}
