using System.Buffers;
using System.Text;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>What the value of a <see cref="BrowsedRecord"/> is.</summary>
public enum ValueFormat
{
    /// <summary>The value is null.</summary>
    Null,

    /// <summary>UTF-8.</summary>
    Text,

    /// <summary>A JSON object or array.</summary>
    Json,

    /// <summary>Bytes that are not UTF-8.</summary>
    Binary,

    /// <summary>JSON that was decoded from MessagePack.</summary>
    MessagePack,

    /// <summary>JSON that was decoded from Avro.</summary>
    Avro,

    /// <summary>JSON that was decoded from Protobuf.</summary>
    Protobuf,

    /// <summary>Empty, because the topic's masks cannot be applied to the stored value.</summary>
    Hidden,
}

/// <summary>Where a record is in its topic.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset.</param>
public readonly record struct RecordPosition(int Partition, long Offset);

/// <summary>A record as people read it: decoded, masked, and cut if it is large.</summary>
public sealed class BrowsedRecord
{
    private readonly ShownRecord _shown;

    internal BrowsedRecord(ShownRecord shown) => _shown = shown;

    /// <summary>The partition and the offset.</summary>
    public RecordPosition Position => new(_shown.Partition, _shown.Offset);

    /// <summary>The record's time in milliseconds since 1970, or -1. Producers can set any number.</summary>
    public long TimestampMs => _shown.TimestampMs;

    /// <summary>The key, or null.</summary>
    public ReadOnlyMemory<byte>? Key => _shown.HasKey ? _shown.Key.Memory : default(ReadOnlyMemory<byte>?);

    /// <summary>A binary key as text, if it is a big-endian number, a UUID or MessagePack, or names a registered schema. Otherwise null.</summary>
    public string? DecodedKey => _shown.DecodedKey.Length > 0 ? _shown.DecodedKey : null;

    /// <summary>The id of the registered schema by which <see cref="DecodedKey"/> was decoded, or null.</summary>
    public int? KeySchemaId => _shown.KeySchemaId != 0 ? _shown.KeySchemaId : null;

    /// <summary>The id of the registered schema by which <see cref="Value"/> was decoded, or null.</summary>
    public int? ValueSchemaId => _shown.ValueSchemaId != 0 ? _shown.ValueSchemaId : null;

    /// <summary>The value, or null.</summary>
    public ReadOnlyMemory<byte>? Value => _shown.HasValue ? _shown.Value.Memory : default(ReadOnlyMemory<byte>?);

    /// <summary>The headers, in order.</summary>
    public IReadOnlyList<RecordHeader> Headers =>
        field ??= [.. _shown.Headers.Select(h => new RecordHeader(h.Key, h.HasValue ? h.Value.Memory : default(ReadOnlyMemory<byte>?)))];

    /// <summary>What the value is.</summary>
    public ValueFormat Format => (ValueFormat)_shown.Format;

    /// <summary>Whether <see cref="Value"/> is a complete JSON document.</summary>
    public bool HasJson => _shown.HasJson();

    /// <summary>The size of the stored value.</summary>
    public int ValueBytes => _shown.ValueBytes;

    /// <summary>Whether <see cref="Value"/> is only the beginning.</summary>
    public bool IsValueCut => _shown.IsValueCut;

    /// <summary>Whether the key, the value or the headers are incomplete.</summary>
    public bool IsCut => _shown.IsValueCut || _shown.IsKeyOrHeaderCut;

    /// <summary>Whether masks have replaced a part of the record.</summary>
    public bool IsMasked => _shown.IsMasked;

    /// <summary>Why the value is not decoded, or is hidden. Otherwise null.</summary>
    public string? Problem => _shown.Problem.Length > 0 ? _shown.Problem : null;

    /// <summary>Returns the record as one line of JSON, as the HTTP API sends it.</summary>
    public string ToJson()
    {
        ArrayBufferWriter<byte> line = new();
        _shown.WriteLine(line);
        return Encoding.UTF8.GetString(line.WrittenSpan);
    }
}
