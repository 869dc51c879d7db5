using System.Buffers.Binary;
using System.Text.Json;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Calls;

/// <summary>A request between nodes (docs/internals/formats.md).</summary>
/// <param name="Cluster">The sender's cluster.</param>
/// <param name="To">The node that the sender expects at the address. 0 for any.</param>
/// <param name="Head">JSON.</param>
/// <param name="Body">Bytes whose meaning depends on the call.</param>
internal readonly record struct Envelope(ClusterStamp Cluster, int To, ReadOnlyMemory<byte> Head, ReadOnlyMemory<byte> Body)
{
    private const int HeaderBytes = 32;

    /// <exception cref="JsonException">The bytes are no request.</exception>
    public static Envelope Decode(ReadOnlyMemory<byte> request)
    {
        ReadOnlySpan<byte> bytes = request.Span;
        int head = bytes.Length < HeaderBytes ? -1 : BinaryPrimitives.ReadInt32LittleEndian(bytes[28..]);
        if (head < 0 || head > bytes.Length - HeaderBytes)
        {
            throw new JsonException("It is cut short.");
        }
        ClusterStamp cluster = new(
            new Guid(bytes[..16]), BinaryPrimitives.ReadInt32LittleEndian(bytes[16..]), BinaryPrimitives.ReadInt32LittleEndian(bytes[20..]));
        return new(cluster, BinaryPrimitives.ReadInt32LittleEndian(bytes[24..]), request.Slice(HeaderBytes, head), request[(HeaderBytes + head)..]);
    }

    public T Read<T>() => ClusterJson.Read<T>(Head.Span);

    public ReadOnlyMemory<byte>[] Encode()
    {
        byte[] header = new byte[HeaderBytes];
        Cluster.Id.TryWriteBytes(header);
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(16), Cluster.Generation);
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(20), Cluster.Recoverer);
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(24), To);
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(28), Head.Length);
        return [header, Head, Body];
    }
}

/// <summary>A reply is its content and one last byte, which tells a result from a <see cref="CallFailure"/>.</summary>
internal static class Replies
{
    private const byte Succeeded = 0;
    private const byte Failed = 1;

    public static RentedBytes Of<T>(T value) => OfBytes(ClusterJson.Write(value));

    public static RentedBytes OfBytes(ReadOnlyMemory<byte> content) => RentedBytes.Join([content, (byte[])[Succeeded]]);

    public static RentedBytes OfFailure(CallFailure failure) => RentedBytes.Join([ClusterJson.Write(failure), (byte[])[Failed]]);

    /// <summary>Lets <paramref name="fill"/> write the content in place. It returns the used length.</summary>
    public static async Task<RentedBytes> FillAsync(int bytesMax, Func<Memory<byte>, Task<int>> fill)
    {
        RentedBytes reply = new(bytesMax + 1);
        try
        {
            reply.Length = await fill(reply.Memory[..bytesMax]) + 1;
            reply.Memory.Span[^1] = Succeeded;
            return reply;
        }
        catch
        {
            reply.Dispose();
            throw;
        }
    }

    /// <summary>Cuts a reply down to its content, or disposes it and throws its failure.</summary>
    public static RentedBytes Open(RentedBytes reply)
    {
        if (reply.Memory.Span is [.., Succeeded])
        {
            reply.Length--;
            return reply;
        }
        using (reply)
        {
            throw ClusterJson.Read<CallFailure>(reply.Memory.Span[..Math.Max(0, reply.Length - 1)]).ToException();
        }
    }
}
