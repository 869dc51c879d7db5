using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Composition;

/// <summary>What a composer starts from: the ports, the options, and the recovered state.</summary>
internal sealed record EngineSetup(BrokerPorts Ports, BrokerOptions Options, BufferPool Buffers, FailureLatch Latch, BrokerStart Start)
{
    /// <summary>Checks the stores and recovers the node log. See <see cref="BrokerStart.RunAsync"/>.</summary>
    public static async Task<EngineSetup> OpenAsync(
        BrokerPorts ports, BrokerOptions options, bool alone, ClusterMembership? sole, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(ports);
        ArgumentNullException.ThrowIfNull(options);
        ports = ports with { Objects = new MeteredObjectStore(ports.Objects, ports.Metrics, ports.Clock) };
        FailureLatch latch = new(ports.Loggers.CreateLogger<LocalBroker>());
        BufferPool buffers = new(options.PooledBytesMax, ports.FreeMemory) { Latch = latch, AllocateHugePages = ports.AllocateHugePages };
        return new EngineSetup(ports, options, buffers, latch, await BrokerStart.RunAsync(ports, options, alone, sole, buffers, ct));
    }
}
