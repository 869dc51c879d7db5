using StreamHouse.Client.Async;
using StreamHouse.Client.Transport;
using StreamHouse.Records;

namespace StreamHouse.Client.Producers;

/// <summary>
/// Batches the records of one partition and sends the batches in order. With nothing in flight it sends a record at once. Otherwise records gather
/// until the batch is full, has lingered, or a response arrives. Under load, such a batch also waits for the next of the <see cref="SendRounds"/>.
/// After a failure it waits until nothing is in flight, then resends the failed batches in their old order with their old sequences (see
/// <see cref="PartitionRecovery"/>).
/// </summary>
internal sealed partial class PartitionProducer
{
    private readonly Lock _gate = new();
    private readonly ProducerCore _core;
    private readonly TopicProducer _topic;
    private readonly int _partition;
    private readonly PartitionSequence _sequence;
    private readonly WaitingBatches _waiting;
    private readonly SentBatches _sent;
    private readonly DeliveryReports _reports;
    private readonly PartitionRecovery _recovery;
    private bool _isObserving;
    private bool _isLingering;
    private bool _isRecovering;
    private bool _waitsForRound;

    public PartitionProducer(ProducerCore core, TopicProducer topic, int partition, ProducerIdentity identity)
    {
        _core = core;
        _topic = topic;
        _partition = partition;
        _sequence = new PartitionSequence(core.Options, identity);
        _waiting = new WaitingBatches(core);
        _sent = new SentBatches(_sequence, core.Options);
        _reports = new DeliveryReports(core, topic.Name, partition, _gate);
        _recovery = new PartitionRecovery(core, topic, partition, this);
    }

    /// <summary>Adds a record to the current batch, and sends the batch if possible.</summary>
    /// <param name="record">The record.</param>
    /// <param name="routing">The <see cref="TopicProducer.Routing"/> under which this partition was chosen.</param>
    /// <param name="closed">Whether a batch was closed: keyless records then move to another partition.</param>
    /// <returns>False if a split has made the choice void.</returns>
    public bool TryAppend(in NewRecord record, int routing, out bool closed)
    {
        PartitionWork work = default;
        closed = false;
        lock (_gate)
        {
            if (routing != _topic.Routing)
            {
                return false;
            }
            if (_core.Transaction is { } transaction)
            {
                _sequence.Follow(transaction);
            }
            closed = _waiting.Add(record);
            SendLocked(ref work);
            closed |= !_waiting.HasOpen;
            LingerLocked(ref work);
        }
        Do(work);
        return true;
    }

    /// <summary>Sends the batch that has waited for this round. The caller must pass the result to <see cref="Do"/>.</summary>
    public PartitionWork SendRound()
    {
        PartitionWork work = default;
        lock (_gate)
        {
            _waitsForRound = false;
            SendLocked(ref work, isRound: true);
        }
        return work;
    }

    /// <summary>Sends all buffered records without lingering, and lists the unfinished batches.</summary>
    public void Flush(List<Task> outstanding)
    {
        PartitionWork work = default;
        lock (_gate)
        {
            _waiting.Close();
            SendLocked(ref work);
            _sent.ListEnds(outstanding);
            _waiting.ListEnds(outstanding);
            if (_reports.Completed() is { } completed)
            {
                outstanding.Add(completed);
            }
        }
        Do(work);
    }

    /// <summary>Fails the batches that have exceeded the delivery timeout. Part of recovery, with nothing in flight.</summary>
    /// <returns>Whether any batches remain.</returns>
    public bool Expire()
    {
        PartitionWork work = default;
        bool any;
        lock (_gate)
        {
            if (!_sent.IsIdle)
            {
                throw new InvalidOperationException("An invariant is broken: Recovery begins when all answers are there.");
            }
            foreach (ProducerBatch batch in _sent.Take(IsExpired))
            {
                if (batch.Sequence is not null)
                {
                    _sequence.Break();
                }
                _reports.AddTimeout(ref work, batch);
            }
            while (_waiting.First is { } first && IsExpired(first))
            {
                _waiting.TryTake(mayLinger: true, out _);
                _reports.AddTimeout(ref work, first);
            }
            any = _sent.Count > 0 || !_waiting.IsEmpty;
        }
        Do(work);
        return any;
    }

    /// <summary>Fails every batch with one error. Part of recovery.</summary>
    public void FailAll(StreamHouseException error)
    {
        PartitionWork work = default;
        lock (_gate)
        {
            foreach (ProducerBatch batch in _sent.TakeAll())
            {
                _sequence.Break();
                _reports.Add(ref work, batch, new ProduceOutcome(error));
            }
            while (_waiting.TryTake(mayLinger: true, out ProducerBatch? batch))
            {
                _reports.Add(ref work, batch, new ProduceOutcome(error));
            }
        }
        Do(work);
    }

    /// <summary>
    /// Switches to a new producer identity after a gap in the sequence. Batches that may already be in the log fail, because the server could not
    /// recognize them under the new identity. Part of recovery.
    /// </summary>
    public void Renew(ProducerIdentity identity)
    {
        PartitionWork work = default;
        lock (_gate)
        {
            _sequence.Renew(identity);
            _sent.ClearSequences();
            foreach (ProducerBatch batch in _sent.Take(static batch => batch.MayBeAppended))
            {
                _reports.Add(ref work, batch, new ProduceOutcome(DeliveryErrors.Unresolved(_topic.Name, _partition, batch)));
            }
        }
        Do(work);
    }

    /// <summary>Resends the failed batches, then the waiting ones. Ends the recovery.</summary>
    public void Resume()
    {
        PartitionWork work = default;
        lock (_gate)
        {
            _isRecovering = false;
            ProducerBatch[] again = _sent.TakeAll();
            int now = _sequence.MayPipeline ? again.Length : Math.Min(again.Length, 1);
            foreach (ProducerBatch batch in again.AsSpan(0, now))
            {
                StartLocked(batch, ref work);
            }
            _waiting.PutBack(again.AsSpan(now));
            SendLocked(ref work);
            LingerLocked(ref work);
        }
        Do(work);
    }

    /// <summary>Returns the state that recovery needs.</summary>
    public (bool IsBroken, int Batches, StreamHouseException? LastError) Look()
    {
        lock (_gate)
        {
            return (_sequence.IsBroken, _sent.Count, _sent.First?.LastError);
        }
    }

    /// <summary>Returns the time until the oldest batch expires. Zero if it has expired, or if there is none.</summary>
    public TimeSpan Remaining()
    {
        lock (_gate)
        {
            return (_sent.First ?? _waiting.First) is { } oldest && Remaining(oldest) is { Ticks: > 0 } remaining ? remaining : TimeSpan.Zero;
        }
    }

    private void SendLocked(ref PartitionWork work, bool isRound = false)
    {
        if (!_isRecovering && _sent.HasMovedKeys)
        {
            work.AsksForRerouting = !TrySettleLocked();
            return;
        }

        // Batches that are neither in flight nor ended have failed.
        if (!_isRecovering && _sent.IsIdle && (_sent.Count > 0 || (_sequence.IsBroken && !_waiting.IsEmpty)))
        {
            work.StartsRecovery = _isRecovering = true;
        }
        while (!_isRecovering && !_sequence.IsBroken && _sent.HasRoom
            && _waiting.TryTake(mayLinger: _sent.IsIdle && (isRound || !JoinsRoundLocked()), out ProducerBatch? batch))
        {
            StartLocked(batch, ref work);
        }
        if (_settled is not null && !_isRecovering && _sent.Count == 0 && _waiting.IsEmpty)
        {
            TrySettleLocked();
        }
    }

    // Only a batch that could linger waits for a round.
    private bool JoinsRoundLocked() =>
        _waiting.Lingering is { } open && open == _waiting.First && (_waitsForRound = _waitsForRound || _topic.Rounds.TryJoin(this));

    private void StartLocked(ProducerBatch batch, ref PartitionWork work)
    {
        TimeSpan remaining = Remaining(batch);
        if (batch.Sequence is null)
        {
            if (remaining <= TimeSpan.Zero)
            {
                _reports.AddTimeout(ref work, batch);
                return;
            }
            try
            {
                _sequence.Encode(batch);
            }
            catch (Exception e)
            {
                _reports.Add(ref work, batch, new ProduceOutcome(e is RecordFormatException cause
                    ? DeliveryErrors.CannotCompress(_topic.Name, _partition, cause)
                    : Unexpected(e)));
                return;
            }
        }
        _sent.Add(batch);
        TimeSpan timeout = remaining < _core.Options.RequestTimeout && remaining > TimeSpan.Zero ? remaining : _core.Options.RequestTimeout;
        batch.Answer = _core.Transport.ProduceAsync(
            new ProduceCall(_topic.Name, _partition, _core.Acks, batch.Encoded, timeout) { TransactionalId = _core.Options.TransactionalId });
        if (!_isObserving)
        {
            work.StartsObserving = _isObserving = true;
        }
    }

    // One loop takes all responses, in the order of sending. With a continuation for each batch, a later one could run first.
    private async Task ObserveAsync()
    {
        while (NextToObserve() is { } batch)
        {
            ProduceOutcome outcome;
            try
            {
                outcome = await batch.Answer!.OffContext();
            }
            catch (Exception e)
            {
                outcome = new ProduceOutcome(Unexpected(e, isOutcomeUnknown: true));
            }
            End(batch, outcome);
        }
    }

    // Null ends the caller's role.
    private ProducerBatch? NextToObserve()
    {
        lock (_gate)
        {
            ProducerBatch? batch = _sent.FirstInFlight;
            _isObserving = batch is not null;
            return batch;
        }
    }

    private void End(ProducerBatch batch, in ProduceOutcome outcome)
    {
        PartitionWork work = default;

        // The topic learns first. A sender that hears of the outcome then sends its next record to the right partition.
        _topic.NoteSplit(outcome.SplitPartitions, isRefused: outcome.Error?.Code == StreamHouseErrorCode.KeyMoved && _core.Transaction is not null);
        lock (_gate)
        {
            if (_sent.TryEnd(batch, outcome))
            {
                _reports.Add(ref work, batch, outcome);
            }
            if (outcome.Error is null)
            {
                _recovery.Succeeded();
                _topic.Rounds.IsReplicated = ProducerBatch.DurabilityOf(outcome.Durability) == RecordDurability.Quorum;
            }
            SendLocked(ref work);
        }
        Do(work);
    }

    private void LingerLocked(ref PartitionWork work)
    {
        if (_waiting.Lingering is not null && !_isLingering)
        {
            work.StartsLinger = _isLingering = true;
        }
    }

    private async Task LingerAsync()
    {
        while (true)
        {
            PartitionWork work = default;
            TimeSpan wait;
            lock (_gate)
            {
                if (_waiting.Lingering is not { } open)
                {
                    _isLingering = false;
                    return;
                }
                wait = _core.Options.Linger - _core.Clock.GetElapsedTime(open.CreatedAt);
                if (wait <= TimeSpan.Zero)
                {
                    open.IsDue = true;
                    SendLocked(ref work);
                }
            }
            Do(work);
            if (wait > TimeSpan.Zero)
            {
                try
                {
                    // Round up to whole milliseconds: the timer would not wait for less, and the loop would spin.
                    await Task.Delay(TimeSpan.FromMilliseconds(Math.Ceiling(wait.TotalMilliseconds)), _core.Clock, _core.Closing).OffContext();
                }
                catch (OperationCanceledException)
                {
                    return;
                }
            }
        }
    }

    private TimeSpan Remaining(ProducerBatch batch) => _core.Options.DeliveryTimeout - _core.Clock.GetElapsedTime(batch.CreatedAt);

    private bool IsExpired(ProducerBatch batch) => Remaining(batch) <= TimeSpan.Zero;

    private StreamHouseException Unexpected(Exception e, bool isOutcomeUnknown = false) =>
        UnexpectedErrors.Report(_core.Logger, $"sending to {_topic.Name}/{_partition}", e, isOutcomeUnknown);

    /// <summary>Does the work that was decided under the lock. It can call the user's code.</summary>
    public void Do(in PartitionWork work)
    {
        if (work.StartsReports)
        {
            _reports.Run();
        }
        if (work.StartsObserving)
        {
            _ = ObserveAsync();
        }
        if (work.StartsLinger)
        {
            _ = LingerAsync();
        }
        if (work.AsksForRerouting)
        {
            _topic.NoteSplit(partitions: 0, isRefused: true);
        }
        if (work.StartsRecovery)
        {
            _ = _recovery.RunAsync();
        }
    }
}
