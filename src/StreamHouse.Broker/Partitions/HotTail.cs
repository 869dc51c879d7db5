using StreamHouse.Broker.Reading;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// A partition's newest batches in memory, oldest first. The oldest may already be in objects and are kept for readers. Not safe for concurrent use:
/// the partition's lock guards it.
/// </summary>
internal sealed class HotTail(TailMemory memory)
{
    private TailBatch[] _ring = [];
    private int _head;
    private int _count;
    private int _tiered;
    private readonly Queue<LinkedListNode<RetainedBatches>> _retained = new();

    /// <summary>Number of batches.</summary>
    public int Count => _count;

    /// <summary>Bytes of the batches that are not in objects.</summary>
    public long UntieredBytes { get; private set; }

    /// <summary>The first offset in the tail, or <see cref="long.MaxValue"/> if it is empty.</summary>
    public long StartOffset { get; private set; } = long.MaxValue;

    /// <summary>When the oldest batch that is not in objects was added. Null if there is none.</summary>
    public long? UntieredSince => _tiered < _count ? At(_tiered).AddedAt : null;

    /// <summary>A batch by index. The oldest has index 0.</summary>
    public ref readonly TailBatch this[int index] => ref At(index);

    /// <summary>Adds a batch and takes over one reference to its buffer.</summary>
    public void Add(in TailBatch batch)
    {
        if (_count == _ring.Length)
        {
            Grow();
        }
        _ring[(_head + _count) & (_ring.Length - 1)] = batch;
        StartOffset = _count == 0 ? batch.BaseOffset : StartOffset;
        _count++;
        UntieredBytes += batch.Slice.Length;
        memory.CountUntiered(batch.Slice.Length);
        memory.Add(batch.Slice.Owner);
    }

    /// <summary>
    /// Index of the batch that contains <paramref name="offset"/>, or of the next one after it. <see cref="Count"/> if there is none.
    /// </summary>
    public int Find(long offset)
    {
        int low = 0;
        int high = _count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (At(middle).EndOffset <= offset)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }
        return low;
    }

    /// <summary>Notes that all batches up to <paramref name="endOffset"/> are in objects.</summary>
    public void MarkTiered(long endOffset)
    {
        while (_tiered < _count && At(_tiered).EndOffset <= endOffset)
        {
            ref readonly TailBatch batch = ref At(_tiered);
            UntieredBytes -= batch.Slice.Length;
            memory.CountUntiered(-batch.Slice.Length);
            memory.MarkTiered(batch.Slice.Owner);
            _tiered++;
        }
    }

    /// <summary>Notes what the memory knows about this tail, so that it forgets it together with the batches.</summary>
    public void NoteRetained(LinkedListNode<RetainedBatches> batches) => _retained.Enqueue(batches);

    /// <summary>Removes tiered batches up to <paramref name="endOffset"/>.</summary>
    public void Evict(long endOffset)
    {
        while (_retained.TryPeek(out LinkedListNode<RetainedBatches>? oldest) && oldest.Value.EndOffset <= endOffset)
        {
            memory.Forget(_retained.Dequeue());
        }
        while (_tiered > 0 && At(0).EndOffset <= endOffset)
        {
            _tiered--;
            RemoveFirst();
        }
        if (_count == 0)
        {
            _ring = [];
            _head = 0;
            _retained.TrimExcess();
        }
    }

    /// <summary>Removes all batches.</summary>
    public void Clear()
    {
        MarkTiered(long.MaxValue);
        Evict(long.MaxValue);
    }

    private void RemoveFirst()
    {
        ref TailBatch first = ref _ring[_head];
        SharedBuffer owner = first.Slice.Owner;
        first = default;
        _head = (_head + 1) & (_ring.Length - 1);
        _count--;
        StartOffset = _count == 0 ? long.MaxValue : At(0).BaseOffset;
        memory.Remove(owner);
        owner.Release();
    }

    private ref TailBatch At(int index) => ref _ring[(_head + index) & (_ring.Length - 1)];

    private void Grow()
    {
        TailBatch[] larger = new TailBatch[Math.Max(1, _ring.Length * 2)];
        for (int i = 0; i < _count; i++)
        {
            larger[i] = At(i);
        }
        _ring = larger;
        _head = 0;
    }
}
