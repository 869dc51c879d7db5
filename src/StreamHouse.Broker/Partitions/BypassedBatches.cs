namespace StreamHouse.Broker.Partitions;

/// <summary>
/// The batches of a partition that bypass the node log and are not durable yet. They keep their space in the log, so it can take them at any time.
/// The partition's lock guards it. Only <see cref="Log"/> takes that lock itself.
/// </summary>
internal sealed class BypassedBatches(
    PartitionWriter partition, Lock partitionLock, PartitionLog log, PartitionProducers producers, PartitionServices services)
{
    private Queue<PendingAppend>? _batches;

    /// <summary>The end of the newest batch that has ever taken the bypass. Everything below it may be uploaded before it is durable.</summary>
    public long End { get; private set; }

    /// <summary>Whether a batch that the log has synced had taken the bypass, and is in an object already.</summary>
    public bool IsCommitted(PendingAppend append) => append.EndOffset <= Math.Min(log.TieredEnd, End);

    /// <summary>Takes a sequenced batch, unless it must go to the log.</summary>
    public bool TryAdd(PendingAppend append)
    {
        // A batch must follow the waiting ones. After a crash, the log would otherwise have a gap that no object fills.
        if (_batches is not { Count: > 0 } && !TryEnter(append))
        {
            return false;
        }
        (_batches ??= new()).Enqueue(append);
        End = append.EndOffset;
        append.IsCountedForUpload = true;
        partition.ReadyForUpload(partition, append.Batch.Length);
        services.Bypass.NoteReady();
        return true;
    }

    /// <summary>Notes that the manifest has everything below an offset.</summary>
    public void OnCommitted(long endOffset)
    {
        if (RemoveBelow(endOffset) is > 0 and long bytes)
        {
            services.Metrics.NodeLogBypassed(bytes);
            services.Bypass.NoteDurable(this);
            services.NodeLog.MarkTiered(partition.Group, endOffset);
            services.NodeLog.WriteHints();
        }
    }

    /// <summary>Gives up the space of the batches below an offset, because they are committed or their partition is closed.</summary>
    /// <returns>Their size in bytes.</returns>
    public long RemoveBelow(long endOffset)
    {
        long bytes = 0;
        while (_batches is not null && _batches.TryPeek(out PendingAppend? append) && append.EndOffset <= endOffset)
        {
            bytes += append.Batch.Length;
            services.NodeLog.Cancel(_batches.Dequeue().Batch.Length);
        }
        if (bytes > 0 && _batches!.Count == 0)
        {
            services.Bypass.Leave(this);
        }
        return bytes;
    }

    /// <summary>Passes all batches to the log, also those whose upload has begun.</summary>
    public void Log()
    {
        lock (partitionLock)
        {
            while (_batches is not null && _batches.TryDequeue(out PendingAppend? append))
            {
                services.NodeLog.Append(append);
            }
            services.Bypass.Leave(this);
        }
    }

    // An upload needs the state of the producers.
    private bool TryEnter(PendingAppend append) =>
        partition.Durability.UsesNodeLog && producers.CanSnapshot && services.Bypass.TryEnter(this, append.Batch.Length);
}
