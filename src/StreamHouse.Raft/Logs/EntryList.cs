namespace StreamHouse.Raft.Logs;

/// <summary>The entries in memory: all that follow the base entry, of which only index and term are known.</summary>
/// <remarks>
/// A slot of the array is written once. Whatever removes entries moves the rest to a new array. So messages and writes refer to slices
/// of the array without a copy, and other threads can read those at any time.
/// </remarks>
internal sealed class EntryList(long baseIndex, long baseTerm)
{
    public const long UnknownTerm = -1;

    private Entry[] _slots = [];
    private int _start;
    private int _count;

    public long BaseIndex { get; private set; } = baseIndex;

    public long BaseTerm { get; private set; } = baseTerm;

    public long LastIndex => BaseIndex + _count;

    public long LastTerm => TermAt(LastIndex);

    public long SizeBytes { get; private set; }

    public static long FingerprintOf(in Entry entry) => (1L << 32) | entry.Checksum;

    public static long SizeOf(ReadOnlySpan<Entry> entries)
    {
        long bytes = 0;
        foreach (ref readonly Entry entry in entries)
        {
            bytes += entry.SizeBytes;
        }
        return bytes;
    }

    public long TermAt(long index) =>
        index == BaseIndex ? BaseTerm : index < BaseIndex || index > LastIndex ? UnknownTerm : _slots[_start + (int)(index - BaseIndex) - 1].Term;

    /// <summary>The entries above <paramref name="after"/>, up to and including <paramref name="last"/>.</summary>
    public ReadOnlyMemory<Entry> Slice(long after, long last)
    {
        if (last <= after)
        {
            return default;
        }
        Invariant.Check(after >= BaseIndex && last <= LastIndex, "The entries are in memory.");
        return new ReadOnlyMemory<Entry>(_slots, _start + (int)(after - BaseIndex), (int)(last - after));
    }

    /// <summary>The last index up to <paramref name="index"/> whose term is at most <paramref name="term"/>, or is no longer known.</summary>
    public long LastPossibleMatch(long index, long term)
    {
        long high = Math.Min(index, LastIndex);
        long low = Math.Min(high, BaseIndex - 1);
        while (low < high)
        {
            long middle = high - ((high - low) / 2);
            (low, high) = TermAt(middle) <= term ? (middle, high) : (low, middle - 1);
        }
        return Math.Max(low, 0);
    }

    /// <summary>The checksum of an entry, as a number that is never 0. It is 0 if the list lacks the entry.</summary>
    public long FingerprintAt(long index) => index > BaseIndex && index <= LastIndex ? FingerprintOf(Slice(index - 1, index).Span[0]) : 0;

    public void Append(in Entry entry)
    {
        Invariant.Check(entry.Index == LastIndex + 1, "The log has no gaps.");
        if (_start + _count == _slots.Length)
        {
            Move(Math.Max(2, 2 * _count));
        }
        _slots[_start + _count++] = entry;
        SizeBytes += entry.SizeBytes;
    }

    public void RemoveAfter(long index)
    {
        SizeBytes -= SizeOf(Slice(index, LastIndex).Span);
        _count = (int)(index - BaseIndex);
        Move(_count);
    }

    public void RemoveThrough(long index)
    {
        int removed = (int)(index - BaseIndex);
        SizeBytes -= SizeOf(Slice(BaseIndex, index).Span);
        (BaseTerm, BaseIndex) = (TermAt(index), index);
        (_start, _count) = (_start + removed, _count - removed);

        // The array keeps the payloads of removed entries alive. Moving only when they are the larger part keeps the cost per entry constant.
        if (_start >= _count)
        {
            Move(2 * _count);
        }
    }

    public void Reset(long index, long term) => (_slots, _start, _count, BaseIndex, BaseTerm, SizeBytes) = ([], 0, 0, index, term, 0);

    /// <summary>Frees spare slots, unless there are few in relation to the entries.</summary>
    public void Trim()
    {
        if (_slots.Length > (2 * _count) + 2 || (_start > 0 && _count < 64))
        {
            Move(_count);
        }
    }

    private void Move(int capacity)
    {
        Entry[] slots = capacity == 0 ? [] : new Entry[capacity];
        _slots.AsSpan(_start, _count).CopyTo(slots);
        (_slots, _start) = (slots, 0);
    }
}
