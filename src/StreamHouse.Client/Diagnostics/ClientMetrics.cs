using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace StreamHouse.Client.Diagnostics;

/// <summary>Records the client's metrics.</summary>
internal static class ClientMetrics
{
    private static readonly Meter Meter = new(StreamHouseTelemetry.Name);

    private static readonly Counter<long> SentRecords = Meter.CreateCounter<long>(
        "messaging.client.sent.messages", "{message}", "Records that were acknowledged or have failed.");

    private static readonly Counter<long> ConsumedRecords = Meter.CreateCounter<long>(
        "messaging.client.consumed.messages", "{message}", "Records that consumers have returned to the program.");

    private static readonly Counter<long> HandledRecords = Meter.CreateCounter<long>(
        "streamhouse.handler.records", "{message}", "Records that handlers have finished, retried, copied to the dead letters, or stopped at.");

    private static readonly Histogram<double> Duration = Meter.CreateHistogram(
        "messaging.client.operation.duration", "s", "Time to send a batch, or to wait for the next one.",
        advice: new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10],
        });

    public static void Sent(string topic, int? partition, int count, Exception? error)
    {
        if (SentRecords.Enabled)
        {
            SentRecords.Add(count, MessagingTags.Of("send", topic, partition, error: error));
        }
    }

    public static void Consumed(string topic, int partition, string? group, long count)
    {
        if (ConsumedRecords.Enabled)
        {
            ConsumedRecords.Add(count, MessagingTags.Of("receive", topic, partition, group));
        }
    }

    // A histogram for each partition would be too many series.
    public static void Took(string operation, string topic, string? group, TimeSpan duration, Exception? error)
    {
        if (Duration.Enabled)
        {
            Duration.Record(duration.TotalSeconds, MessagingTags.Of(operation, topic, partition: null, group, error));
        }
    }

    public static void Handled(TopicPartition partition, string group, string outcome, long count)
    {
        if (HandledRecords.Enabled)
        {
            TagList tags = MessagingTags.Of("process", partition.Topic, partition.Partition, group);
            tags.Add("outcome", outcome);
            HandledRecords.Add(count, tags);
        }
    }
}
