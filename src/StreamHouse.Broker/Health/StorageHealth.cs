using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;

namespace StreamHouse.Broker.Health;

/// <summary>The health of the two stores that records need on their way into objects.</summary>
internal sealed class StorageHealth(TimeProvider clock, ILogger logger)
{
    /// <summary>The metadata store, which commits uploaded objects.</summary>
    public StoreHealth Metadata { get; } = new("The metadata store", "commits", clock, logger);

    /// <summary>The object store, which receives the uploads.</summary>
    public StoreHealth Objects { get; } = new("The object store", "uploads", clock, logger);

    /// <summary>Whether the object store is about to be full.</summary>
    public RoomForecast Room { get; } = new(clock);

    /// <summary>The error that now keeps records from being stored in objects. Null if there is none.</summary>
    public UploadFault? Fault => Metadata.Fault ?? Objects.Fault;

    /// <summary>Whether only the deletion of objects lets writes go on. A folder shares its disk with the metadata.</summary>
    public bool IsFull(IObjectStore store) => store.IsFull || Objects.AnyFault?.Error is ObjectStoreFullException
        || (store.IsLocal && Metadata.AnyFault?.Error is BrokerException { Code: BrokerErrorCode.NoSpace });
}
