using System.Buffers.Binary;
using System.Text;

namespace StreamHouse.Records;

/// <summary>
/// Names a registered schema by its id, or by its guid if the id is 0. In Confluent's framing it is byte 0 and the id, or byte 1 and the guid. That
/// stands before the payload, or in a header.
/// </summary>
internal readonly record struct SchemaKey(int Id, Guid Guid)
{
    public const int IdBytes = 5;

    private const int GuidBytes = 17;

    /// <summary>Whether a registry could have this id or guid. Other keys come from bytes that only look like a framing.</summary>
    public bool IsPossible => Id > 0 || Guid != Guid.Empty;

    public static string HeaderOf(bool isKey) => isKey ? "__key_schema_id" : "__value_schema_id";

    public static bool IsHeader(ReadOnlySpan<byte> name, bool isKey) => Ascii.Equals(name, HeaderOf(isKey));

    /// <summary>Reads the key at the start of a payload or of a header's value.</summary>
    /// <returns>The number of its bytes, or 0 if there is none.</returns>
    public static int Read(ReadOnlySpan<byte> bytes, out SchemaKey key)
    {
        (key, int length) = bytes switch
        {
            [0, _, _, _, _, ..] => (new SchemaKey(BinaryPrimitives.ReadInt32BigEndian(bytes[1..]), default), IdBytes),
            [1, ..] when bytes.Length >= GuidBytes => (new SchemaKey(0, new Guid(bytes[1..GuidBytes], bigEndian: true)), GuidBytes),
            _ => default,
        };
        return length;
    }

    public static void WriteId(Span<byte> start, int id)
    {
        start[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(start[1..], id);
    }

    public override string ToString() => Id != 0 || Guid == Guid.Empty ? $"id {Id}" : $"guid {Guid}";
}
