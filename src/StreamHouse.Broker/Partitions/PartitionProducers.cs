using StreamHouse.Broker.Producers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// A partition's idempotent producers in two tables. The <i>durable</i> table contains durable batches only. The <i>pending</i> table also contains
/// batches that are sequenced but not durable. New batches are checked against the pending table. If pending batches fail, the durable table replaces
/// it. Not safe for concurrent use: the partition's lock guards it.
/// </summary>
internal sealed class PartitionProducers
{
    /// <summary>Pause between attempts to read damaged state again, because an operator may have restored it.</summary>
    private static readonly TimeSpan DamageRetry = TimeSpan.FromSeconds(5);

    private readonly int _producersMax;
    private ProducerTable _durable;

    // An idle partition has one table for both, until the next batch.
    private ProducerTable _pending;
    private bool _loading;
    private long _damageMet;

    /// <param name="producersMax">Number of producers to remember.</param>
    /// <param name="loaded">True if no stored state must be loaded first.</param>
    public PartitionProducers(int producersMax, bool loaded)
    {
        _producersMax = producersMax;
        _pending = _durable = new ProducerTable(producersMax);
        Loaded = loaded;
    }

    /// <summary>Number of remembered producers.</summary>
    public int Count => _pending.Count;

    /// <summary>Whether sequences can be checked.</summary>
    public bool Loaded { get; private set; }

    /// <summary>
    /// Set if the stored state is missing or damaged; then all appends are refused with it. The tail is still uploaded, each slice with a partial
    /// snapshot.
    /// </summary>
    public AppendResult? Damage { get; private set; }

    /// <summary>Whether slices can be sealed.</summary>
    public bool CanSnapshot => Loaded || Damage is not null;

    /// <summary>Whether an append waits for the stored state.</summary>
    public bool LoadRequested { get; private set; }

    /// <summary>Requests the stored state; see <see cref="StartLoading"/>.</summary>
    public void RequestLoad() => LoadRequested = true;

    /// <summary>
    /// Requests damaged state again if <see cref="DamageRetry"/> has passed. Only while the whole tail is in objects, because a new slice would
    /// change which state to load.
    /// </summary>
    public void RequestReload(HotTail tail, TimeProvider clock)
    {
        if (tail.UntieredBytes == 0 && clock.GetElapsedTime(_damageMet) >= DamageRetry)
        {
            _damageMet = clock.GetTimestamp();
            LoadRequested = true;
        }
    }

    /// <summary>Whether the caller must start to load now.</summary>
    public bool StartLoading()
    {
        if (!LoadRequested || _loading || Loaded)
        {
            return false;
        }
        return _loading = true;
    }

    /// <summary>Notes that loading failed. The next idempotent append tries again.</summary>
    public void LoadFailed() => (_loading, LoadRequested) = (false, false);

    /// <summary>
    /// Replaces the state by the stored state as of <paramref name="snapshotEnd"/>, then adds the tail's batches above that offset.
    /// </summary>
    public void Load(IReadOnlyList<ProducerSnapshot> snapshots, HotTail tail, long snapshotEnd, long nowMs)
    {
        if (Loaded)
        {
            return;
        }
        _durable = new ProducerTable(_producersMax);
        foreach (ProducerSnapshot snapshot in snapshots)
        {
            _durable.Load(snapshot);
        }
        Replay(tail, nowMs, snapshotEnd);
        Loaded = true;
        Damage = null;
        LoadFailed();
    }

    /// <summary>Notes that the stored state is missing or damaged. From now on the tables contain only what came after it.</summary>
    /// <returns>Whether this is the first time.</returns>
    public bool MarkDamaged(in AppendResult refusal, HotTail tail, long snapshotEnd, long nowMs, TimeProvider clock)
    {
        LoadFailed();
        _damageMet = clock.GetTimestamp();
        bool isNew = !Loaded && Damage is null;
        if (isNew)
        {
            Replay(tail, nowMs, snapshotEnd);
        }
        if (!Loaded)
        {
            Damage = refusal;
        }
        return isNew;
    }

    /// <summary>Adds the batches of a recovered tail.</summary>
    public void Replay(HotTail tail, long nowMs, long fromOffset = 0)
    {
        for (int i = tail.Find(fromOffset); i < tail.Count; i++)
        {
            if (ProducerStamp.TryRead(new RecordBatchView(tail[i].Slice.Span), out ProducerStamp stamp))
            {
                _durable.Note(stamp, tail[i].BaseOffset, nowMs);
            }
        }
        _pending = _durable.Copy();
    }

    /// <summary>Checks a batch against the pending table.</summary>
    /// <param name="stamp">The batch's producer, epoch and sequences.</param>
    /// <param name="originalOffset">For a duplicate, the base offset of the original batch; otherwise -1.</param>
    public SequenceCheck Check(in ProducerStamp stamp, out long originalOffset) => _pending.Check(stamp, out originalOffset);

    /// <summary>Whether a batch of a producer is sequenced.</summary>
    public bool Contains(long producerId) => _pending.Contains(producerId);

    /// <summary>Whether the marker of a producer's transaction is sequenced.</summary>
    public bool HasEnded(long producerId, int number) => _pending.HasEnded(producerId, number);

    /// <summary>Whether each of these batches is the next one of its producer, once those before it are appended.</summary>
    /// <param name="batches">The batches in order.</param>
    /// <param name="unknownSequenceMax">The highest sequence at which an unknown producer may begin. -1 for none.</param>
    public bool AreNext(IReadOnlyList<ReferencedBatch> batches, int unknownSequenceMax)
    {
        Dictionary<long, ProducerStamp>? latest = null;
        for (int i = 0; i < batches.Count; i++)
        {
            if (batches[i].Stamp is not { } stamp)
            {
                continue;
            }
            bool isNext = latest is not null && latest.TryGetValue(stamp.ProducerId, out ProducerStamp before)
                ? stamp.Epoch == before.Epoch && stamp.FirstSequence == ((before.LastSequence + 1) & int.MaxValue)
                : Check(stamp, out _) is var check
                    && (check == SequenceCheck.Next || (check == SequenceCheck.Unknown && stamp.FirstSequence <= unknownSequenceMax));
            if (!isNext)
            {
                return false;
            }
            (latest ??= [])[stamp.ProducerId] = stamp;
        }
        return true;
    }

    public void NotePending(in ProducerStamp stamp, long baseOffset, long nowMs)
    {
        Separate();
        _pending.Note(stamp, baseOffset, nowMs);
    }

    public void NoteDurable(in ProducerStamp stamp, long baseOffset, long nowMs)
    {
        Separate();
        _durable.Note(stamp, baseOffset, nowMs);
    }

    /// <summary>Forgets the producers that have been idle since <paramref name="beforeMs"/>, in milliseconds since 1970.</summary>
    public void ForgetIdle(long beforeMs)
    {
        _durable.ForgetIdle(beforeMs);
        _pending.ForgetIdle(beforeMs);
        _pending = _pending.IsSmallCopyOf(_durable) ? _durable : _pending;
    }

    /// <summary>Forgets the producers that have been idle longest, until <paramref name="count"/> are left.</summary>
    public void KeepNewest(int count)
    {
        _durable.KeepNewest(count);
        _pending.KeepNewest(count);
    }

    /// <summary>Drops the pending batches, because they failed.</summary>
    public void FallBack() => _pending = _durable.Copy();

    /// <summary>The state for a slice that ends at the last durable batch, or with <paramref name="sequenced"/> at the last sequenced one.</summary>
    /// <param name="sequenced">Whether to include batches that are not durable.</param>
    /// <param name="expiredBeforeMs">See <see cref="ProducerExpiry.BeforeMs"/>.</param>
    public ProducerSnapshot Snapshot(bool sequenced, long expiredBeforeMs) =>
        (sequenced ? _pending : _durable).Snapshot(expiredBeforeMs, isPartial: !Loaded);

    private void Separate()
    {
        if (_pending == _durable)
        {
            _pending = _durable.Copy();
        }
    }
}
