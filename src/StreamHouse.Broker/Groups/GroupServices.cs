using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>Dependencies of all groups of a coordinator.</summary>
internal sealed record GroupServices(
    ITopicCatalog Topics, GroupOptions Options, GroupTimers Timers, GroupMemory Memory, IRandomSource Random, BrokerMetrics Metrics, ILogger Logger)
{
    /// <summary>Returns the present settings of single groups.</summary>
    public Func<GroupSettings> Settings { get; init; } = static () => GroupSettings.None;

    /// <summary>The children of split topics that the group may read. Each group has a copy of the services with its own gate.</summary>
    public ChildGate Children { get; init; } = new(Topics, Timers, new FailureLatch());

    /// <summary>The latch of the engine.</summary>
    public FailureLatch Latch { get; init; } = new();
}
