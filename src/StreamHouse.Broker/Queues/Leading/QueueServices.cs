using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>What all queues of a server share. Thread-safe.</summary>
internal sealed class QueueServices(BrokerPorts ports, QueueOptions options, string agentGroup)
{
    private const int OpenRangesMax = 1_000_000;

    // A queue whose workers keep up needs few ranges. It continues while others have filled the memory.
    private const int OpenRangesAssured = 64;

    private readonly TrustedClock _clock = TrustedClock.Of(ports.Clock);
    private readonly OlderServers _older = new(ports.Clock);
    private readonly long _started = ports.Clock.GetTimestamp();
    private readonly string _prefix = AgentGroupStore.PrefixOf(agentGroup);
    private long _stateBytes;
    private long _deadBytes;
    private int _partitionsWithDead;

    public IQueueStore Store => ports.Metadata;

    public TimeProvider Clock => ports.Clock;

    public required TopicCatalog Topics { get; init; }

    public required ICluster Cluster { get; init; }

    public required BackgroundLoops Loops { get; init; }

    public required ILogger Logger { get; init; }

    /// <summary>Cancelled when the server stops.</summary>
    public required CancellationToken Stopping { get; init; }

    public QueueTime Now => new(_clock.ReadWithoutJump().ToUnixTimeMilliseconds(), (long)Clock.GetElapsedTime(_started).TotalMilliseconds);

    /// <summary>
    /// The time by which locks get their stored deadlines. Null while an older server could not read those. It is the latest of the known clocks,
    /// and <see cref="LoadTime"/> is the earliest, so that one wrong clock shortens no lock.
    /// </summary>
    public QueueTime? StoreTime => FindOlderServer() is not null ? null : WithAgreed(Math.Max);

    /// <summary>The time with which stored deadlines are compared. While the wall clock is suspected, none has come nearer.</summary>
    public QueueTime LoadTime => _clock.ReadForExpiry() is null ? Now with { Wall = 0 } : WithAgreed(Math.Min);

    /// <summary>See <see cref="ClusterSettings.QueueResets"/>.</summary>
    public long Resets => Cluster.Settings.QueueResets ?? 0;

    public long StateBytes => Volatile.Read(ref _stateBytes);

    /// <summary>The memory for one partition's dead ranges. All together may have half of the budget, so that open ones always have room.</summary>
    public long DeadBytesMax => Volatile.Read(ref _deadBytes) <= options.StateBytesMax / 2
        ? long.MaxValue
        : options.StateBytesMax / 2 / Math.Max(1, Volatile.Read(ref _partitionsWithDead));

    /// <summary>Names a server that reads only pages of version 1. See <see cref="OlderServers"/>.</summary>
    public string? FindOlderServer() => _older.Find(Cluster.View);

    public string StoredIdOf(string group) => _prefix + group;

    public QueueRules RulesOf(string group, QueueRules? known = null) => QueueRules.Of(Cluster.Settings.Groups, group, known);

    /// <summary>A version for a new row. It is random, so that no late write of a deleted queue fits.</summary>
    public long NewVersion() => (long)(ports.Random.NextDouble() * (1L << 52));

    public void CountBytes(long more)
    {
        long total = Interlocked.Add(ref _stateBytes, more);
        Invariant.Check(total >= 0, "A queue gives back only memory that it has counted.", Loops.Latch);
    }

    public void CountDeadBytes(long before, long after)
    {
        if (before != after)
        {
            Interlocked.Add(ref _deadBytes, after - before);
            Interlocked.Add(ref _partitionsWithDead, Math.Sign(after) - Math.Sign(before));
        }
    }

    /// <summary>Whether a partition's cursor must stop. <paramref name="counted"/> is its part of <see cref="StateBytes"/>.</summary>
    public bool IsFull(QueueState state, long counted) => state.Pages.RangesOf(RangeKind.Open) switch
    {
        >= OpenRangesMax => true,
        < OpenRangesAssured => false,
        _ => StateBytes - counted + state.Bytes >= options.StateBytesMax,
    };

    private QueueTime WithAgreed(Func<long, long, long> choose)
    {
        QueueTime now = Now;
        return _clock.Majority?.Invoke() is { } agreed ? now with { Wall = choose(now.Wall, agreed.ToUnixTimeMilliseconds()) } : now;
    }
}
