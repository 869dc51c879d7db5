using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Clocks;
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
        StoreClocks? stores = ports is { TrustsClock: false, Nodes: null } && (!alone || sole is not null) ? new(ports.Clock) : null;
        TrustedClock clock = new(ports.Clock)
        {
            IsMovedByHost = ports.TrustsClock,
            Majority = stores is not null ? stores.ReadMajority : ports is { TrustsClock: false, Nodes: { } nodes } ? nodes.ReadMajorityTime : null,
        };
        ports = ports with { Clock = clock, Objects = new MeteredObjectStore(ports.Objects, ports.Metrics, clock) };
        FailureLatch latch = new(ports.Loggers.CreateLogger<LocalBroker>());
        BufferPool buffers = new(options.PooledBytesMax, ports.FreeMemory)
        {
            Latch = latch, Arena = ports.AllocateHugePages is { } allocate ? new(allocate, ports.FreeMemory, ports.PrepareMemory) : null,
        };
        return new EngineSetup(ports, options, buffers, latch, await BrokerStart.RunAsync(ports, options, alone, sole, stores, buffers, ct));
    }
}
