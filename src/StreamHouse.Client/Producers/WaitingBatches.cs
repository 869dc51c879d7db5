using System.Diagnostics.CodeAnalysis;

namespace StreamHouse.Client.Producers;

/// <summary>
/// The batches of a partition that wait to be sent: closed ones in order, then the open one that takes new records. Guarded by its partition's lock.
/// </summary>
internal sealed class WaitingBatches(ProducerCore core)
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(1);

    private Queue<ProducerBatch> _closed = new();
    private ProducerBatch? _open;

    /// <summary>Whether a batch takes new records.</summary>
    public bool HasOpen => _open is not null;

    /// <summary>Whether no batch waits.</summary>
    public bool IsEmpty => _open is null && _closed.Count == 0;

    /// <summary>The open batch while its linger time has not passed.</summary>
    public ProducerBatch? Lingering => _open is { IsDue: false } open ? open : null;

    /// <summary>The batch that is sent next.</summary>
    public ProducerBatch? First => _closed.TryPeek(out ProducerBatch? first) ? first : _open;

    /// <summary>Adds a record to the open batch, or to a new one if it does not fit.</summary>
    /// <returns>Whether a batch was closed because it is full.</returns>
    public bool Add(in NewRecord record)
    {
        bool closed = false;
        ProducerBatch open = Open();
        if (open is { IsDue: true, RecordCount: > 0 } && core.Clock.GetElapsedTime(open.CreatedAt) > AgeMax)
        {
            // The batch waits for the server. Later records have a later delivery timeout, so they need a batch of their own.
            Close();
            closed = true;
            open = Open();
        }
        if (!open.TryAdd(record, core.Options.BatchBytesMax))
        {
            Close();
            closed = true;
            open = Open();
            open.TryAdd(record, core.Options.BatchBytesMax);
        }
        if (open.RecordCount >= core.Options.BatchRecordsMax || open.SizeBytes >= core.Options.BatchBytesMax)
        {
            Close();
            closed = true;
        }
        return closed;
    }

    /// <summary>Closes the open batch, so that it is sent without lingering.</summary>
    public void Close()
    {
        if (_open is { } open)
        {
            _closed.Enqueue(open);
            _open = null;
        }
    }

    /// <summary>Adds a complete batch behind all others.</summary>
    public void AddClosed(ProducerBatch batch)
    {
        Close();
        _closed.Enqueue(batch);
    }

    /// <summary>Removes the first batch.</summary>
    /// <param name="mayLinger">Whether to take the open batch before its linger time has passed.</param>
    /// <param name="batch">The batch.</param>
    public bool TryTake(bool mayLinger, [NotNullWhen(true)] out ProducerBatch? batch)
    {
        if (_closed.TryDequeue(out batch))
        {
            return true;
        }
        if (_open is { } open && (mayLinger || open.IsDue))
        {
            batch = open;
            _open = null;
            return true;
        }
        return false;
    }

    /// <summary>Returns batches that were taken before all others.</summary>
    public void PutBack(ReadOnlySpan<ProducerBatch> first)
    {
        if (!first.IsEmpty)
        {
            _closed = new([.. first, .. _closed]);
        }
    }

    /// <summary>Lists the ends of the closed batches.</summary>
    public void ListEnds(List<Task> ends)
    {
        foreach (ProducerBatch batch in _closed)
        {
            ends.Add(batch.Ended);
        }
    }

    private ProducerBatch Open()
    {
        if (_open is null)
        {
            _open = core.RentBatch();
            _open.IsDue = core.Options.Linger == TimeSpan.Zero;
        }
        return _open;
    }
}
