using StreamHouse.Records;

namespace StreamHouse.Client;

/// <summary>The operations of <see cref="Producer"/>, for code that tests replace with a fake.</summary>
public interface IProducer : IAsyncDisposable
{
    /// <summary>Bytes of records that await acknowledgement.</summary>
    long BufferedBytes { get; }

    /// <summary>Writes the keys and values of <see cref="TypedProducing"/>.</summary>
    IRecordSerializer Serializer => JsonRecordSerializer.Default;

    /// <summary>
    /// Writes a record. Completes when the record is acknowledged, or fails permanently. Key, value and headers are copied before the method returns.
    /// </summary>
    /// <param name="topic">The topic's name.</param>
    /// <param name="key">The key; <see langword="default"/> for null.</param>
    /// <param name="value">The value; <see langword="default"/> for null, which is a tombstone on a compacted topic.</param>
    /// <param name="headers">The headers, in order.</param>
    /// <param name="timestamp">The record's timestamp, with millisecond precision; null uses the current time.</param>
    /// <param name="partition">The partition; null derives it from the key.</param>
    /// <param name="ct">
    /// Withdraws the record while it waits for buffer space or topic metadata. After that, cancellation only ends the wait for the acknowledgement.
    /// </param>
    /// <returns>The record's position. Await it only once.</returns>
    /// <exception cref="StreamHouseException">The record was not acknowledged. The code is the reason.</exception>
    /// <exception cref="ObjectDisposedException">The producer is closed.</exception>
    ValueTask<RecordMetadata> SendAsync(
        string topic,
        OptionalBytes key,
        OptionalBytes value,
        ReadOnlySpan<RecordHeader> headers = default,
        DateTimeOffset? timestamp = null,
        int? partition = null,
        CancellationToken ct = default);

    /// <summary>
    /// Writes a record without waiting for its acknowledgement. Completes at once unless the buffer is full. <see cref="ProducerOptions.OnDelivery"/>
    /// receives the outcome of each batch, and the next <see cref="FlushAsync"/> throws if a record failed. Parameters are those of
    /// <see cref="SendAsync"/>.
    /// </summary>
    /// <exception cref="StreamHouseException">The producer did not accept the record. The code is the reason.</exception>
    /// <exception cref="ObjectDisposedException">The producer is closed.</exception>
    ValueTask EnqueueAsync(
        string topic,
        OptionalBytes key,
        OptionalBytes value,
        ReadOnlySpan<RecordHeader> headers = default,
        DateTimeOffset? timestamp = null,
        int? partition = null,
        CancellationToken ct = default);

    /// <summary>
    /// Sends all buffered records without lingering. Completes when every record accepted before the call is acknowledged or has failed.
    /// </summary>
    /// <exception cref="StreamHouseException">
    /// Records of <see cref="EnqueueAsync"/> have failed since the last call. <see cref="StreamHouseException.FailedBatches"/> lists them.
    /// </exception>
    Task FlushAsync(CancellationToken ct = default);
}
