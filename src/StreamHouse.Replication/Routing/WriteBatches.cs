using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json;

namespace StreamHouse.Replication.Routing;

/// <summary>The head of a batch of writes. The leader refuses another term, and a number that is not above the sender's last one.</summary>
/// <param name="Sender">The id of the sender's folder, or of an API server's process.</param>
/// <param name="Number">Rises with each attempt, also across the starts of a folder.</param>
/// <param name="Term">The term of the leader that the sender has found.</param>
internal sealed record WriteHead(Guid Sender, long Number, long Term);

/// <summary>The body of a batch and of its reply: items that each begin with their length. A negative length marks a failure.</summary>
internal static class WriteBatches
{
    public static ReadOnlyMemory<byte> Join(IEnumerable<(ReadOnlyMemory<byte> Json, bool IsFailure)> items)
    {
        ArrayBufferWriter<byte> body = new();
        foreach ((ReadOnlyMemory<byte> json, bool isFailure) in items)
        {
            BinaryPrimitives.WriteInt32LittleEndian(body.GetSpan(sizeof(int)), isFailure ? ~json.Length : json.Length);
            body.Advance(sizeof(int));
            body.Write(json.Span);
        }
        return body.WrittenMemory;
    }

    /// <exception cref="JsonException">An item is cut short.</exception>
    public static List<(ReadOnlyMemory<byte> Json, bool IsFailure)> Split(ReadOnlyMemory<byte> body)
    {
        List<(ReadOnlyMemory<byte>, bool)> items = [];
        while (!body.IsEmpty)
        {
            int length = body.Length < sizeof(int) ? int.MaxValue : BinaryPrimitives.ReadInt32LittleEndian(body.Span);
            int bytes = length < 0 ? ~length : length;
            items.Add((bytes <= body.Length - sizeof(int) ? body.Slice(sizeof(int), bytes) : throw new JsonException("It is cut short."), length < 0));
            body = body[(sizeof(int) + bytes)..];
        }
        return items;
    }
}
