using System.Buffers.Binary;
using System.Globalization;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Records;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>Reads what a queue must know of a record: its key and its time.</summary>
internal static class RecordAdmission
{
    /// <summary>Moves the cursor over the records of a batch, until the queue is full. The caller holds the lock.</summary>
    public static void Admit(QueuePartition queue, DecodedBatch batch, QueueRules rules)
    {
        QueueState state = queue.State;
        for (RecordReader records = batch.Records; records.MoveNext();)
        {
            ref readonly Record record = ref records.Current;
            if (record.Offset < state.Cursor)
            {
                continue;
            }
            if (queue.IsFull)
            {
                return;
            }
            state.Skip(state.Cursor, record.Offset);
            (long due, RejectCause? cause) = rules.DelayMaxMs > 0 && record.HeaderCount > 0 ? DueOf(record, rules.DelayMaxMs) : (0, null);
            ulong key = cause is not null ? QueueRange.NoKey : rules.IsOrdered ? KeyOf(record) : QueueRange.UnknownKey;
            if (state.IsOrdered)
            {
                state.JoinDue(record.Timestamp);
            }
            state.Admit(record.Offset + 1, key, due, cause, record.Timestamp);
        }
        state.Skip(state.Cursor, batch.End);
    }

    /// <summary>The hash of a record's key. It is stored, so it must never change. Keys with one hash only wait for each other.</summary>
    public static ulong KeyOf(in Record record)
    {
        if (record.IsKeyNull)
        {
            return QueueRange.NoKey;
        }
        ReadOnlySpan<byte> key = record.Key.Span;
        ulong hash = StableHash.Mix((ulong)key.Length + 1);
        for (; key.Length >= sizeof(ulong); key = key[sizeof(ulong)..])
        {
            hash = StableHash.Mix(hash ^ BinaryPrimitives.ReadUInt64LittleEndian(key));
        }
        ulong rest = 0;
        foreach (byte next in key)
        {
            rest = (rest << 8) | next;
        }
        return Math.Max(QueueRange.NoKey + 1, StableHash.Mix(hash ^ rest));
    }

    // As everywhere in Kafka, the last header of a name counts.
    private static (long Due, RejectCause? Cause) DueOf(in Record record, long delayMaxMs)
    {
        (long Due, RejectCause? Cause) found = (0, null);
        foreach (RecordHeaderView header in record.Headers)
        {
            if (header.Key.SequenceEqual("streamhouse.deliver-at"u8))
            {
                bool isNumber = long.TryParse(header.Value.Span, NumberStyles.None, CultureInfo.InvariantCulture, out long due);
                found = !isNumber || IsInSeconds(due, record.Timestamp) ? (0, RejectCause.UnreadableTime)
                    : due - delayMaxMs > record.Timestamp ? (0, RejectCause.DistantTime)
                    : (due, null);
            }
        }
        return found;
    }

    // Read as milliseconds, such a time lies in 1970, and the record would run at once. Smaller numbers, such as 0, mean just that.
    private static bool IsInSeconds(long due, long timestamp) => due >= 1_000_000_000 && due < timestamp / 100;
}
