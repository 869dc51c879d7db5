using StreamHouse.Records;

namespace StreamHouse.Schemas.Model;

/// <summary>A key or a value in Confluent's framing. Its schema is named in front of it, or in a header of its record.</summary>
internal readonly ref struct SchemaFraming
{
    private readonly ReadOnlySpan<byte> _afterId, _stored;

    /// <param name="stored">The key or the value.</param>
    /// <param name="header">The value of its header. Empty if there is none.</param>
    public SchemaFraming(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> header)
    {
        _stored = stored;
        IsInHeader = !header.IsEmpty;
        ReadOnlySpan<byte> frame = IsInHeader ? header : stored;
        int keyBytes = SchemaKey.Read(frame, out SchemaKey key);
        (Key, IsFramed) = (key, keyBytes > 0);
        _afterId = frame[keyBytes..];
    }

    public bool IsFramed { get; }

    public bool IsInHeader { get; }

    public SchemaKey Key { get; }

    /// <summary>Puts an id and the message indexes in front of a payload.</summary>
    public static byte[] Write(int id, PayloadType type, ReadOnlySpan<byte> payload)
    {
        byte[] framed = [0, 0, 0, 0, 0, .. type.Indexes.Span, .. payload];
        SchemaKey.WriteId(framed, id);
        return framed;
    }

    /// <summary>Returns the type of the payload, or null if the schema lacks the message that the indexes name.</summary>
    public PayloadType? Open(ParsedSchema schema, out ReadOnlySpan<byte> payload)
    {
        ReadOnlySpan<byte> rest = _afterId;
        PayloadType? type = IsInHeader && rest.IsEmpty ? null : schema.Select(ref rest);

        // The registry client of kafkajs writes no indexes, and means the first message. A message cannot begin with a byte below 8.
        type ??= rest.IsEmpty || (!IsInHeader && rest[0] >= 8) ? schema.Find("") : null;
        payload = IsInHeader ? _stored : rest;
        return type;
    }
}
