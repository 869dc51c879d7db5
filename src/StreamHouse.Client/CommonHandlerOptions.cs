namespace StreamHouse.Client;

/// <summary>Settings that the handlers of consumers and of queues have alike.</summary>
public abstract class CommonHandlerOptions
{
    /// <summary>How long an outage uses up no attempts. Zero treats all failures as those of their records. Default 2 hours.</summary>
    public TimeSpan OutageMax { get; set; } = TimeSpan.FromHours(2);

    /// <summary>Tells whether an exception means an outage. Null assumes one when nearly all records fail, and at least two.</summary>
    public Func<Exception, bool>? IsOutage { get; set; }

    /// <summary>
    /// How long a record whose type has no handler here waits for another worker, up to a day. Default 5 minutes in a queue, and 30 s in a
    /// consumer, but none if that skips other types.
    /// </summary>
    public TimeSpan? UnknownTypeWait { get; set; }

    /// <summary>The most records in a call of an <see cref="IBatchHandler{T}"/>, 1 to 1,000. No batch waits to fill up. Default 100.</summary>
    public int BatchSize { get; set; } = 100;

    /// <summary>A header, such as the tenant's, that has the same value in all records of a batch. Null for none.</summary>
    public string? BatchHeader { get; set; }

    internal IRecordInbox? Inbox { get; set; }
}
