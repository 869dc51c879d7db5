using StreamHouse.Contracts.Queues;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>What one response can still get from this server's partitions.</summary>
internal sealed class TakeRoom(TakeTerms terms, bool hasRecords)
{
    public TakeTerms Terms => terms;

    /// <summary>See <see cref="State.QueueRange.EndsWithLeader"/>.</summary>
    public bool EndsWithLeader { get; init; }

    public long Records { get; set; } = terms.RecordsMax;

    public int Bytes { get; set; } = terms.BytesMax;

    /// <summary>The size of all batches that its takes have looked at.</summary>
    public long VisitedBytes { get; set; }

    public bool HasRecords { get; set; } = hasRecords;

    /// <summary>Whether the response must get nothing more.</summary>
    public bool IsComplete { get => field || Records <= 0; set; }

    /// <summary>Whether a take has stopped only to keep its commit small.</summary>
    public bool HasPaused { get; set; }
}
