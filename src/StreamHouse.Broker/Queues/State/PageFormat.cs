using System.Buffers.Binary;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Records;

namespace StreamHouse.Broker.Queues.State;

/// <summary>Encodes the ranges of a page. See docs/internals/formats.md.</summary>
internal static class PageFormat
{
    private const byte Magic = (byte)'Q';
    private const byte Version = 1;
    private const int RangeBytesMax = 32;
    private const int HashFollows = 2;

    public static byte[] Write(QueuePage page)
    {
        if (page.Ranges.Count == 0)
        {
            return [];
        }
        Span<byte> bytes = stackalloc byte[2 + (page.Ranges.Count * RangeBytesMax)];
        (bytes[0], bytes[1]) = (Magic, Version);
        (int at, long end, long due) = (2, page.Number * QueuePage.Offsets, 0);
        foreach (ref readonly QueueRange range in page.Span)
        {
            bytes[at++] = (byte)((int)range.State | ((range.HasKey ? HashFollows : (int)range.Key) << 3) | ((int)range.Cause << 5));
            Varint.Write(bytes, ref at, range.First - end);
            Varint.Write(bytes, ref at, range.Count);
            Varint.Write(bytes, ref at, range.Deliveries);
            if (range.HasKey)
            {
                BinaryPrimitives.WriteUInt64LittleEndian(bytes[at..], range.Key);
                at += sizeof(ulong);
            }
            if (range.State == RangeState.Ready)
            {
                Varint.Write(bytes, ref at, range.Time - due);
                due = range.Time;
            }
            else if (range.State == RangeState.Held)
            {
                Varint.Write(bytes, ref at, range.Holder);
                Varint.Write(bytes, ref at, range.LockMs);
            }
            end = range.End;
        }
        return bytes[..at].ToArray();
    }

    /// <summary>Reads a page into a list, which it clears first. Held ranges get a fresh lock.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.DataDamaged"/>.</exception>
    public static void Read(StoredPage page, QueueTime now, List<QueueRange> ranges)
    {
        ranges.Clear();
        byte[] bytes = page.Ranges;
        (int at, long end, long due) = (2, page.Number * QueuePage.Offsets, 0);
        long pageEnd = end + QueuePage.Offsets;
        Require(bytes is [Magic, Version, ..]);
        while (at < bytes.Length)
        {
            int tag = bytes[at++];
            long first = end + Next(0, pageEnd - end);
            QueueRange range = new(first, (int)Next(1, pageEnd - first), (RangeState)(tag & 7))
            {
                Deliveries = (byte)Next(0, byte.MaxValue),
                Key = (ulong)(tag >> 3) & 3,
                Cause = (RejectCause)(tag >> 5),
            };
            Require(range.IsOpen || range.State == RangeState.Dead);
            if (range.HasKey)
            {
                Require(range.Count == 1 && at + sizeof(ulong) <= bytes.Length);
                range = range with { Key = BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(at)) };
                at += sizeof(ulong);
            }
            if (range.State == RangeState.Ready)
            {
                due += Next(-due, long.MaxValue - due);
                range = range with { Time = due };
            }
            else if (range.State == RangeState.Held)
            {
                range = range with { Holder = Next(long.MinValue, long.MaxValue), LockMs = (int)Next(1, int.MaxValue) };
                range = range with { Time = now.Monotonic + range.LockMs };
            }
            ranges.Add(range);
            end = range.End;
        }

        long Next(long min, long max)
        {
            Require(Varint.TryRead(bytes, ref at, out long value) && value >= min && value <= max);
            return value;
        }

        void Require(bool isSound)
        {
            if (!isSound)
            {
                throw new BrokerException(
                    BrokerErrorCode.DataDamaged, $"Page {page.Number} of the queue is damaged or has a newer format. Upgrade, or reset the queue.");
            }
        }
    }
}
