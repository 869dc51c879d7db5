using System.Buffers;
using StreamHouse.Client.Values;
using StreamHouse.Records;

namespace StreamHouse.Client.Handlers;

/// <summary>
/// Copies of records of one partition, which one runner handles in order. The dispatcher fills it, and then the runner owns its buffers. Other
/// threads read only its progress.
/// </summary>
internal sealed class RecordRun : IDisposable
{
    private const int EntryBytes = 40, HeaderBytes = 128;

    private byte[] _bytes = [];
    private Entry[] _entries = [];
    private int _length;
    private long _next, _begun = -1;

    public int Count { get; private set; }

    /// <summary>About the memory of the records.</summary>
    public long SizeBytes { get; private set; } = 1024;

    /// <summary>The offset of the first record that is not done. <see cref="long.MaxValue"/> if all are.</summary>
    public long Next => Volatile.Read(ref _next);

    /// <summary>The offset of the last record that the runner has taken, or -1.</summary>
    public long Begun => Volatile.Read(ref _begun);

    public ref readonly Entry this[int index] => ref _entries[index];

    /// <returns>The bytes that the record adds.</returns>
    public long Add(in Record record) =>
        Add(record.Offset, record.Timestamp, record.Key, record.Value, record.HeaderCount == 0 ? null : HeaderList.Of(record));

    /// <returns>The bytes that the record adds.</returns>
    public long Add(long offset, long timestampMs, OptionalBytes keyOrNull, OptionalBytes valueOrNull, IReadOnlyList<RecordHeader>? headers)
    {
        ReadOnlySpan<byte> key = keyOrNull.Span, value = valueOrNull.Span;
        Reserve(ref _bytes, _length, key.Length + value.Length);
        Reserve(ref _entries, Count, 1);
        key.CopyTo(_bytes.AsSpan(_length));
        value.CopyTo(_bytes.AsSpan(_length + key.Length));
        _next = Count == 0 ? offset : _next;
        _entries[Count++] = new Entry(offset, timestampMs, _length, keyOrNull.LengthOrMinusOne, valueOrNull.LengthOrMinusOne, headers);
        _length += key.Length + value.Length;
        long added = EntryBytes + key.Length + value.Length;
        for (int i = 0; i < headers?.Count; i++)
        {
            added += HeaderBytes + (2L * headers[i].Key.Length) + (headers[i].Value?.Length ?? 0);
        }
        SizeBytes += added;
        return added;
    }

    /// <summary>False after the consumer has gone back in its partition.</summary>
    public bool Precedes(RecordRun other) => _entries[Count - 1].Offset < other.Next;

    /// <summary>Moves the records of a later run to this one, and disposes of that run.</summary>
    /// <returns>The bytes that the records add.</returns>
    public long Absorb(RecordRun later)
    {
        long added = 0;
        foreach (ref readonly Entry entry in later._entries.AsSpan(0, later.Count))
        {
            added += Add(entry.Offset, entry.TimestampMs, later.KeyOf(entry), later.ValueOf(entry), entry.Headers);
        }
        later.Dispose();
        return added;
    }

    /// <summary>Returns a new run with only one record.</summary>
    public RecordRun CopyOf(int index)
    {
        (RecordRun alone, Entry entry) = (new(), _entries[index]);
        alone.Add(entry.Offset, entry.TimestampMs, KeyOf(entry), ValueOf(entry), entry.Headers);
        return alone;
    }

    public ReadOnlyMemory<byte>? KeyOf(in Entry entry) =>
        entry.KeyBytes < 0 ? default(ReadOnlyMemory<byte>?) : _bytes.AsMemory(entry.At, entry.KeyBytes);

    public ReadOnlyMemory<byte>? ValueOf(in Entry entry) =>
        entry.ValueBytes < 0 ? default(ReadOnlyMemory<byte>?) : _bytes.AsMemory(entry.At + Math.Max(0, entry.KeyBytes), entry.ValueBytes);

    /// <summary>Takes a record. It is a full fence: see <see cref="PartitionProgress.TryBegin"/>.</summary>
    public void Begin(long offset) => Interlocked.Exchange(ref _begun, offset);

    public void FinishBefore(int index) => Volatile.Write(ref _next, index < Count ? _entries[index].Offset : long.MaxValue);

    public void Dispose()
    {
        _entries.AsSpan(0, Count).Clear();
        ArrayPool<Entry>.Shared.Return(_entries);
        ArrayPool<byte>.Shared.Return(_bytes);
        (_entries, _bytes, Count) = ([], [], 0);
    }

    private static void Reserve<T>(ref T[] array, int used, int more)
    {
        if (array.Length - used < more)
        {
            T[] larger = ArrayPool<T>.Shared.Rent(Math.Max(used + more, 2 * used));
            array.AsSpan(0, used).CopyTo(larger);
            ArrayPool<T>.Shared.Return(array, clearArray: typeof(T) != typeof(byte));
            array = larger;
        }
    }

    /// <summary>A record. A length of -1 stands for null.</summary>
    public readonly record struct Entry(long Offset, long TimestampMs, int At, int KeyBytes, int ValueBytes, IReadOnlyList<RecordHeader>? Headers);
}
