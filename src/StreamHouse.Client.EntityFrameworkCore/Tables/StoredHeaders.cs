using StreamHouse.Records;

namespace StreamHouse.Client.EntityFrameworkCore.Tables;

/// <summary>The column <c>headers</c>. <c>docs/internals/formats.md</c> describes the format.</summary>
internal static class StoredHeaders
{
    private static ReadOnlySpan<byte> Prefix => "SHOH\u0001"u8;

    public static byte[] Write(IEnumerable<RecordHeader> headers)
    {
        using MemoryStream bytes = new();
        using BinaryWriter writer = new(bytes);
        writer.Write(Prefix);
        foreach (RecordHeader header in headers)
        {
            writer.Write(header.Key);
            writer.Write(header.Value?.Length ?? -1);
            writer.Write(header.Value.GetValueOrDefault().Span);
        }
        return bytes.ToArray();
    }

    /// <exception cref="InvalidDataException">The bytes are damaged, or of a newer version.</exception>
    public static List<RecordHeader> Read(byte[]? stored)
    {
        if (stored is null || !stored.AsSpan().StartsWith(Prefix))
        {
            throw new InvalidDataException("The row's headers have an unknown format.");
        }
        using MemoryStream bytes = new(stored) { Position = Prefix.Length };
        using BinaryReader reader = new(bytes);
        List<RecordHeader> headers = [];
        try
        {
            while (bytes.Position < bytes.Length)
            {
                string name = reader.ReadString();
                int length = reader.ReadInt32();
                headers.Add(length < 0 ? new(name, null) : new(name, stored.AsMemory((int)bytes.Position, length)));
                bytes.Position += Math.Max(0, length);
            }
            return headers;
        }
        catch (Exception e) when (e is IOException or FormatException or ArgumentOutOfRangeException)
        {
            throw new InvalidDataException("The row's headers are damaged.", e);
        }
    }
}
