using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace StreamHouse.Rpc.Wire;

/// <summary>Decodes messages but leaves one large field where it is. Google.Protobuf would copy it to a new array.</summary>
internal static class LargeField
{
    /// <summary>Merges all fields but one into a message.</summary>
    /// <param name="message">Gets the other fields.</param>
    /// <param name="field">The number of the length-delimited field to leave out.</param>
    /// <param name="encoded">The encoded message.</param>
    /// <returns>The range of the field's bytes. The last one wins if the field is repeated. Null without the field.</returns>
    /// <exception cref="MalformedMessageException">The bytes are not a message of this type.</exception>
    public static Range? MergeOthers(IMessage message, int field, ReadOnlySpan<byte> encoded)
    {
        Range? found = null;
        int merged = 0;
        try
        {
            for (int at = 0; at < encoded.Length;)
            {
                int start = at;
                ulong tag = Varint(encoded, ref at);
                int length = LengthOf(tag & 7, encoded, ref at);
                if (length > encoded.Length - at)
                {
                    throw new MalformedMessageException($"Field {tag >> 3} announces {length} bytes; {encoded.Length - at} are left.");
                }
                at += length;
                if (tag == (((uint)field << 3) | 2))
                {
                    message.MergeFrom(encoded[merged..start]);
                    found = (at - length)..at;
                    merged = at;
                }
            }
            message.MergeFrom(encoded[merged..]);
            return found;
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new MalformedMessageException($"The message is not a valid {message.Descriptor.Name}: {e.Message}", e);
        }
    }

    /// <summary>Counts the elements of lists and the unknown fields at all depths, without decoding. The type must not contain itself.</summary>
    /// <exception cref="MalformedMessageException">The bytes are not a message.</exception>
    public static int CountElements(MessageDescriptor type, ReadOnlySpan<byte> encoded)
    {
        int count = 0;
        for (int at = 0; at < encoded.Length;)
        {
            // Google.Protobuf also ignores the upper bits of a tag.
            uint tag = (uint)(Varint(encoded, ref at) & uint.MaxValue);
            int length = LengthOf(tag & 7, encoded, ref at);
            if (length > encoded.Length - at)
            {
                throw new MalformedMessageException($"Field {tag >> 3} announces {length} bytes; {encoded.Length - at} are left.");
            }
            FieldDescriptor? known = type.FindFieldByNumber((int)(tag >> 3));

            // A field with the wrong wire type is kept as an unknown one.
            bool hasLength = (tag & 7) == 2;
            if (known is null || known.IsRepeated || hasLength != (known.FieldType is FieldType.Message or FieldType.String or FieldType.Bytes))
            {
                count++;
            }
            if (hasLength && known is { FieldType: FieldType.Message })
            {
                count += CountElements(known.MessageType, encoded.Slice(at, length));
            }
            at += length;
        }
        return count;
    }

    /// <summary>Returns how many bytes of the field remain to be skipped. That is 0 for a varint, which this method consumes.</summary>
    private static int LengthOf(ulong wireType, ReadOnlySpan<byte> encoded, ref int at)
    {
        switch (wireType)
        {
            case 0:
                Varint(encoded, ref at);
                return 0;
            case 1:
                return 8;
            case 2:
                return (int)Math.Min(Varint(encoded, ref at), int.MaxValue);
            case 5:
                return 4;
            default:
                throw new MalformedMessageException($"Wire type {wireType} is not supported.");
        }
    }

    private static ulong Varint(ReadOnlySpan<byte> encoded, ref int at)
    {
        ulong value = 0;
        for (int shift = 0; shift < 70 && at < encoded.Length; shift += 7)
        {
            byte b = encoded[at++];
            value |= (ulong)(b & 0x7F) << shift;
            if (b < 0x80)
            {
                return value;
            }
        }
        throw new MalformedMessageException("The message ends inside a number, or the number is longer than ten bytes.");
    }
}

/// <summary>The bytes are not a valid message.</summary>
internal sealed class MalformedMessageException(string message, Exception? inner = null) : Exception(message, inner);
