using System.Buffers.Binary;

namespace StreamHouse.Schemas.Model;

/// <summary>Names a registered schema by its id, or by its guid if the id is 0.</summary>
internal readonly record struct SchemaKey(int Id, Guid Guid)
{
    public override string ToString() => Id != 0 || Guid == Guid.Empty ? $"id {Id}" : $"guid {Guid}";
}

/// <summary>A key or a value in Confluent's framing. Its schema is named in front of it, or in a header of its record.</summary>
internal readonly ref struct SchemaFraming
{
    public const int IdBytes = 5;
    private const int GuidBytes = 17;

    private readonly ReadOnlySpan<byte> _afterId, _stored;
    private readonly bool _isInHeader;

    /// <param name="stored">The key or the value.</param>
    /// <param name="header">The value of its header. Empty if there is none.</param>
    public SchemaFraming(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> header)
    {
        _stored = stored;
        _isInHeader = !header.IsEmpty;
        ReadOnlySpan<byte> frame = _isInHeader ? header : stored;
        if (frame.Length >= IdBytes && frame[0] == 0)
        {
            Key = new SchemaKey(BinaryPrimitives.ReadInt32BigEndian(frame[1..]), default);
            _afterId = frame[IdBytes..];
            IsFramed = true;
        }
        else if (frame.Length >= GuidBytes && frame[0] == 1)
        {
            Key = new SchemaKey(0, new Guid(frame[1..GuidBytes], bigEndian: true));
            _afterId = frame[GuidBytes..];
            IsFramed = true;
        }
    }

    public bool IsFramed { get; }

    public SchemaKey Key { get; }

    public static ReadOnlySpan<byte> HeaderName(bool isKey) => isKey ? "__key_schema_id"u8 : "__value_schema_id"u8;

    /// <summary>Puts an id and the message indexes in front of a payload.</summary>
    public static byte[] Write(int id, PayloadType type, ReadOnlySpan<byte> payload)
    {
        byte[] framed = [0, 0, 0, 0, 0, .. type.Indexes.Span, .. payload];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), id);
        return framed;
    }

    /// <summary>Returns the type of the payload, or null if the schema lacks the message that the indexes name.</summary>
    public PayloadType? Open(ParsedSchema schema, out ReadOnlySpan<byte> payload)
    {
        ReadOnlySpan<byte> rest = _afterId;
        PayloadType? type = _isInHeader && rest.IsEmpty ? null : schema.Select(ref rest);

        // The registry client of kafkajs writes no indexes, and means the first message. A message cannot begin with a byte below 8.
        type ??= rest.IsEmpty || (!_isInHeader && rest[0] >= 8) ? schema.Find("") : null;
        payload = _isInHeader ? _stored : rest;
        return type;
    }
}
