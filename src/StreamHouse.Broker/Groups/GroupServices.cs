using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>Dependencies of all groups of a coordinator.</summary>
internal sealed record GroupServices(
    ITopicCatalog Topics, GroupOptions Options, GroupTimers Timers, GroupMemory Memory, IRandomSource Random, BrokerMetrics Metrics, ILogger Logger);
