using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Buffers;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Partitions;

/// <summary>What all partitions of a process share.</summary>
/// <param name="Transactions">Tells whether a batch may begin a transaction.</param>
/// <param name="Barrier">Confirms in a cluster that this process still leads a partition. Null for a unified server, which leads all.</param>
internal sealed record PartitionServices(
    TimeProvider Clock,
    NodeLog NodeLog,
    LogBypass Bypass,
    SlabArena Slabs,
    TailMemory Memory,
    AppendAdmission Admission,
    AppendTimeouts AppendTimeouts,
    BatchIntake Intake,
    BrokerMetrics Metrics,
    IProducerSnapshots ProducerSnapshots,
    ProducerExpiry ProducerExpiry,
    ITransactionCheck Transactions,
    Func<bool> LeasesAreSure,
    ReadBarrier? Barrier,
    FailureLatch Latch,
    ILogger Logger);
