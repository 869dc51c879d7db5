namespace StreamHouse.Broker.Queues.State;

/// <summary>What can happen to a record of a queue.</summary>
internal enum QueueEvent
{
    Delivered,
    Accepted,
    Released,
    Abandoned,
    Rejected,
    Expired,
}

/// <summary>Counts the events of one queue in this server, for metrics. Thread-safe.</summary>
internal sealed class QueueTally
{
    private readonly long[] _records = new long[(int)QueueEvent.Expired + 1];

    public long Of(QueueEvent happened) => Volatile.Read(ref _records[(int)happened]);

    public void Add(QueueEvent happened, long records) => Interlocked.Add(ref _records[(int)happened], records);
}
