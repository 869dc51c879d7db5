using Google.Protobuf;
using StreamHouse.Client.Transport;
using StreamHouse.Client.Values;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Administration;

/// <summary>Converts the messages of queues.</summary>
internal static class QueueConversions
{
    public static QueueInfo Of(QueueDescription queue) => new(
        queue.Topic, queue.Group, Of(queue.Counts),
        [.. queue.Partitions.Select(p => new QueuePartitionInfo(p.Partition, p.StartOffset, p.EndOffset, Of(p.Counts)))],
        new SortedDictionary<string, string>(queue.Settings, StringComparer.Ordinal), [.. queue.Warnings]);

    public static ReceivedRecord Of(string topic, ReceiveResponse.Types.Entry entry)
    {
        Rpc.V1.Record sent = entry.Record;
        var headers = new RecordHeader[sent.Headers.Count];
        for (int i = 0; i < headers.Length; i++)
        {
            headers[i] = new(sent.Headers[i].Key, BytesOf(sent.Headers[i].HasValue, sent.Headers[i].Value));
        }
        ConsumedRecord record = new(
            topic, entry.Partition, entry.Offset, BytesOf(sent.HasKey, sent.Key), BytesOf(sent.HasValue, sent.Value), sent.TimestampMs,
            new HeaderList(headers));
        return new ReceivedRecord(record, entry.Receipt, entry.Deliveries, TimeSpan.FromMilliseconds(entry.LockMs));
    }

    public static ReceiptSettlement Of(string receipt, ReceiptAction action, TimeSpan? time) => time is { } given
        ? new() { Receipt = receipt, Action = action, TimeMs = (long)given.TotalMilliseconds } : new() { Receipt = receipt, Action = action };

    public static StreamHouseException? Of(SettlementResult result) => result.Error is { } error ? ErrorMapping.ToException(error) : null;

    private static QueueRecordCounts Of(QueueDescription.Types.RecordCounts c) => new(c.Ready, c.Held, c.Waiting, c.Rejected, c.Dead, c.Expired);

    private static ReadOnlyMemory<byte>? BytesOf(bool exists, ByteString bytes) => exists ? bytes.Memory : default(ReadOnlyMemory<byte>?);
}
