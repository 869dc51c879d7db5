using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// The transactions in a led partition's log: where each begins and ends. They determine the last stable offset, and what readers of committed
/// records skip. Not safe for concurrent use: the partition's lock guards it.
/// </summary>
internal sealed class PartitionTransactions
{
    /// <summary>This many aborted transactions stay in memory after their upload, so that readers near the end need not ask the metadata.</summary>
    public const int TieredAbortedMax = 256;

    // Most partitions never have a transaction. Until their first one they share these collections, which stay empty.
    private static readonly Dictionary<long, OpenTransaction> NoneOpen = [];
    private static readonly List<Ended> NoneEnded = [];
    private static readonly List<AbortedTransaction> NoneAborted = [];

    private Dictionary<long, OpenTransaction> _open = NoneOpen;

    // Transactions whose markers are not in objects yet, in the order of the markers. The first _visible markers are below the high watermark.
    private List<Ended> _ended = NoneEnded;
    private List<AbortedTransaction> _aborted = NoneAborted;
    private int _visible;

    // The first offset of the oldest transaction without a visible marker.
    private long _firstOpen = long.MaxValue;

    /// <summary>Continues from the state at the end of the manifest.</summary>
    public PartitionTransactions(Lease lease)
    {
        foreach (OpenTransaction open in lease.OpenTransactions)
        {
            Open(open);
        }
        AbortedEndOffset = AbortedKnownFrom = lease.AbortedEndOffset;
    }

    /// <summary>Number of transactions without a sequenced marker.</summary>
    public int OpenCount => _open.Count;

    /// <summary>The offset after the newest visible abort marker. 0 if there is none.</summary>
    public long AbortedEndOffset { get; private set; }

    /// <summary><see cref="ListAborted"/> knows all markers from this offset on. The metadata has the older ones.</summary>
    public long AbortedKnownFrom { get; private set; }

    /// <summary>See <see cref="PartitionStatus.FirstOpenOffset"/>.</summary>
    public long? FirstOpenBelow(long highWatermark) => _firstOpen < highWatermark ? _firstOpen : null;

    /// <summary>The transaction of a producer that has no sequenced marker, or null.</summary>
    public OpenTransaction? FindOpen(long producerId) => _open.TryGetValue(producerId, out OpenTransaction open) ? open : null;

    /// <summary>Notes a sequenced batch of a transaction, or a marker.</summary>
    public void Add(in RecordBatchView batch)
    {
        if (!batch.IsControl)
        {
            Open(new OpenTransaction(batch.ProducerId, batch.ProducerEpoch, batch.BaseOffset));
        }
        else if (FindOpen(batch.ProducerId) is { } open)
        {
            _ended.Add(new Ended(open, batch.BaseOffset, ControlRecord.Read(batch).Type == ControlRecordType.Abort, FirstWithoutMarker()));
            _open.Remove(open.ProducerId);
        }
    }

    /// <summary>Notes a new high watermark.</summary>
    /// <returns>Whether a transaction has ended for readers.</returns>
    public bool Show(long highWatermark)
    {
        int before = _visible;
        for (; _visible < _ended.Count && _ended[_visible].MarkerOffset < highWatermark; _visible++)
        {
            if (_ended[_visible].IsAborted)
            {
                _aborted.Add(_ended[_visible].Range);
                AbortedEndOffset = _ended[_visible].MarkerOffset + 1;
            }
        }
        if (_visible == before)
        {
            return false;
        }
        _firstOpen = _visible < _ended.Count ? _ended[_visible].StableOffset : FirstWithoutMarker();
        return true;
    }

    /// <summary>Returns the transaction state to store with a slice. Null if no transaction begins or ends in it.</summary>
    public SliceTransactions? Seal(long baseOffset, long endOffset)
    {
        if (_open.Count == 0 && _ended.Count == 0)
        {
            return null;
        }
        List<OpenTransaction> open =
        [
            .. _open.Values.Concat(_ended.Where(e => e.MarkerOffset >= endOffset).Select(e => e.Begin))
                .Where(t => t.FirstOffset < endOffset).OrderBy(t => t.FirstOffset),
        ];
        List<Ended> ended = _ended.FindAll(e => e.MarkerOffset >= baseOffset && e.MarkerOffset < endOffset);
        return ended.Count == 0 && !open.Exists(t => t.FirstOffset >= baseOffset) ? null
            : new SliceTransactions(open, [.. ended.Where(e => e.IsAborted).Select(e => new AbortedRow(e.Range, e.StableOffset))]);
    }

    /// <summary>Drops the state that the metadata now stores.</summary>
    public void MarkTiered(long endOffset)
    {
        int tiered = 0;
        while (tiered < _visible && _ended[tiered].MarkerOffset < endOffset)
        {
            tiered++;
        }
        if (tiered > 0)
        {
            _ended.RemoveRange(0, tiered);
            _visible -= tiered;
        }
        int dropped = FirstAbortedFrom(endOffset) - TieredAbortedMax;
        if (dropped > 0)
        {
            AbortedKnownFrom = _aborted[dropped - 1].LastOffset + 1;
            _aborted.RemoveRange(0, dropped);
        }
    }

    /// <summary>Lists the aborted transactions in memory that overlap a range of offsets. Null if there are none.</summary>
    public List<AbortedTransaction>? ListAborted(long fromOffset, long toOffset)
    {
        List<AbortedTransaction>? found = null;
        for (int i = FirstAbortedFrom(fromOffset); i < _aborted.Count; i++)
        {
            if (_aborted[i].FirstOffset < toOffset)
            {
                (found ??= []).Add(_aborted[i]);
            }
        }
        return found;
    }

    private void Open(OpenTransaction transaction)
    {
        if (_open == NoneOpen)
        {
            (_open, _ended, _aborted) = ([], [], []);
        }
        if (_open.TryAdd(transaction.ProducerId, transaction))
        {
            _firstOpen = Math.Min(_firstOpen, transaction.FirstOffset);
        }
    }

    private long FirstWithoutMarker()
    {
        long first = long.MaxValue;
        foreach (OpenTransaction open in _open.Values)
        {
            first = Math.Min(first, open.FirstOffset);
        }
        return first;
    }

    private int FirstAbortedFrom(long markerOffset)
    {
        int index = _aborted.Count;
        while (index > 0 && _aborted[index - 1].LastOffset >= markerOffset)
        {
            index--;
        }
        return index;
    }

    // StableOffset is the first offset of the oldest transaction that was open just before the marker.
    private readonly record struct Ended(OpenTransaction Begin, long MarkerOffset, bool IsAborted, long StableOffset)
    {
        public AbortedTransaction Range => new(Begin.ProducerId, Begin.FirstOffset, MarkerOffset);
    }
}
