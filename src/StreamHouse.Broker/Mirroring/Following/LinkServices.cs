using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Following;

/// <summary>What the mirrors and the active-active topics of a process share.</summary>
/// <param name="AgentGroup">Empty for the default group, and for a unified server.</param>
internal sealed record LinkServices(
    BrokerPorts Ports, RegionOptions Options, TopicCatalog Catalog, BufferPool Buffers, BackgroundLoops Loops, string AgentGroup, ILogger Logger)
{
    public IMetadataStore Metadata => Ports.Metadata;

    public TimeProvider Clock => Ports.Clock;

    public required LogProbe Probe { get; init; }

    public required ICluster Cluster { get; init; }

    public LinkBook Book { get; } = new(Ports.Metadata, Loops.Latch);

    /// <summary>Whether all servers can check a mark in <see cref="StoredMirror.SourceStart"/>.</summary>
    public Func<bool> KnowsMarks { get; init; } = static () => true;

    /// <summary>Whether all servers have version 0.7 or later, and so know <see cref="CopiedOffset.Dead"/>.</summary>
    public Func<bool> KnowsCopiedDead { get; init; } = static () => true;

    /// <summary>Lists the rows of all queues. It reads nothing in a cluster without queues.</summary>
    public Func<CancellationToken, Task<IReadOnlyList<QueueRow>>> ListQueuesAsync { get; init; } = static async _ => [];

    /// <summary>Tells this server that copied offsets may have created a queue, or moved one back.</summary>
    public Func<Task> FollowQueuesAsync { get; init; } = static () => Task.CompletedTask;

    /// <summary>All background work. The keeper waits for it at the stop.</summary>
    public RunningTasks Tasks { get; } = new();

    /// <summary>Says that this server lacks a link.</summary>
    public static string ExplainMissing(string link) => $"This server has no link '{link}'. Add the setting Links:{link}:Address, and restart it.";

    /// <summary>Finds a link that a request names.</summary>
    /// <exception cref="BrokerException">There is none.</exception>
    public (string Name, IRemoteLog Remote) RequireLink(string link) => Ports.Links.FirstOrDefault(
        l => l.Key.Equals(link, StringComparison.OrdinalIgnoreCase)) is { Key: not null } found
        ? (found.Key, found.Value)
        : throw new BrokerException(
            BrokerErrorCode.UnknownMirror,
            ExplainMissing(link)
            + (Ports.Links.Count > 0 ? $" Its links are: {string.Join(", ", Ports.Links.Keys.Order(StringComparer.Ordinal))}." : ""));

    /// <summary>Runs work in the background. After an exception it starts again.</summary>
    public Task Start(Func<CancellationToken, Task> work, CancellationToken ct)
    {
        Task running = Loops.RunAsync(BackgroundLoop.Links, work, ct);
        Tasks.Add(running);
        return running;
    }

    /// <summary>Reads this cluster's <see cref="ServerStarts"/>.</summary>
    public async Task<string?> ReadStartsAsync(CancellationToken ct) => (await StoredStarts.ReadAsync(Metadata, ct)).GetValueOrDefault(ServerStarts.Name);

    /// <summary>Gives a topic the masks that its source names among its settings. See <see cref="ILinkedMasks"/>.</summary>
    public Task FollowMasksAsync(
        string? topic, string link, IReadOnlyDictionary<string, string>? settings, CancellationToken ct, bool isNew = false) =>
        topic is not null && Ports.LinkedMasks is { } masks && settings?.GetValueOrDefault(LinkFacts.Masks) is { } fact
            ? masks.FollowAsync(topic, link, fact, isNew, ct)
            : Task.CompletedTask;

    /// <summary>Says whether a topic is a mirror that is not promoted. A cluster that has never had links reads nothing for this.</summary>
    public Task<bool> IsMirrorAsync(TopicId topic, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        await (Ports.Links.Count + Book.Rows.Mirrors.Count > 0 ? Book.ReadAsync(ct) : Task.CompletedTask);
        return Book.FindMirror(topic) is { Phase: not MirrorPhase.Promoted };
    });
}
