using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Buffers;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Reading;

namespace StreamHouse.Broker.Partitions;

/// <summary>What all partitions of a process share.</summary>
/// <param name="Transactions">Returns the transaction check. It is a function, because the check is created after these services.</param>
/// <param name="Barrier">Confirms in a cluster that this process still leads a partition. Null for a unified server, which leads all.</param>
internal sealed record PartitionServices(
    TimeProvider Clock,
    NodeLog NodeLog,
    SlabArena Slabs,
    TailMemory Memory,
    AppendAdmission Admission,
    AppendTimeouts AppendTimeouts,
    BatchIntake Intake,
    BrokerMetrics Metrics,
    IProducerSnapshots ProducerSnapshots,
    ProducerExpiry ProducerExpiry,
    Func<ITransactionCheck> Transactions,
    Func<bool> LeasesAreSure,
    ReadBarrier? Barrier,
    EngineBreak Break,
    ILogger Logger);
