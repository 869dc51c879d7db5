using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using StreamHouse.Client.Async;
using StreamHouse.Client.Values;
using StreamHouse.Records;

namespace StreamHouse.Client;

/// <summary>
/// Writes strings and objects. A string is UTF-8, and so is a key that is a whole number or a GUID. Bytes and null stay as they are.
/// <see cref="IProducer.Serializer"/> writes all other types, and a header names the class of such a value: see <see cref="RecordTypeAttribute"/>.
/// </summary>
public static class TypedProducing
{
    private const int KeptBytesMax = 64 << 10;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _idle;

    /// <summary>Writes a record, and completes when it is acknowledged. See <see cref="IProducer.SendAsync"/>.</summary>
    public static ValueTask<RecordMetadata> SendAsync<TKey, TValue>(
        this IProducer producer, string topic, TKey key, TValue value, ReadOnlySpan<RecordHeader> headers = default,
        DateTimeOffset? timestamp = null, int? partition = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(producer);
        InlineArray8<RecordHeader> room = default;
        ReadOnlySpan<RecordHeader> all = TypeHeader.Add(value, headers, room);
        if (producer.Serializer is IAsyncRecordSerializer serializer)
        {
            return SendInLineAsync(producer, serializer, topic, key, value, CopyOf(all, serializer, key, value), timestamp, partition, ct);
        }
        using Encoded record = Encode(producer, key, value);
        return producer.SendAsync(topic, record.Key, record.Value, all, timestamp, partition, ct);
    }

    /// <summary>Writes a record whose key is a string or null, and completes when it is acknowledged.</summary>
    public static ValueTask<RecordMetadata> SendAsync<TValue>(
        this IProducer producer, string topic, string? key, TValue value, ReadOnlySpan<RecordHeader> headers = default,
        DateTimeOffset? timestamp = null, int? partition = null, CancellationToken ct = default) =>
        producer.SendAsync<string?, TValue>(topic, key, value, headers, timestamp, partition, ct);

    /// <summary>Writes a record without headers, and completes when it is acknowledged.</summary>
    public static ValueTask<RecordMetadata> SendAsync<TKey, TValue>(
        this IProducer producer, string topic, TKey key, TValue value, CancellationToken ct) =>
        producer.SendAsync(topic, key, value, [], ct: ct);

    /// <summary>Writes a record without headers whose key is a string or null.</summary>
    public static ValueTask<RecordMetadata> SendAsync<TValue>(
        this IProducer producer, string topic, string? key, TValue value, CancellationToken ct) =>
        producer.SendAsync(topic, key, value, [], ct: ct);

    /// <summary>Writes two strings. Each may be null.</summary>
    public static ValueTask<RecordMetadata> SendAsync(this IProducer producer, string topic, string? key, string? value) =>
        producer.SendAsync(topic, key, value, []);

    /// <summary>Writes a record without a key, and completes when it is acknowledged.</summary>
    public static ValueTask<RecordMetadata> SendAsync<TValue>(this IProducer producer, string topic, TValue value, CancellationToken ct = default) =>
        producer.SendAsync<string?, TValue>(topic, null, value, [], ct: ct);

    /// <summary>Writes a record that queues with <c>streamhouse.delay.max.ms</c> deliver at a time. An <see cref="IConsumer"/> sees it at once.</summary>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<RecordMetadata> SendAsync<TKey, TValue>(
        this IProducer producer, string topic, TKey key, TValue value, DateTimeOffset deliverAt, ReadOnlySpan<RecordHeader> headers = default,
        CancellationToken ct = default) =>
        producer.SendAsync(topic, key, value, [.. headers, ScheduleOf(deliverAt)], ct: ct);

    /// <summary>Schedules a record whose key is a string or null.</summary>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<RecordMetadata> SendAsync<TValue>(
        this IProducer producer, string topic, string? key, TValue value, DateTimeOffset deliverAt, ReadOnlySpan<RecordHeader> headers = default,
        CancellationToken ct = default) =>
        producer.SendAsync<string?, TValue>(topic, key, value, deliverAt, headers, ct);

    /// <summary>Schedules a record without a key. Name <paramref name="deliverAt"/> in the call. Otherwise the time counts as the value.</summary>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<RecordMetadata> SendAsync<TValue>(
        this IProducer producer, string topic, TValue value, DateTimeOffset deliverAt, CancellationToken ct = default) =>
        producer.SendAsync<string?, TValue>(topic, null, value, deliverAt, [], ct);

    /// <summary>Writes a record, without waiting for its acknowledgement. See <see cref="IProducer.EnqueueAsync"/>.</summary>
    public static ValueTask EnqueueAsync<TKey, TValue>(
        this IProducer producer, string topic, TKey key, TValue value, ReadOnlySpan<RecordHeader> headers = default,
        DateTimeOffset? timestamp = null, int? partition = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(producer);
        InlineArray8<RecordHeader> room = default;
        ReadOnlySpan<RecordHeader> all = TypeHeader.Add(value, headers, room);
        if (producer.Serializer is IAsyncRecordSerializer serializer)
        {
            return EnqueueInLineAsync(producer, serializer, topic, key, value, CopyOf(all, serializer, key, value), timestamp, partition, ct);
        }
        using Encoded record = Encode(producer, key, value);
        return producer.EnqueueAsync(topic, record.Key, record.Value, all, timestamp, partition, ct);
    }

    /// <summary>Writes a record whose key is a string or null, without waiting for its acknowledgement.</summary>
    public static ValueTask EnqueueAsync<TValue>(
        this IProducer producer, string topic, string? key, TValue value, ReadOnlySpan<RecordHeader> headers = default,
        DateTimeOffset? timestamp = null, int? partition = null, CancellationToken ct = default) =>
        producer.EnqueueAsync<string?, TValue>(topic, key, value, headers, timestamp, partition, ct);

    /// <summary>Writes a record without headers, without waiting for its acknowledgement.</summary>
    public static ValueTask EnqueueAsync<TKey, TValue>(this IProducer producer, string topic, TKey key, TValue value, CancellationToken ct) =>
        producer.EnqueueAsync(topic, key, value, [], ct: ct);

    /// <summary>Writes a record without headers whose key is a string or null.</summary>
    public static ValueTask EnqueueAsync<TValue>(this IProducer producer, string topic, string? key, TValue value, CancellationToken ct) =>
        producer.EnqueueAsync(topic, key, value, [], ct: ct);

    /// <summary>Writes two strings. Each may be null.</summary>
    public static ValueTask EnqueueAsync(this IProducer producer, string topic, string? key, string? value) =>
        producer.EnqueueAsync(topic, key, value, []);

    /// <summary>Writes a record without a key, without waiting for its acknowledgement.</summary>
    public static ValueTask EnqueueAsync<TValue>(this IProducer producer, string topic, TValue value, CancellationToken ct = default) =>
        producer.EnqueueAsync<string?, TValue>(topic, null, value, [], ct: ct);

    /// <summary>Writes a record without a value. It deletes its key from a compacted topic.</summary>
    public static ValueTask<RecordMetadata> SendTombstoneAsync<TKey>(
        this IProducer producer, string topic, TKey key, CancellationToken ct = default) =>
        producer.SendAsync<TKey, string?>(topic, key, null, ct);

    internal static RecordHeader ScheduleOf(DateTimeOffset deliverAt) =>
        RecordHeader.FromText(QueueClient.DeliverAtHeader, Math.Max(0, deliverAt.ToUnixTimeMilliseconds()).ToString(CultureInfo.InvariantCulture));

    private static async ValueTask<RecordMetadata> SendInLineAsync<TKey, TValue>(
        IProducer producer, IAsyncRecordSerializer serializer, string topic, TKey key, TValue value, RecordHeader[] headers,
        DateTimeOffset? timestamp, int? partition, CancellationToken ct) => await (await SendLine.SendAsync(
        producer, serializer, topic, key, value,
        (k, v) => producer.SendAsync(topic, BytesOf(k), BytesOf(v), headers, timestamp, partition, ct), ct).OffContext()).OffContext();

    private static async ValueTask EnqueueInLineAsync<TKey, TValue>(
        IProducer producer, IAsyncRecordSerializer serializer, string topic, TKey key, TValue value, RecordHeader[] headers,
        DateTimeOffset? timestamp, int? partition, CancellationToken ct) => await (await SendLine.SendAsync(
        producer, serializer, topic, key, value,
        (k, v) => producer.EnqueueAsync(topic, BytesOf(k), BytesOf(v), headers, timestamp, partition, ct), ct).OffContext()).OffContext();

    // The caller may reuse the memory of a header while its record waits.
    internal static RecordHeader[] CopyOf<TKey, TValue>(ReadOnlySpan<RecordHeader> headers, IRecordSerializer serializer, TKey key, TValue value)
    {
        RecordHeader[] copies = headers.IsEmpty ? [] : new RecordHeader[headers.Length];
        int count = 0;
        foreach (RecordHeader header in headers)
        {
            // A schema's id that was copied from another record would hide the one that the registry's serializer puts before the payload.
            bool isStale = (header.Key == SchemaKey.HeaderOf(isKey: false) && TypedBytes.NeedsSerializer(value, isKey: false))
                || (header.Key == SchemaKey.HeaderOf(isKey: true) && TypedBytes.NeedsSerializer(key, isKey: true));
            if (!isStale || serializer is not (IValueInspector or JsonRecordSerializer))
            {
                copies[count++] = header.Value is { } bytes ? header with { Value = bytes.ToArray() } : header;
            }
        }
        return count == copies.Length ? copies : copies[..count];
    }

    private static OptionalBytes BytesOf(byte[]? bytes) => bytes is null ? OptionalBytes.Null : new(bytes.AsSpan());

    private static Encoded Encode<TKey, TValue>(IProducer producer, TKey key, TValue value)
    {
        // The buffer leaves its slot, because a serializer or a callback can send too.
        (ArrayBufferWriter<byte> buffer, _idle) = (_idle ?? new(), null);
        producer.Serializer.WriteKey(key, buffer);
        int keyBytes = buffer.WrittenCount;
        producer.Serializer.Write(value, buffer);
        return new Encoded(buffer)
        {
            Key = key is null ? OptionalBytes.Null : new(buffer.WrittenSpan[..keyBytes]),
            Value = value is null ? OptionalBytes.Null : new(buffer.WrittenSpan[keyBytes..]),
        };
    }

    private readonly ref struct Encoded(ArrayBufferWriter<byte> buffer)
    {
        public OptionalBytes Key { get; init; }

        public OptionalBytes Value { get; init; }

        public void Dispose()
        {
            buffer.ResetWrittenCount();
            _idle = buffer.Capacity <= KeptBytesMax ? buffer : null;
        }
    }
}
