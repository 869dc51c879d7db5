using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;

namespace StreamHouse.Rpc.Wire;

/// <summary>
/// A lane carries the messages of one ProduceStream call over a connection of its own, without HTTP/2. See ADR 50.
/// <code>
/// client: greeting | ticket | (u32 length | request)...
/// server: greeting | (u32 length | response)... | u32 0
/// </code>
/// </summary>
internal static class LaneFormat
{
    /// <summary>A client asks for a ticket with this header of the call. The response's header has the ticket.</summary>
    public const string Header = "streamhouse-lane";

    /// <summary>A ticket has this many hexadecimal digits.</summary>
    public const int TicketBytes = 32;

    public const int PrefixBytes = sizeof(uint);

    public static ReadOnlySpan<byte> Greeting => "SHLANE1\n"u8;

    public static ReadOnlySpan<byte> End => [0, 0, 0, 0];

    public static void Write(IBufferWriter<byte> output, IMessage message)
    {
        int bytes = message.CalculateSize();
        Span<byte> frame = output.GetSpan(PrefixBytes + bytes);
        BinaryPrimitives.WriteInt32BigEndian(frame, bytes);
        message.WriteTo(frame.Slice(PrefixBytes, bytes));
        output.Advance(PrefixBytes + bytes);
    }
}
