using StreamHouse.Client.Transport;

namespace StreamHouse.Client.Producers;

/// <summary>
/// The batches of a partition that were sent and have not ended, in sequence order. Each awaits a response or, after a failure, recovery. Guarded by
/// its partition's lock.
/// </summary>
internal sealed class SentBatches(PartitionSequence sequence, ProducerOptions options)
{
    private readonly List<ProducerBatch> _batches = [];
    private int _inFlight;

    /// <summary>The number of batches.</summary>
    public int Count => _batches.Count;

    /// <summary>Whether no response is awaited.</summary>
    public bool IsIdle => _inFlight == 0;

    /// <summary>Whether another batch may be sent now. False after a failure, until recovery resends the failed batches.</summary>
    public bool HasRoom => _inFlight == _batches.Count && (IsIdle || sequence.MayFollow(_batches[0]));

    /// <summary>The oldest batch.</summary>
    public ProducerBatch? First => _batches.Count > 0 ? _batches[0] : null;

    /// <summary>Whether all responses are there, and the oldest batch has moved keys. Then none of the batches is stored.</summary>
    public bool HasMovedKeys => IsIdle && First?.LastError?.Code == StreamHouseErrorCode.KeyMoved;

    /// <summary>The oldest batch that awaits its response.</summary>
    public ProducerBatch? FirstInFlight => _batches.Find(static batch => batch.Answer is not null);

    /// <summary>Adds a batch that is sent now.</summary>
    public void Add(ProducerBatch batch)
    {
        batch.MayHaveOvertaken = _batches.Count > 0;
        _batches.Add(batch);
        _inFlight++;
    }

    /// <summary>Notes the response to a batch, and removes the batch if it has ended.</summary>
    /// <returns>Whether the batch has ended. Otherwise recovery resends it.</returns>
    public bool TryEnd(ProducerBatch batch, in ProduceOutcome outcome)
    {
        _inFlight--;
        batch.Answer = null;
        if (outcome.Error is { } error && MayTryAgain(batch, error))
        {
            batch.LastError = error;
            batch.MayBeAppended |= error.IsOutcomeUnknown;
            return false;
        }
        _batches.Remove(batch);
        if (outcome.Error is null)
        {
            sequence.Acknowledge();
        }
        else
        {
            sequence.Break();
        }
        return true;
    }

    /// <summary>Removes the batches that <paramref name="isWanted"/> selects.</summary>
    public ProducerBatch[] Take(Func<ProducerBatch, bool> isWanted)
    {
        ProducerBatch[] taken = [.. _batches.Where(isWanted)];
        _batches.RemoveAll(batch => taken.Contains(batch));
        return taken;
    }

    /// <summary>Removes all batches.</summary>
    public ProducerBatch[] TakeAll() => Take(static _ => true);

    /// <summary>Clears the sequences, so that the batches are encoded again under a new identity.</summary>
    public void ClearSequences() => _batches.ForEach(static batch => batch.Sequence = null);

    /// <summary>Lists the ends of the batches.</summary>
    public void ListEnds(List<Task> ends)
    {
        foreach (ProducerBatch batch in _batches)
        {
            ends.Add(batch.Ended);
        }
    }

    private bool MayTryAgain(ProducerBatch batch, StreamHouseException error) => error.Code switch
    {
        StreamHouseErrorCode.OutOfOrderSequence => batch.MayHaveOvertaken || sequence.IsBroken || MayRenew(batch),

        // The records go to other partitions. That takes a new identity, which a transaction gets only by its abort.
        StreamHouseErrorCode.KeyMoved => options.TransactionalId is null,

        // Recovery checks whether the topic still exists.
        StreamHouseErrorCode.UnknownTopic or StreamHouseErrorCode.UnknownPartition => true,
        _ => error.IsRetriable,
    };

    // An earlier failed batch is resent first and closes the gap. Without one, the server has lost an acknowledged batch. The user must learn of
    // that, unless the acknowledgement promised no durability.
    private bool MayRenew(ProducerBatch batch)
    {
        if (options.Acks == ProducerAcks.All || batch.MayBeAppended)
        {
            return false;
        }
        sequence.Break();
        return true;
    }
}
