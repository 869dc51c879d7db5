using System.Buffers.Binary;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Records;

namespace StreamHouse.Broker.Queues.State;

/// <summary>Encodes the ranges of a page. See docs/internals/formats.md.</summary>
internal static class PageFormat
{
    private const byte Magic = (byte)'Q';
    private const int RangeBytesMax = 48;
    private const int HashFollows = 2;
    private const int Redriven = 1;
    private const int EndsWithLeader = 2;
    private const int HasLetter = 4;

    // The writer's two clocks each drop fractions of a millisecond, and so do the reader's.
    private const int RoundingMs = 2;

    // A worker could not reach the partition while it had no leader. It gets this time to repeat its acknowledgement or its renewal.
    private const int GraceMs = 2000;

    /// <summary>Uses version 1 unless the page needs more.</summary>
    /// <param name="page">The page.</param>
    /// <param name="now">The time, from which the deadlines of locks follow. Null while a server reads only version 1.</param>
    public static byte[] Write(QueuePage page, QueueTime? now)
    {
        if (page.Ranges.Count == 0)
        {
            return [];
        }
        Span<byte> bytes = stackalloc byte[2 + (page.Ranges.Count * RangeBytesMax)];
        bool isVersion2 = now is not null && NeedsVersion2(page);
        long wallLead = now.GetValueOrDefault().Wall - now.GetValueOrDefault().Monotonic + RoundingMs;
        bytes[0] = Magic;
        bytes[1] = (byte)(isVersion2 ? 2 : 1);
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

            if (isVersion2)
            {
                bytes[at++] = (byte)(
                    (range.IsRedriven ? Redriven : 0) | (range.EndsWithLeader ? EndsWithLeader : 0) | (range.HasLetter ? HasLetter : 0));
                Varint.Write(bytes, ref at, range.State == RangeState.Held ? Math.Max(0, range.Time + wallLead) : range.JoinedAt);
            }
            end = range.End;
        }
        return bytes[..at].ToArray();
    }

    /// <summary>Reads a page into a list, which it clears first. A lock keeps its deadline. In version 1 it has none, and starts anew.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.DataDamaged"/>.</exception>
    public static void Read(StoredPage page, QueueTime now, List<QueueRange> ranges)
    {
        ranges.Clear();
        byte[] bytes = page.Ranges;
        (int at, long end, long due) = (2, page.Number * QueuePage.Offsets, 0);
        long pageEnd = end + QueuePage.Offsets;
        Require(bytes is [Magic, 1 or 2, ..]);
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
            ranges.Add(bytes[1] == 2 ? WithVersion2(range) : range);
            end = range.End;
        }

        QueueRange WithVersion2(QueueRange range)
        {
            Require(at < bytes.Length && bytes[at] <= (Redriven | EndsWithLeader | HasLetter));
            int flags = bytes[at++];
            long number = Next(0, long.MaxValue);
            range = range with
            {
                IsRedriven = (flags & Redriven) != 0,
                EndsWithLeader = (flags & EndsWithLeader) != 0,
                IsFetchedAhead = (flags & EndsWithLeader) != 0,
                HasLetter = (flags & HasLetter) != 0,
            };
            if (range.State != RangeState.Held)
            {
                return range with { JoinedAt = number };
            }
            long leftMs = Math.Min(range.LockMs, Math.Max(GraceMs, number - now.Wall));
            return range with { Time = now.Monotonic + leftMs };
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

    private static bool NeedsVersion2(QueuePage page)
    {
        foreach (ref readonly QueueRange range in page.Span)
        {
            if (range.State == RangeState.Held || range.IsRedriven || range.HasLetter || range.JoinedAt != 0)
            {
                return true;
            }
        }
        return false;
    }
}
