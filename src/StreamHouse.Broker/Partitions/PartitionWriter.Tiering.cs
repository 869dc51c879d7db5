using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Partitions;

/// <content>Moves batches from the tail into objects together with the producer state, and then out of memory and the node log.</content>
internal sealed partial class PartitionWriter
{
    private Task _lastUpload = Task.CompletedTask;

    // The end of the batches that are ready for upload.
    private long ReadyEnd => Math.Max(Durability.UploadableEnd(_log.HighWatermark, _log.End), _bypassed.End);

    /// <summary>The age of the oldest batch that is not in objects. Zero if there is none.</summary>
    public TimeSpan UntieredAge
    {
        get
        {
            lock (_lock)
            {
                return _log.Tail.UntieredSince is { } since ? _services.Clock.GetElapsedTime(since) : TimeSpan.Zero;
            }
        }
    }

    /// <summary>Takes the oldest batches that are ready for upload. The caller must release the slice.</summary>
    /// <param name="bytesMax">The slice ends with the batch that reaches this size.</param>
    /// <param name="upload">Completes when the slice's upload has ended. The next slice waits for it.</param>
    /// <param name="hasMore">Whether further batches are ready.</param>
    /// <returns>Null if there are none, or if the partition is closed.</returns>
    public SealedSlice? Seal(long bytesMax, Task upload, out bool hasMore)
    {
        hasMore = false;
        lock (_lock)
        {
            long start = _log.SealedEnd;
            long end = SealableEnd;
            if (_closed is not null || start == end || !_producers.CanSnapshot)
            {
                return null;
            }
            List<BufferSlice> batches = _log.Seal(end, bytesMax, out long bytes, out long? uncompressedBytes);
            Invariant.Check(batches.Count > 0, "The tail has every batch that is not sealed yet.", _services.Latch);
            long expiredBeforeMs = _services.ProducerExpiry.BeforeMs;
            SealedState state = _sealedProducers.Advance(
                batches, (start, _log.SealedEnd), _log.Start, isPartial: !_producers.Loaded, NowMs, expiredBeforeMs);
            _producers.ForgetIdle(expiredBeforeMs);
            Task earlier = _lastUpload;
            _lastUpload = upload;
            SealedSlice slice = new(this, Epoch, start, _log.SealedEnd, _log.Start, batches, bytes, state)
            {
                UncompressedBytes = uncompressedBytes,
                Earlier = earlier,
                Transactions = _log.Transactions.Seal(start, _log.SealedEnd),
                Traces = _sequencer.TakeTraces(_log.SealedEnd),
            };
            SealReferences();
            hasMore = _log.SealedEnd < ReadyEnd;
            return slice;
        }
    }

    /// <summary>Forgets expired producers. <see cref="Seal"/> does the same, but an idle partition seals nothing.</summary>
    /// <returns>The number of producers left.</returns>
    public int ForgetIdleProducers()
    {
        long expiredBeforeMs = _services.ProducerExpiry.BeforeMs;
        lock (_lock)
        {
            _producers.ForgetIdle(expiredBeforeMs);
            _sealedProducers.ForgetIdle(expiredBeforeMs);
            _sequencer.Trim();
            return _producers.Count;
        }
    }

    /// <summary>Forgets the producers that have been idle longest, until <paramref name="count"/> are left.</summary>
    public void KeepNewestProducers(int count)
    {
        lock (_lock)
        {
            _producers.KeepNewest(count);
            _sealedProducers.KeepNewest(count);
        }
    }

    /// <summary>Whether the producer state that <see cref="Seal"/> needs is loaded, or known to be damaged.</summary>
    public bool CanSeal
    {
        get
        {
            lock (_lock)
            {
                return _producers.CanSnapshot;
            }
        }
    }

    /// <summary>
    /// Loads the producer state that sealing and idempotent appends need. If it is missing or damaged, all further appends are refused, but the tail
    /// can be sealed.
    /// </summary>
    /// <exception cref="BrokerException">The state cannot be read now.</exception>
    public async Task EnsureProducersLoadedAsync(CancellationToken ct)
    {
        long logStart;
        long tieredEnd;
        bool isAllTiered;
        lock (_lock)
        {
            if (_producers.Loaded)
            {
                return;
            }
            (logStart, tieredEnd, isAllTiered) = (_log.Start, _log.TieredEnd, _log.Tail.UntieredBytes == 0);
        }
        try
        {
            IReadOnlyList<ProducerSnapshot> snapshots = await _services.ProducerSnapshots.LoadAsync(Partition, logStart, ct);
            lock (_lock)
            {
                if (_producers.Damage is not null && !(isAllTiered && _log.TieredEnd == tieredEnd && _log.Tail.UntieredBytes == 0))
                {
                    // Slices were sealed or committed during the load, so the loaded state may belong to any of them.
                    _producers.LoadFailed();
                    return;
                }
                if (!_producers.Loaded)
                {
                    _sealedProducers.Load(snapshots);
                }
                _producers.Load(snapshots, _log.Tail, _log.TieredEnd, NowMs);
            }
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.DataDamaged)
        {
            bool isNew;
            lock (_lock)
            {
                isNew = _producers.MarkDamaged(AppendResult.Refused(e.Code, e.Message), _log.Tail, _log.TieredEnd, NowMs, _services.Clock);
            }
            if (isNew)
            {
                Log.ClosedToWriters(_services.Logger, Topic, Partition.Partition, e.Message);
            }
        }
    }

    /// <summary>Lists the idempotent producers with durable batches.</summary>
    /// <exception cref="BrokerException">The stored state is damaged or cannot be read now.</exception>
    public async Task<IReadOnlyList<ProducerEntry>> ListProducersAsync(CancellationToken ct)
    {
        await EnsureProducersLoadedAsync(ct);
        lock (_lock)
        {
            IReadOnlyList<ProducerEntry> producers = _producers.Damage is { } damage
                ? throw new BrokerException(damage.Error, damage.Message!)
                : _producers.Snapshot(sequenced: false, _services.ProducerExpiry.BeforeMs).Producers;
            return [.. producers.Select(p => p with { OpenOffset = _log.Transactions.FindOpen(p.ProducerId)?.FirstOffset })];
        }
    }

    /// <summary>Notes that a slice is in the manifest.</summary>
    public void OnCommitted(SealedSlice slice)
    {
        List<PendingAppend> durable = [];
        lock (_lock)
        {
            if (_closed is not null)
            {
                return;
            }
            Invariant.Check(
                slice.Epoch == Epoch && slice.BaseOffset == _log.TieredEnd, "Slices are committed in order, in their own epoch.", _services.Latch);
            if (Durability.WaitsForUpload)
            {
                durable = _sequencer.CompleteBelow(slice.EndOffset);
            }
            else if (slice.BaseOffset < _bypassed.End)
            {
                durable = _sequencer.CompleteBelow(slice.EndOffset);
                _bypassed.OnCommitted(slice.EndOffset);
            }
            _log.MarkTiered(slice.EndOffset);
            _tieredWaiters.OnReached(slice.EndOffset);
            if (slice.Referenced is null)
            {
                _log.Tail.NoteRetained(_services.Memory.Retain(this, slice.EndOffset));
            }
            else
            {
                // The visible part of the tail must have no gap.
                _log.Tail.Evict(slice.EndOffset);
            }
        }
        foreach (PendingAppend append in durable)
        {
            append.NoteUpload(slice);
            append.Acknowledge();
        }
    }

    /// <inheritdoc cref="PartitionLog.TryCopyTiered"/>
    public bool TryCopyTiered(long baseOffset, long endOffset, Span<byte> destination)
    {
        lock (_lock)
        {
            return _log.TryCopyTiered(baseOffset, endOffset, destination);
        }
    }

    /// <summary>Removes tiered batches below an offset from memory.</summary>
    public void EvictTiered(long endOffset)
    {
        lock (_lock)
        {
            _log.Tail.Evict(endOffset);
        }
    }

    /// <summary>Whether appends still wait for their offsets or their durability. An upload of a local topic would miss them.</summary>
    public bool HasPendingAppends
    {
        get
        {
            lock (_lock)
            {
                return _closed is null && (_queue.WaitingSince is not null || _log.HighWatermark < _log.End);
            }
        }
    }

    /// <summary>Completes when everything below <paramref name="offset"/> is in objects.</summary>
    public Task WaitForTieredAsync(long offset, CancellationToken ct)
    {
        lock (_lock)
        {
            return _log.TieredEnd >= offset ? Task.CompletedTask : _tieredWaiters.AddAsync(offset, ct);
        }
    }

    /// <summary>Completes when all batches that are ready for upload now are in objects, or when the partition is closed.</summary>
    public async Task WaitForUploadAsync(CancellationToken ct)
    {
        Task uploaded;
        lock (_lock)
        {
            uploaded = _closed is not null || _log.TieredEnd >= ReadyEnd ? Task.CompletedTask : _tieredWaiters.AddAsync(ReadyEnd, ct);
        }
        try
        {
            await uploaded;
        }
        catch (BrokerException) when (!IsOpen)
        {
            // The partition was closed in the meantime.
        }
    }

    /// <inheritdoc/>
    public void SetLogStart(long logStart)
    {
        lock (_lock)
        {
            _log.MoveStart(logStart);
        }
    }
}
