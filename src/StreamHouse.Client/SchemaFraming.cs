using System.Buffers.Binary;
using System.Text;

namespace StreamHouse.Client;

/// <summary>Confluent's framing: byte 0 and an id, or byte 1 and a guid. It stands before the payload, or in a header.</summary>
/// <param name="Id">The id, or 0 if the framing has a guid.</param>
/// <param name="Fingerprint">The guid, if the id is 0.</param>
internal readonly record struct SchemaFraming(int Id, Guid Fingerprint)
{
    public const int BytesWithId = 5;

    private const int BytesWithGuid = 17;

    public int Bytes => Id != 0 ? BytesWithId : BytesWithGuid;

    public static string HeaderOf(bool isKey) => isKey ? "__key_schema_id" : "__value_schema_id";

    public static bool IsHeader(ReadOnlySpan<byte> name, bool isKey) => Ascii.Equals(name, HeaderOf(isKey));

    public static bool TryRead(ReadOnlySpan<byte> bytes, out SchemaFraming framing)
    {
        framing = bytes switch
        {
            [0, < 0x80, _, _, _, ..] => new(BinaryPrimitives.ReadInt32BigEndian(bytes[1..]), default),
            [1, ..] when bytes.Length >= BytesWithGuid => new(0, new Guid(bytes[1..BytesWithGuid], bigEndian: true)),
            _ => default,
        };
        return framing != default;
    }

    public static void Write(Span<byte> start, int id)
    {
        start[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(start[1..], id);
    }

    public override string ToString() => Id != 0 ? $"{Id}" : $"{Fingerprint}";
}
