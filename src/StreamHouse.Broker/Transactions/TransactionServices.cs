using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Transactions;

/// <summary>Dependencies of all parts of the transaction coordinator.</summary>
internal sealed record TransactionServices(
    ITransactionStore Store, string AgentGroup, TransactionOptions Options, TimeProvider Clock, BrokerMetrics Metrics, BackgroundLoops Loops,
    ILogger Logger)
{
    /// <summary>The latch of the engine.</summary>
    public FailureLatch Latch => Loops.Latch;
}
