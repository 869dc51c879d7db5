using System.Globalization;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Queues.Serving;

/// <summary>The letter for one rejected record, as in KIP-1191. Without a copy of the record it has only the headers of the error.</summary>
internal sealed record DeadLetter(long Offset, int Deliveries, RejectCause Cause)
{
    private const string Prefix = LetterCopies.HeaderPrefix;
    private const string ScheduleHeader = "streamhouse.deliver-at";
    private const string EarlierTopicsHeader = Prefix + "earlier.topics";
    private const int EarlierTopicsMax = 16;

    public byte[]? Key { get; private init; }

    public byte[]? Value { get; private init; }

    public IReadOnlyList<RecordHeader> Headers { get; private init; } = [];

    public bool IsCopy { get; private init; }

    /// <summary>If the record is a letter itself, the topics in which it has died before. Null until the record has been read.</summary>
    public IReadOnlyList<string>? EarlierTopics { get; private init; }

    public DeadLetter WithoutCopy() => this with { Key = null, Value = null, Headers = [], IsCopy = false };

    /// <summary>The copy has its schedule under another name. Otherwise a queue on the letters would kill or delay it again.</summary>
    public DeadLetter WithCopyOf(in Record record)
    {
        List<RecordHeader> headers = [];
        List<string> earlier = [];
        foreach (RecordHeaderView view in record.Headers)
        {
            RecordHeader header = view.ToHeader();
            if (header.Key is Prefix + "topic" or EarlierTopicsHeader)
            {
                earlier.AddRange((header.ValueText ?? "").Split(',', EarlierTopicsMax).Where(name => name.Length is > 0 and <= TopicName.LengthMax));
            }
            else if (header.Key is ScheduleHeader or Prefix + "deliver-at")
            {
                headers.Add(header with { Key = Prefix + "deliver-at" });
            }
            else if (!header.Key.StartsWith(Prefix, StringComparison.Ordinal))
            {
                headers.Add(header);
            }
        }
        return this with
        {
            Key = record.Key.ToArray(),
            Value = record.Value.ToArray(),
            Headers = headers,
            IsCopy = true,
            EarlierTopics = [.. earlier.Distinct().Take(EarlierTopicsMax)],
        };
    }

    /// <summary>For a record in a topic of letters: whether its letter could close a circle. Without the record, nobody can rule that out.</summary>
    public bool MayCircle(string target) => EarlierTopics is not { Count: < EarlierTopicsMax } earlier || earlier.Contains(target);

    public void AddTo(RecordBatchBuilder batch, QueuePartition queue, long timestamp, bool needsKey)
    {
        RecordHeader[] trail = EarlierTopics is [_, ..] earlier ? [RecordHeader.FromText(EarlierTopicsHeader, string.Join(',', earlier))] : [];
        RecordHeader[] headers =
        [
            .. Headers, Header("topic", queue.Writer.Topic), Header("partition", queue.Writer.Partition.Partition), Header("offset", Offset),
            Header("group", queue.Group), Header("delivery.count", Deliveries), Header("message", MessageOf(Cause)), .. trail,
        ];
        batch.Add(timestamp, Key ?? (needsKey ? LetterCopies.StandInKey(queue, Offset) : null), Value, headers);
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
        RejectCause.Expired => "The record expired, or was trimmed, before a worker finished it.",
        RejectCause.DiedEarlier => "The record was dead without a letter, and retention was about to delete it.",
        _ => "The server cannot decode the record's batch.",
    };
}
