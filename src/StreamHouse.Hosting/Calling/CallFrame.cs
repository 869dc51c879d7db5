using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamHouse.Hosting.Calling;

/// <summary>What a frame of a call stream carries. The numbers are part of the wire format.</summary>
internal enum CallKind : byte
{
    /// <summary>A question whether the connection lives, and its answer.</summary>
    Ping = 0,

    Reply = 1,

    /// <summary>The reply of a server that does not serve the call now. The call has had no effect.</summary>
    NotTaken = 2,

    Write = 3,
    Claim = 4,
    Marker = 5,
}

/// <summary>The header of a frame (docs/internals/formats.md).</summary>
/// <param name="Kind">The call, or the kind of its reply.</param>
/// <param name="Number">Pairs a reply with its call.</param>
/// <param name="Length">The bytes that follow.</param>
internal readonly record struct CallFrame(CallKind Kind, int Number, int Length)
{
    public const int Bytes = 9;

    public static CallFrame Read(ReadOnlySpan<byte> bytes) => new((CallKind)bytes[8], ReadInt32LittleEndian(bytes[4..]), ReadInt32LittleEndian(bytes));

    public void WriteTo(Span<byte> bytes)
    {
        WriteInt32LittleEndian(bytes, Length);
        WriteInt32LittleEndian(bytes[4..], Number);
        bytes[8] = (byte)Kind;
    }
}
