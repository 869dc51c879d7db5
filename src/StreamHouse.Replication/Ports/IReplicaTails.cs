using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Broker.Uploads;

namespace StreamHouse.Replication.Ports;

/// <summary>The batches that this node has as a replica of quorum partitions. Thread-safe.</summary>
internal interface IReplicaTails
{
    /// <summary>Returns the first batches of a range, as far as the node has them. The caller must release them.</summary>
    Task<List<TailEntry>> TakeAsync(TailRange range);

    /// <summary>Returns the names of a group's other nodes.</summary>
    Task<string[]> ListPartnersAsync(long group);
}
