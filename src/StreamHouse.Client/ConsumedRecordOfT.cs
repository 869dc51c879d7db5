using System.Text;
using StreamHouse.Records;

namespace StreamHouse.Client;

/// <summary>A record with a deserialized value. It owns its memory.</summary>
/// <param name="value">The value.</param>
public sealed class ConsumedRecord<T>(T value)
{
    /// <summary>The value. It is null, or the default of a struct, only if the record <see cref="IsTombstone"/>.</summary>
    public T Value => value;

    /// <summary>Whether the record has no value.</summary>
    public bool IsTombstone { get; init; }

    /// <summary>The key as UTF-8 text, or null.</summary>
    public string? Key
    {
        get => field ??= KeyArray is null ? null : Encoding.UTF8.GetString(KeyArray);
        init => (field, KeyArray) = (value, value is null ? null : Encoding.UTF8.GetBytes(value));
    }

    /// <summary>The bytes of the key. They are empty if it is null.</summary>
    public ReadOnlyMemory<byte> KeyBytes => KeyArray;

    /// <summary>The topic.</summary>
    public string Topic { get; init; } = "";

    /// <summary>The partition.</summary>
    public int Partition { get; init; }

    /// <summary>The offset in the partition.</summary>
    public long Offset { get; init; }

    /// <summary>The timestamp in ms since 1970.</summary>
    public long TimestampMs { get; init; }

    /// <summary>The timestamp.</summary>
    public DateTimeOffset Timestamp => DateTimeOffset.FromUnixTimeMilliseconds(TimestampMs);

    /// <summary>The headers in order.</summary>
    public IReadOnlyList<RecordHeader> Headers { get; init; } = [];

    /// <summary>The number of a handler's attempt, from 1. It begins again when the partition moves or the program restarts.</summary>
    public int Attempt { get; init; } = 1;

    internal byte[]? KeyArray { get; init; }
}
