using StreamHouse.IntegrationTests.Audits;

namespace StreamHouse.IntegrationTests.Fleet.Chaos;

/// <summary>A producer and a group consumer of one client library, with its default timeouts and retries.</summary>
internal interface IChaosClient : IAsyncDisposable
{
    /// <summary>Whether the producer promises to write each record once, and in order.</summary>
    bool IsIdempotent { get; }

    /// <summary>Sends a record. The order of the calls is the order of the records.</summary>
    /// <returns>Its offset. Negative if the client does not know it.</returns>
    Task<long> SendAsync(AuditPartition at, AuditRecord record);

    /// <summary>Reads a topic in the group of the same name, until it is cancelled or the client reports an error.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="take">Gets the partition and the offset of each record.</param>
    /// <param name="stop">Ends the reading.</param>
    Task ReadAsync(string topic, Action<int, long, AuditRecord> take, CancellationToken stop);
}
