using System.Buffers;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Queues;

/// <summary>Who takes records, and how many over all partitions. The first batch may exceed <paramref name="BytesMax"/>.</summary>
public sealed record TakeTerms(long Holder, int RecordsMax, int BytesMax)
{
    /// <summary>A strict take stops at <see cref="RecordsMax"/>. Any other continues to the end of that batch.</summary>
    public bool IsStrict { get; init; } = true;

    /// <summary>The duration of the locks, up to <see cref="QueueRules.LockMax"/>. Null for the group's.</summary>
    public TimeSpan? Lock { get; init; }

    /// <summary>Whether the holder keeps records in a buffer. If it crashes, they may never have run.</summary>
    public bool? FetchesAhead { get; init; }
}

/// <summary>A request for records of a group's queues. Each partition is named once.</summary>
public sealed record TakeRequest(string Group, IReadOnlyList<TopicPartition> Partitions, TakeTerms Terms, TimeSpan Wait)
{
    /// <summary>An event loop serves no take over more partitions.</summary>
    public const int FewPartitions = 64;

    /// <summary>An event loop serves no take of more records.</summary>
    public const int FewRecords = 16;

    /// <summary>They apply before the take, and share its commit. They may name other partitions.</summary>
    public IReadOnlyList<Settlement> Settlements { get; init; } = [];

    /// <summary>Whether the client finds the leaders itself. Then only an API server forwards its takes. Settlements are always forwarded.</summary>
    public bool FindsLeaders { get; init; }

    /// <summary>Whether <see cref="Partitions"/> are all of one topic. A wait then also covers those that are added meanwhile.</summary>
    public bool FollowsTopic { get; init; }

    /// <summary>The memory budget for the result. Null for no limit.</summary>
    public IFetchBudget? Budget { get; init; }
}

/// <summary>The offsets from <paramref name="First"/> through <paramref name="Last"/>. Their count includes this delivery.</summary>
public readonly record struct TakenRange(long First, long Last, int Deliveries);

/// <summary>The records that were taken from one partition, or its error.</summary>
public sealed record TakenRecords(TopicPartition Partition)
{
    /// <summary>None, or why nothing was taken.</summary>
    public BrokerErrorCode Error { get; init; }

    /// <summary>Describes the error.</summary>
    public string? Message { get; init; }

    /// <summary>Whole batches. The receiver must skip their records outside <see cref="Ranges"/>.</summary>
    public ReadOnlyMemory<byte> Batches { get; init; }

    /// <summary>The offsets that the receiver holds, ascending. Each has a record.</summary>
    public IReadOnlyList<TakenRange> Ranges { get; init; } = [];

    /// <summary>The duration of the locks.</summary>
    public TimeSpan Lock { get; init; }

    /// <summary>The pooled array behind <see cref="Batches"/>, if there is one.</summary>
    internal byte[]? Rented { get; set; }

    internal long CountRecords()
    {
        long records = 0;
        for (int i = 0; i < Ranges.Count; i++)
        {
            records += Ranges[i].Last + 1 - Ranges[i].First;
        }

        return records;
    }

    /// <summary>The settlement that releases its records from an offset on, without a wait. Null if there are none.</summary>
    /// <param name="holder">The holder of the take.</param>
    /// <param name="from">The offset.</param>
    /// <param name="isUnsent">See <see cref="Acknowledgement.IsUnsent"/>.</param>
    public Settlement? ToRelease(long holder, long from, bool isUnsent)
    {
        List<Acknowledgement> releases = [];
        foreach (TakenRange range in Ranges)
        {
            if (range.Last >= from)
            {
                releases.Add(new(Math.Max(range.First, from), range.Last, AcknowledgeType.Release) { Time = TimeSpan.Zero, IsUnsent = isUnsent });
            }
        }

        return releases.Count == 0 ? null : new Settlement(Partition, holder, SettlementKind.Receipt, releases);
    }

    /// <summary>Returns the memory of <see cref="Batches"/> to its pool.</summary>
    internal void Release()
    {
        if (Rented is { } rented)
        {
            Rented = null;
            ArrayPool<byte>.Shared.Return(rented);
        }
    }
}

/// <summary>The response to a <see cref="TakeRequest"/>. Dispose it when its batches are copied or sent.</summary>
public sealed class TakeResult(IReadOnlyList<BrokerErrorCode> settled, IReadOnlyList<TakenRecords> partitions) : IDisposable
{
    /// <summary>The outcome of each settlement.</summary>
    public IReadOnlyList<BrokerErrorCode> Settled => settled;

    /// <summary>The partitions with records or an error, in any order.</summary>
    public IReadOnlyList<TakenRecords> Partitions => partitions;

    /// <summary>No lock began earlier than this long after the request.</summary>
    public TimeSpan Waited { get; init; }

    /// <summary>The budget that counts the batches.</summary>
    internal IFetchBudget? Budget { get; set; }

    /// <inheritdoc/>
    public void Dispose()
    {
        for (int i = 0; i < partitions.Count; i++)
        {
            TakenRecords taken = partitions[i];
            Budget?.Release(taken.Batches.Length);
            taken.Release();
        }
        Budget = null;
    }
}
