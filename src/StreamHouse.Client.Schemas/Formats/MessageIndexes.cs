using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace StreamHouse.Client.Schemas.Formats;

/// <summary>
/// The position of a message in its file, which stands before a Protobuf payload: a count and that many indexes, as zigzag varints. The count 0
/// stands for the first message.
/// </summary>
internal static class MessageIndexes
{
    private const int DepthMax = 100;

    public static int[] Of(MessageDescriptor message) => message.ContainingType is { } outer ? [.. Of(outer), message.Index] : [message.Index];

    public static byte[] Write(int[] indexes)
    {
        using MemoryStream bytes = new();
        using (CodedOutputStream output = new(bytes, leaveOpen: true))
        {
            Array.ForEach<int>(indexes is [0] ? [0] : [indexes.Length, .. indexes], output.WriteSInt32);
        }
        return bytes.ToArray();
    }

    /// <summary>Reads the indexes, and removes them from the payload.</summary>
    public static int[] Take(ref ReadOnlyMemory<byte> payload)
    {
        int count = TakeNumber(ref payload);
        int[] indexes = count <= DepthMax ? new int[Math.Max(count, 1)] : throw Invalid();
        for (int at = 0; at < count; at++)
        {
            indexes[at] = TakeNumber(ref payload);
        }
        return indexes;
    }

    private static int TakeNumber(ref ReadOnlyMemory<byte> payload)
    {
        int zigzag = 0;
        for (int shift = 0; shift < 28 && !payload.IsEmpty; shift += 7)
        {
            byte next = payload.Span[0];
            payload = payload[1..];
            zigzag |= (next & 0x7F) << shift;
            if (next < 0x80)
            {
                return int.IsEvenInteger(zigzag) ? zigzag >> 1 : throw Invalid();
            }
        }
        throw Invalid();
    }

    private static InvalidDataException Invalid() => new("The message indexes after the schema's id are invalid.");
}
