using System.Buffers;

namespace StreamHouse.Client;

/// <summary>Turns objects into the bytes of records, and back. It must be thread-safe. Strings, bytes and null never reach it.</summary>
public interface IRecordSerializer
{
    /// <summary>Writes a value.</summary>
    void Serialize<T>(T value, IBufferWriter<byte> output);

    /// <summary>Reads a value. It may throw any exception for bytes that are no <typeparamref name="T"/>.</summary>
    T Deserialize<T>(ReadOnlySpan<byte> bytes);
}
