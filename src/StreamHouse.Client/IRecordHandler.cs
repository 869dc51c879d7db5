namespace StreamHouse.Client;

/// <summary>Processes the records of a topic. Each attempt gets a handler from a scope of its own. A record can come more than once.</summary>
public interface IRecordHandler<T>
{
    /// <summary>Processes one record. An exception leads to another attempt, and at last to the dead letters.</summary>
    /// <param name="record">The record.</param>
    /// <param name="ct">Cancelled if the partition or lock is lost, or if a stop exceeds <see cref="HandlerOptions.StopTimeout"/>.</param>
    Task HandleAsync(ConsumedRecord<T> record, CancellationToken ct);
}
