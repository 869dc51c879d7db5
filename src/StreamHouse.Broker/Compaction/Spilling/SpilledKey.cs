using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace StreamHouse.Broker.Compaction.Spilling;

/// <summary>The entry for one record in a bin: its offset, the length of its key, and the key. A SHA-256 digest stands for a long key.</summary>
internal readonly ref struct SpilledKey
{
    /// <summary>The size of the longest entry.</summary>
    public const int BytesMax = sizeof(long) + KeyMap.KeyBytesMax;

    // This length marks a digest. Shorter keys fit into the key map together with their length.
    private const byte DigestLength = KeyMap.KeyBytesMax;
    private const int KeyAt = sizeof(long) + sizeof(byte);

    /// <summary>Reads the first of some entries.</summary>
    public SpilledKey(ReadOnlySpan<byte> entries) => Bytes = entries[..BytesOf(entries[sizeof(long)])];

    /// <summary>The whole entry.</summary>
    public ReadOnlySpan<byte> Bytes { get; }

    public long Offset => MemoryMarshal.Read<long>(Bytes);

    /// <summary>Stands for the key. It includes the length, so that a digest differs from a short key with the same bytes.</summary>
    public ReadOnlySpan<byte> Id => Bytes[sizeof(long)..];

    /// <summary>Writes an entry, and returns its size.</summary>
    public static int Write(Span<byte> destination, long offset, ReadOnlySpan<byte> key)
    {
        byte length = (byte)Math.Min(key.Length, DigestLength);
        MemoryMarshal.Write(destination, in offset);
        destination[sizeof(long)] = length;
        if (length == DigestLength)
        {
            SHA256.HashData(key, destination[KeyAt..]);
        }
        else
        {
            key.CopyTo(destination[KeyAt..]);
        }
        return BytesOf(length);
    }

    private static int BytesOf(byte length) => KeyAt + (length == DigestLength ? SHA256.HashSizeInBytes : length);
}
