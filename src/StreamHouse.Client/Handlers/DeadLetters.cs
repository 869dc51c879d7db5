using System.Globalization;
using System.Text;
using StreamHouse.Client.Async;
using StreamHouse.Client.Topics;
using StreamHouse.Records;

namespace StreamHouse.Client.Handlers;

/// <summary>Writes the records that a group cannot handle to their own topic, with the stored key, value and headers. Thread-safe.</summary>
internal sealed class DeadLetters(StreamHouseClient client, string source, string group, string? name) : IAsyncDisposable
{
    private const string Suffix = ".dead-letters";
    private const int NameCharsMax = 249, EarlierTopicsMax = 16, HeadersBytesMax = 64 << 10, StackCharsMax = 8000;

    // The application's own producer may have a transactional id, or weaker acknowledgements.
    private readonly Producer _producer = client.CreateProducer(new ProducerOptions { Compression = CompressionCodec.Zstd });

    public string Topic { get; } = name ?? NameAfter($"{source}.{group}");

    /// <summary>Makes the name of a topic for dead letters from any text.</summary>
    public static string NameAfter(string owner, string kind = "") => string.Concat(
        owner.Take(NameCharsMax - kind.Length - Suffix.Length).Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' ? c : '-')) + kind + Suffix;

    /// <summary>A list leaves out what the user may not see, whereas a description would be refused and audited.</summary>
    public static async Task<bool> ExistsAsync(StreamHouseClient client, string name, CancellationToken ct)
    {
        await foreach (TopicInfo first in client.Admin.ListTopicsAsync(name, ct).OffContext())
        {
            return first.Name == name;
        }
        return false;
    }

    /// <summary>Completes when the copy is durable. It gets the present time, so that retention counts from the failure.</summary>
    public async Task WriteAsync(Job job, Exception error, CancellationToken ct)
    {
        (ConsumedRecord record, int attempts, string stack) = (job.Record, Math.Max(job.Counted, job.Failures), error.ToString());
        RecordHeader[] headers =
        [
            Header(DeadLetterHeaders.Topic, record.Topic), Header(DeadLetterHeaders.Partition, record.Partition),
            Header(DeadLetterHeaders.Offset, record.Offset), Header(DeadLetterHeaders.Timestamp, record.TimestampMs),
            Header(DeadLetterHeaders.Group, group), Header(DeadLetterHeaders.Attempts, attempts),
            Header(DeadLetterHeaders.Error, HandlerCalls.CauseOf(error)), Header(DeadLetterHeaders.ExceptionType, error.GetType().ToString()),
            Header(DeadLetterHeaders.Stack, stack[..Math.Min(stack.Length, StackCharsMax)]),
            .. NameEarlierTopics(record),
            .. record.Headers.Where(header => !header.Key.StartsWith(DeadLetterHeaders.Prefix, StringComparison.Ordinal)),
        ];
        try
        {
            await _producer.SendAsync(Topic, record.Key, record.Value, headers, ct: ct).OffContext();
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.UnknownTopic)
        {
            await CreateTopicAsync(client, Topic, source, [], ct).OffContext();
            await _producer.SendAsync(Topic, record.Key, record.Value, headers, ct: ct).OffContext();
        }
    }

    public ValueTask DisposeAsync() => _producer.DisposeAsync();

    // The new headers replace those that name the origin, by which the server chooses the masks.
    private static RecordHeader[] NameEarlierTopics(ConsumedRecord record)
    {
        string[] earlier =
        [
            .. record.Headers.Where(header => header.Key is DeadLetterHeaders.Topic or DeadLetterHeaders.EarlierTopics)
                .SelectMany(header => (header.ValueText ?? "").Split(','))
                .Where(topic => topic.Length is > 0 and <= NameCharsMax && topic != record.Topic)
                .Distinct().TakeLast(EarlierTopicsMax),
        ];
        return earlier.Length == 0 ? [] : [Header(DeadLetterHeaders.EarlierTopics, string.Join(',', earlier))];
    }

    private static RecordHeader Header(string name, IConvertible value) =>
        new(name, Encoding.UTF8.GetBytes(value.ToString(CultureInfo.InvariantCulture)));

    /// <summary>Creates a topic that is as durable as the source and keeps its records, unless it exists. It adds to the given settings.</summary>
    public static async Task CreateTopicAsync(
        StreamHouseClient client, string topic, string source, Dictionary<string, string> settings, CancellationToken ct)
    {
        TopicDetails like = await client.Admin.GetTopicAsync(source, ct).OffContext();
        long bytesMax = Math.Clamp(new TopicLimits(like.EffectiveConfig).BatchBytes, 1 << 20, 32 << 20) + HeadersBytesMax;
        (settings["retention.ms"], settings["max.message.bytes"]) = ("-1", bytesMax.ToString(CultureInfo.InvariantCulture));
        try
        {
            NewTopic letters = new(topic)
            {
                Partitions = 1,
                Durability = like.Topic.Durability,
                ReplicationFactor = like.Topic.ReplicationFactor,
                Config = settings,
            };
            await client.Admin.CreateTopicAsync(letters, ct).OffContext();
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.TopicAlreadyExists)
        {
            // Another runner or member was faster.
        }
    }
}
