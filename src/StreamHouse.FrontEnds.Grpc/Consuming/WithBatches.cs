using System.Buffers;
using Google.Protobuf;
using Grpc.Core;

namespace StreamHouse.FrontEnds.Grpc.Consuming;

/// <summary>A response whose batches stay in the engine's memory until they are copied to the connection.</summary>
/// <param name="Message">The response without its batches.</param>
/// <param name="Batches">The batches. Their slices must stay valid until the response is written.</param>
/// <typeparam name="T">The generated message.</typeparam>
internal sealed record WithBatches<T>(T Message, CommittedBatches Batches)
    where T : class, IMessage<T>
{
    private const int HeadBytesMax = 10;

    /// <summary>Creates the codec.</summary>
    /// <param name="field">The number of the field for the batches. They follow the other fields.</param>
    public static Marshaller<WithBatches<T>> CodecOf(int field) =>
        new((response, context) => response.Write(context, field), static _ => throw new NotSupportedException("Only servers send responses."));

    private void Write(SerializationContext context, int field)
    {
        int bytes = Batches.Filler.Length;
        for (int i = 0; i < Batches.Slices.Count; i++)
        {
            bytes = checked(bytes + Batches.Slices[i].Length);
        }
        byte[] head = [];
        int headBytes = 0;
        if (bytes > 0)
        {
            using CodedOutputStream stream = new(head = new byte[HeadBytesMax]);
            stream.WriteTag(field, WireFormat.WireType.LengthDelimited);
            stream.WriteLength(bytes);
            headBytes = (int)stream.Position;
        }
        context.SetPayloadLength(Message.CalculateSize() + headBytes + bytes);
        IBufferWriter<byte> output = context.GetBufferWriter();
        Message.WriteTo(output);
        output.Write(head.AsSpan(0, headBytes));
        for (int i = 0; i < Batches.Slices.Count; i++)
        {
            output.Write(Batches.Slices[i].Span);
        }
        output.Write(Batches.Filler);
        context.Complete();
    }
}
