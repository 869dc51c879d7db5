using StreamHouse.Client.Transport;

namespace StreamHouse.Client.Producers;

/// <content>Gives up the batches that a split has refused, and takes rerouted ones.</content>
internal sealed partial class PartitionProducer
{
    private TaskCompletionSource<List<ProducerBatch>>? _settled;

    /// <summary>
    /// Sends until all batches have ended, or one is refused for its keys. Returns that one and all later ones, none of which is stored.
    /// </summary>
    public Task<List<ProducerBatch>> SettleAsync()
    {
        PartitionWork work = default;
        TaskCompletionSource<List<ProducerBatch>> settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _settled = settled;
            _waiting.Close();
            SendLocked(ref work);
        }
        Do(work);
        return settled.Task;
    }

    /// <summary>Sends a batch of rerouted records, or reports its failure.</summary>
    public void Adopt(ProducerBatch batch, StreamHouseException? failure)
    {
        PartitionWork work = default;
        lock (_gate)
        {
            if (failure is null)
            {
                _waiting.AddClosed(batch);
                SendLocked(ref work);
            }
            else
            {
                _reports.Add(ref work, batch, new ProduceOutcome(failure));
            }
        }
        Do(work);
    }

    // Returns false if no rerouting waits for this partition.
    private bool TrySettleLocked()
    {
        if (_settled is not { } settled)
        {
            return false;
        }
        List<ProducerBatch> refused = [.. _sent.TakeAll()];
        if (refused.Count > 0)
        {
            // A late copy of one of them could pass for a new batch with the same sequence.
            _sequence.Break();
        }
        while (_waiting.TryTake(mayLinger: true, out ProducerBatch? batch))
        {
            refused.Add(batch);
        }
        _settled = null;
        settled.SetResult(refused);
        return true;
    }
}
