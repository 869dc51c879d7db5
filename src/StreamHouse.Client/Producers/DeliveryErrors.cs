using StreamHouse.Records;

namespace StreamHouse.Client.Producers;

/// <summary>Creates the errors of undelivered batches.</summary>
internal static class DeliveryErrors
{
    /// <summary>Begins a sentence: <c>1 record was</c> or <c>2 records were</c>.</summary>
    public static string Were(long records) => records == 1 ? "1 record was" : $"{records} records were";

    public static StreamHouseException TimedOut(string topic, int partition, ProducerBatch batch, ProducerOptions options) => new(
        new TopicPartition(topic, partition),
        StreamHouseErrorCode.DeliveryTimedOut,
        $"{Were(batch.RecordCount)} not acknowledged by {topic}/{partition} within {options.DeliveryTimeout.TotalMilliseconds} ms"
        + (batch.LastError is { } last ? $". Last error: {last.Message}" : "."),
        isRetriable: true,
        isOutcomeUnknown: batch.MayBeAppended,
        batch.LastError);

    /// <summary>The error of a record that never entered a batch, because the topic could not be looked up.</summary>
    public static StreamHouseException NeverSent(string topic, ProducerOptions options, StreamHouseException last) => new(
        StreamHouseErrorCode.DeliveryTimedOut,
        $"A record for {topic} was not sent within {options.DeliveryTimeout.TotalMilliseconds} ms, because the topic could not be looked up. "
        + $"Last error: {last.Message}",
        isRetriable: true,
        isOutcomeUnknown: false,
        last)
    {
        Topic = topic,
    };

    public static StreamHouseException Unresolved(string topic, int partition, ProducerBatch batch) => new(
        new TopicPartition(topic, partition),
        StreamHouseErrorCode.OutOfOrderSequence,
        $"An earlier batch for {topic}/{partition} failed. This batch may already be in the log, so it was not resent: that could write it twice.",
        isRetriable: false,
        isOutcomeUnknown: true,
        batch.LastError);

    public static StreamHouseException KeyMoved(string topic, int partition, ProducerBatch batch) => new(
        new TopicPartition(topic, partition),
        StreamHouseErrorCode.KeyMoved,
        $"{Were(batch.RecordCount)} not written to {topic}/{partition}, because a split has moved the key to another partition. "
        + "Choose neither a partition nor a partitioner, so that the producer places the key.");

    public static StreamHouseException CannotCompress(string topic, int partition, RecordFormatException cause) => new(
        new TopicPartition(topic, partition), StreamHouseErrorCode.UnsupportedCompression, cause.Message, inner: cause);
}
