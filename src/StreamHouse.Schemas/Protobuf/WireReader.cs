using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using static Google.Protobuf.WireFormat;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Reads Protobuf's encoding from the start of a span. It neither throws nor allocates: false means that the bytes are malformed.</summary>
internal static class WireReader
{
    /// <summary>The most levels of messages, as in Google's libraries.</summary>
    public const int DepthMax = 100;

    public static long Unzigzag(ulong bits) => (long)(bits >> 1) ^ -(long)(bits & 1);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryVarint(scoped ref ReadOnlySpan<byte> rest, out ulong value)
    {
        value = 0;
        for (int i = 0; i < rest.Length && i < 10; i++)
        {
            value |= (ulong)(rest[i] & 0x7f) << (7 * i);
            if (rest[i] < 0x80)
            {
                rest = rest[(i + 1)..];
                return true;
            }
        }
        return false;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryTag(scoped ref ReadOnlySpan<byte> rest, out int number, out WireType wire)
    {
        bool isRead = TryVarint(ref rest, out ulong tag);
        (number, wire) = ((int)(tag >> 3), (WireType)(tag & 7));
        return isRead && tag is >= 8 and <= uint.MaxValue && wire <= WireType.Fixed32;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryBytes(scoped ref ReadOnlySpan<byte> rest, out ReadOnlySpan<byte> bytes)
    {
        bytes = default;
        if (!TryVarint(ref rest, out ulong length) || length > (ulong)rest.Length)
        {
            return false;
        }
        bytes = rest[..(int)length];
        rest = rest[(int)length..];
        return true;
    }

    /// <summary>Reads a varint or a fixed value.</summary>
    public static bool TryNumber(scoped ref ReadOnlySpan<byte> rest, WireType wire, out ulong bits)
    {
        if (wire == WireType.Varint)
        {
            return TryVarint(ref rest, out bits);
        }
        int size = wire == WireType.Fixed32 ? 4 : 8;
        if (rest.Length < size)
        {
            bits = 0;
            return false;
        }
        bits = size == 4 ? BinaryPrimitives.ReadUInt32LittleEndian(rest) : BinaryPrimitives.ReadUInt64LittleEndian(rest);
        rest = rest[size..];
        return true;
    }

    /// <summary>Reads the value after a tag. The content has no length, and no end of a group.</summary>
    public static bool TryValue(scoped ref ReadOnlySpan<byte> rest, int number, WireType wire, int depth, out ReadOnlySpan<byte> content)
    {
        if (wire == WireType.LengthDelimited)
        {
            return TryBytes(ref rest, out content);
        }
        ReadOnlySpan<byte> start = content = rest;
        if (wire != WireType.StartGroup)
        {
            bool isRead = wire != WireType.EndGroup && TryNumber(ref rest, wire, out _);
            content = start[..^rest.Length];
            return isRead;
        }
        while (depth < DepthMax)
        {
            content = start[..^rest.Length];
            if (!TryTag(ref rest, out int inner, out wire))
            {
                return false;
            }
            if (wire == WireType.EndGroup || !TryValue(ref rest, inner, wire, depth + 1, out _))
            {
                return wire == WireType.EndGroup && inner == number;
            }
        }
        return false;
    }
}
