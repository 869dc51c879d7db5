using System.Runtime.InteropServices;
using System.Security.Cryptography;
using StreamHouse.Records;

namespace StreamHouse.Broker.Compaction;

/// <summary>
/// The newest offset of each key, in one buffer of a fixed size. It compares whole keys, so equal hashes only cost time. A long key is represented by
/// its SHA-256 digest. Not thread-safe.
/// </summary>
/// <remarks>
/// The buffer begins with a table of slots, with linear probing. A slot has the key's hash and the position of its entry. The entries follow the
/// table: offset, length, key.
/// </remarks>
internal sealed class KeyMap
{
    /// <summary>Longer keys are represented by their digests.</summary>
    public const int KeyBytesMax = 128;

    /// <summary>The number of records that <see cref="Prefetch"/> looks at.</summary>
    public const int PrefetchedRecords = 64;

    private const int EntryHeadBytes = sizeof(long) + sizeof(byte);
    private const byte DigestLength = KeyBytesMax + 1;

    private readonly Memory<byte> _memory;
    private readonly int _slots;
    private int _used;

    /// <param name="memory">Holds the map. It needs 512 bytes, or what <see cref="BytesFor"/> returns. Its content does not matter.</param>
    /// <param name="keysMax">The caller adds no more keys than this. With a small number, the map touches less memory.</param>
    public KeyMap(Memory<byte> memory, long keysMax)
    {
        _memory = memory;
        _slots = SlotsFor(memory.Length, keysMax);
        _used = _slots * sizeof(ulong);
        memory.Span[.._used].Clear();
    }

    /// <summary>The number of keys.</summary>
    public int Count { get; private set; }

    /// <summary>Returns the size of a map that holds any <paramref name="keysMax"/> keys, or <paramref name="bytesMax"/> if that is less.</summary>
    public static int BytesFor(int bytesMax, long keysMax) =>
        (int)Math.Min(bytesMax, (SlotsFor(bytesMax, keysMax) * sizeof(ulong)) + (Math.Clamp(keysMax, 2, bytesMax) * (EntryHeadBytes + KeyBytesMax)));

    /// <summary>Sets the offset of a key.</summary>
    /// <returns>False if the key is new and the map is full.</returns>
    public bool TryPut(ReadOnlySpan<byte> key, long offset)
    {
        scoped ReadOnlySpan<byte> stored = key.Length <= KeyBytesMax ? key : Digest(key, stackalloc byte[SHA256.HashSizeInBytes]);
        byte length = (byte)Math.Min(key.Length, DigestLength);
        uint hash = Hash(stored);
        Span<byte> memory = _memory.Span;
        ref ulong slot = ref FindSlot(memory, stored, length, hash);
        if (slot == 0)
        {
            if (Count >= _slots * 3L / 4 || EntryHeadBytes + stored.Length > memory.Length - _used)
            {
                return false;
            }
            slot = ((ulong)hash << 32) | (uint)_used;
            memory[_used + sizeof(long)] = length;
            stored.CopyTo(memory[(_used + EntryHeadBytes)..]);
            _used += EntryHeadBytes + stored.Length;
            Count++;
        }
        MemoryMarshal.Write(memory[(int)(uint)slot..], in offset);
        return true;
    }

    /// <summary>Returns the offset of a key, or -1.</summary>
    public long Find(ReadOnlySpan<byte> key)
    {
        if (Count == 0)
        {
            return -1;
        }
        scoped ReadOnlySpan<byte> stored = key.Length <= KeyBytesMax ? key : Digest(key, stackalloc byte[SHA256.HashSizeInBytes]);
        Span<byte> memory = _memory.Span;
        ulong slot = FindSlot(memory, stored, (byte)Math.Min(key.Length, DigestLength), Hash(stored));
        return slot == 0 ? -1 : MemoryMarshal.Read<long>(memory[(int)(uint)slot..]);
    }

    /// <summary>
    /// Loads what the keys of the next records need into the processor's cache. These loads overlap, whereas each lookup would wait for its own.
    /// </summary>
    public void Prefetch(RecordReader records)
    {
        Span<byte> memory = _memory.Span;
        Span<ulong> slots = MemoryMarshal.Cast<byte, ulong>(memory);
        Span<int> places = stackalloc int[PrefetchedRecords];
        int count = 0;
        while (count < places.Length && records.Read())
        {
            ReadOnlySpan<byte> key = records.Current.Key.Span;
            places[count++] = key.Length <= KeyBytesMax ? FirstSlotOf(Hash(key)) : 0;
        }
        foreach (ref int place in places[..count])
        {
            place = (int)(uint)slots[place];
        }
        foreach (int place in places[..count])
        {
            // An entry may span two cache lines. The compiler would drop plain reads.
            _ = Volatile.Read(ref memory[place]);
            _ = Volatile.Read(ref memory[Math.Min(place + 32, memory.Length - 1)]);
        }
    }

    private static int SlotsFor(int bytes, long keysMax) => (int)Math.Min(2 * Math.Clamp(keysMax, 2, bytes), bytes / 4 / sizeof(ulong));

    private static ReadOnlySpan<byte> Digest(ReadOnlySpan<byte> key, Span<byte> digest) => digest[..SHA256.HashData(key, digest)];

    // The runtime's hash of strings has a secret seed, so a client cannot choose keys that share a slot. No result depends on the seed.
    private static uint Hash(ReadOnlySpan<byte> key) =>
        (uint)HashCode.Combine(string.GetHashCode(MemoryMarshal.Cast<byte, char>(key)), key.Length % 2 == 0 ? -1 : key[^1]);

    private int FirstSlotOf(uint hash) => (int)(((ulong)hash * (uint)_slots) >> 32);

    // Returns the key's slot, or the free slot where it belongs. A quarter of the slots is always free.
    private ref ulong FindSlot(Span<byte> memory, scoped ReadOnlySpan<byte> key, byte length, uint hash)
    {
        Span<ulong> slots = MemoryMarshal.Cast<byte, ulong>(memory)[.._slots];
        for (int i = FirstSlotOf(hash); ; i = i + 1 == slots.Length ? 0 : i + 1)
        {
            ulong slot = slots[i];
            int at = (int)(uint)slot;
            if (slot == 0 || (slot >> 32 == hash && memory[at + sizeof(long)] == length && memory[(at + EntryHeadBytes)..].StartsWith(key)))
            {
                return ref slots[i];
            }
        }
    }
}
