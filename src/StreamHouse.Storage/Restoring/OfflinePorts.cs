using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Backups;
using StreamHouse.Storage.Checkpoints;

namespace StreamHouse.Storage.Restoring;

/// <summary>Runs parts of the engine on a loaded checkpoint, outside a server.</summary>
internal static class OfflinePorts
{
    public static async Task<T> UseAsync<T>(
        CheckpointDatabase tables, IObjectStore objects, ILogDevice nodeLog, RecoveryContext context, Func<BrokerPorts, Task<T>> work)
    {
        using BrokerMetrics metrics = new();
        return await work(new BrokerPorts(tables.Store, objects, nodeLog, context.Clock, context.Random, metrics, NullLoggerFactory.Instance));
    }
}
