using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>A request of a queue for the leader of its partitions. It is sent once, because a repeated take would use up deliveries.</summary>
/// <param name="Group">The group id.</param>
/// <param name="Partitions">The partitions to take from or to wait for, or the one partition of any other request.</param>
public sealed record QueueCall(string Group, IReadOnlyList<TopicPartition> Partitions)
{
    /// <summary>How many resets and deletions of queues the sender knows of.</summary>
    public long Resets { get; init; }

    /// <summary>They apply first.</summary>
    public IReadOnlyList<Settlement> Settlements { get; init; } = [];

    /// <summary>Takes records.</summary>
    public TakeTerms? Take { get; init; }

    /// <summary>Whether the receiver's response already has records of another leader.</summary>
    public bool HasRecords { get; init; }

    /// <summary>Takes nothing, but waits this long for a partition to have records.</summary>
    public TimeSpan? Wait { get; init; }

    /// <summary>Redrives the dead records among these offsets.</summary>
    public OffsetSpan? Redrive { get; init; }

    /// <summary>Discards the dead records among these offsets.</summary>
    public OffsetSpan? Discard { get; init; }

    /// <summary>Asks for the dead records.</summary>
    public DeadQuestion? ListDead { get; init; }

    /// <summary>Appends this batch of dead letters.</summary>
    public ReadOnlyMemory<byte> Letters { get; init; }

    /// <summary>Whether the receiver drops its records when their leader changes. Such a take stays in its server, so this is not sent.</summary>
    internal bool EndsWithLeader { get; init; }
}

/// <summary>The offsets from <paramref name="First"/> up to <paramref name="End"/>, which is not among them.</summary>
public readonly record struct OffsetSpan(long First, long End);

/// <summary>Asks for the newest ranges of dead records, in a state that is not older than a version of the partition's row.</summary>
public sealed record DeadQuestion(int RangesMax, long Version);

/// <summary>The response to a <see cref="QueueCall"/>. Dispose it unless its records are passed on.</summary>
public sealed record QueueAnswer : IDisposable
{
    /// <summary>The outcome of each settlement. After <see cref="BrokerErrorCode.NotLeader"/>, it has changed nothing.</summary>
    public IReadOnlyList<BrokerErrorCode> Settled { get; init; } = [];

    /// <summary>The partitions with records or an error.</summary>
    public IReadOnlyList<TakenRecords> Taken { get; init; } = [];

    /// <summary>Whether the receiver's response must get no further records.</summary>
    public bool IsComplete { get; init; }

    /// <summary>Whether a take has paused on its way past records that cannot go out. The next one continues.</summary>
    public bool HasPaused { get; init; }

    /// <summary>The number of redriven records.</summary>
    public long Redriven { get; init; }

    /// <summary>The number of discarded records. Null from a server that cannot discard.</summary>
    public long? Discarded { get; init; }

    /// <summary>The text of a list of dead records.</summary>
    public string? Dead { get; init; }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (TakenRecords taken in Taken)
        {
            taken.Release();
        }
    }
}
