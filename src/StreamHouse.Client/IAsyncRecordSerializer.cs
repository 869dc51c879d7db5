using System.Buffers;
using StreamHouse.Records;

namespace StreamHouse.Client;

/// <summary>The place of a key or a value.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="IsKey">Whether it is the key.</param>
/// <param name="Headers">The headers of a record that is read. Null if it has none, or if it is written.</param>
public readonly record struct RecordPart(string Topic, bool IsKey = false, IReadOnlyList<RecordHeader>? Headers = null);

/// <summary>
/// A serializer that needs the topic, or must ask a server, such as the schema registry. The client calls only its asynchronous methods. It must be
/// thread-safe. Strings, bytes and null never reach it.
/// </summary>
public interface IAsyncRecordSerializer : IRecordSerializer
{
    /// <summary>Returns the serializer that a producer, consumer or handler of this client uses. By default, that is this one.</summary>
    IAsyncRecordSerializer ForClient(StreamHouseClient client) => this;

    /// <summary>Throws if no record at all could become a <typeparamref name="T"/>. The client calls it before it reads the first one.</summary>
    void CheckReadable<T>()
    {
    }

    /// <summary>Writes a value. It must not use the value after its first wait, because the caller may change it then.</summary>
    ValueTask<byte[]> SerializeAsync<T>(T value, RecordPart part, CancellationToken ct = default);

    /// <summary>Reads a value. It may throw any other exception for bytes that are no <typeparamref name="T"/>.</summary>
    /// <exception cref="StreamHouseException">The failure is no fault of the record. A handler tries again, and writes no dead letter.</exception>
    ValueTask<T> DeserializeAsync<T>(ReadOnlyMemory<byte> bytes, RecordPart part, CancellationToken ct = default);

    /// <inheritdoc/>
    void IRecordSerializer.Serialize<T>(T value, IBufferWriter<byte> output) =>
        throw new NotSupportedException($"{GetType().Name} needs the topic. Call {nameof(SerializeAsync)}.");

    /// <inheritdoc/>
    T IRecordSerializer.Deserialize<T>(ReadOnlySpan<byte> bytes) =>
        throw new NotSupportedException($"{GetType().Name} may have to wait. Call {nameof(DeserializeAsync)}.");
}
