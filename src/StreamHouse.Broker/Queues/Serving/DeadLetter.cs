using System.Globalization;
using System.Text;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Records;

namespace StreamHouse.Broker.Queues.Serving;

/// <summary>The letter for one rejected record, as in KIP-1191. Without a copy of the record it has only the headers of the error.</summary>
internal sealed record DeadLetter(long Offset, int Deliveries, RejectCause Cause)
{
    private const string Prefix = "__dlq.errors.";

    public byte[]? Key { get; private init; }

    public byte[]? Value { get; private init; }

    public IReadOnlyList<RecordHeader> Headers { get; private init; } = [];

    public bool IsCopy { get; private init; }

    public DeadLetter WithoutCopy() => new(Offset, Deliveries, Cause);

    public DeadLetter WithCopyOf(in Record record)
    {
        List<RecordHeader> headers = [];
        foreach (RecordHeaderView header in record.Headers)
        {
            headers.Add(header.ToHeader());
        }
        headers.RemoveAll(static header => header.Key.StartsWith(Prefix, StringComparison.Ordinal));
        return this with { Key = record.Key.ToArray(), Value = record.Value.ToArray(), Headers = headers, IsCopy = true };
    }

    public void AddTo(RecordBatchBuilder batch, QueuePartition queue, long timestamp, bool needsKey)
    {
        RecordHeader[] headers =
        [
            .. Headers, Header("topic", queue.Writer.Topic), Header("partition", queue.Writer.Partition.Partition), Header("offset", Offset),
            Header("group", queue.Group), Header("delivery.count", Deliveries), Header("message", MessageOf(Cause)),
        ];
        batch.Add(timestamp, Key ?? (needsKey ? Encoding.UTF8.GetBytes($"{queue.Writer.Name}/{Offset}") : null), Value, headers);
    }

    private static RecordHeader Header(string name, string text) => RecordHeader.FromText(Prefix + name, text);

    private static RecordHeader Header(string name, long number) => Header(name, number.ToString(CultureInfo.InvariantCulture));

    // Programs compare the first two with Kafka's.
    private static string MessageOf(RejectCause cause) => cause switch
    {
        RejectCause.Client => "Offset rejected by client.",
        RejectCause.DeliveryLimit => "Offset delivery count exceeded the threshold.",
        RejectCause.UnreadableTime => "The header streamhouse.deliver-at is not a number of milliseconds since 1970.",
        RejectCause.DistantTime => "The header streamhouse.deliver-at is further from the record's timestamp than streamhouse.delay.max.ms.",
        _ => "The server cannot decode the record's batch.",
    };
}
