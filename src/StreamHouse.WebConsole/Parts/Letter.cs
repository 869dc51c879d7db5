using System.Globalization;
using System.Text;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.WebConsole.Parts;

/// <summary>What the headers of a dead letter say. Anybody who may write to its topic can set them.</summary>
/// <param name="Topic">The topic of the record.</param>
/// <param name="Position">Its place there, or null.</param>
/// <param name="Group">The group that could not handle it, or null.</param>
/// <param name="Reason">The exception, or the server's reason. Null if the letter has neither.</param>
/// <param name="Attempts">The number of deliveries, or null.</param>
internal sealed record Letter(string? Topic, RecordPosition? Position, string? Group, string? Reason, long? Attempts)
{
    /// <summary>Begins the headers that queues write.</summary>
    public const string OfQueues = "__dlq.errors.";

    // Handlers, queues, Kafka Connect and Kafka Streams.
    private static readonly (string Prefix, string Reason, string Attempts)[] Writers =
    [
        (DeadLetterHeaders.Prefix, "error", "attempts"), (OfQueues, "message", "delivery.count"), ("__connect.errors.", "exception.message", ""),
        ("__streams.errors.", "message", ""),
    ];

    /// <summary>Whether a queue has written it. Such a queue can redrive the record for its own group.</summary>
    public bool IsOfQueue { get; private init; }

    /// <summary>Returns null for other records.</summary>
    public static Letter? Of(BrowsedRecord record) => Writers.Select(writer => Read(record, writer)).FirstOrDefault(letter => letter is not null);

    private static Letter? Read(BrowsedRecord record, (string Prefix, string Reason, string Attempts) writer)
    {
        (string? topic, string? reason) = (Text("topic"), Text(writer.Reason));
        RecordPosition? position = Number("partition") is long partition and <= int.MaxValue && Number("offset") is { } offset
            ? new RecordPosition((int)partition, offset) : null;
        return (topic ?? reason) is null ? null
            : new(topic, position, Text("group"), reason is null ? null : ForeignText.Printable(reason), Number(writer.Attempts))
            {
                IsOfQueue = writer.Prefix == OfQueues,
            };

        string? Text(string name) => record.Headers.FirstOrDefault(header => header.Key == writer.Prefix + name) is { Value: { } value }
            ? Encoding.UTF8.GetString(value.Span) : null;

        long? Number(string name) => long.TryParse(Text(name), NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;
    }
}
