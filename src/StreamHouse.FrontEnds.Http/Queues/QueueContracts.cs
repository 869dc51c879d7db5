using System.Text.Json;
using StreamHouse.FrontEnds.Http.Consume;

namespace StreamHouse.FrontEnds.Http.Queues;

/// <summary>A queue to create or change.</summary>
internal sealed record NewQueue
{
    /// <summary>Settings by name. They apply to all queues of the group. Null resets one.</summary>
    public IReadOnlyDictionary<string, JsonElement>? Settings { get; init; }
}

/// <summary>Queues, ordered by group and topic.</summary>
internal sealed record QueueList(IReadOnlyList<Client.QueueInfo> Queues);

/// <summary>The terms of a receive. The query overrides them.</summary>
internal sealed record QueueReceive
{
    /// <summary>The most records. The default is 1.</summary>
    public int? Max { get; init; }

    /// <summary>The longest wait for the first record, such as 5s. The default is none.</summary>
    public string? Wait { get; init; }

    /// <summary>The duration of the locks, up to 1h. The default is the group's.</summary>
    public string? Lock { get; init; }
}

/// <summary>The records of a receive. Empty if the wait has ended without one.</summary>
internal sealed record QueueRecords(IReadOnlyList<QueueRecord> Records);

/// <summary>A locked record. Its receipt settles it. The count of deliveries includes this one.</summary>
internal sealed record QueueRecord(string Receipt, int Deliveries, long LockMs) : ConsumedRecord;

/// <summary>Records to settle.</summary>
internal sealed record QueueReceipts
{
    /// <summary>Up to 10,000 receipts.</summary>
    public required IReadOnlyList<string> Receipts { get; init; }

    /// <summary>Only for a release: the wait instead of the backoff, such as 10m.</summary>
    public string? Delay { get; init; }

    /// <summary>Only for a renewal: the duration instead of the last one.</summary>
    public string? Lock { get; init; }
}

/// <summary>A result for each receipt, in the order of the request.</summary>
internal sealed record ReceiptOutcomes(IReadOnlyList<ReceiptOutcome> Results);

/// <summary>Whether a receipt was settled.</summary>
internal sealed record ReceiptOutcome(string Receipt, bool Ok, ReceiptError? Error = null);

/// <summary>Why a receipt was not settled. The fields are those of a problem.</summary>
internal sealed record ReceiptError(string Code, string Detail, bool Retriable);

/// <summary>Chooses dead and expired records. The default is all.</summary>
internal sealed record QueueRedrive
{
    /// <summary>The default is all partitions. An offset needs one.</summary>
    public int? Partition { get; init; }

    /// <summary>The lowest offset.</summary>
    public long? FirstOffset { get; init; }

    /// <summary>The highest offset.</summary>
    public long? LastOffset { get; init; }
}

/// <summary>How many dead records are ready again, and how many stay dead in the chosen partitions. The warning says why they do.</summary>
internal sealed record RedrivenRecords(long Redriven, long StillDead, string? Warning);

/// <summary>How many dead and expired records the queue has forgotten.</summary>
internal sealed record DiscardedRecords(long Discarded);

/// <summary>Where a queue starts anew. It needs exactly one of 'to', 'time' and 'offset'.</summary>
internal sealed record QueueReset
{
    /// <summary>The default is all partitions. An offset needs one.</summary>
    public int? Partition { get; init; }

    /// <summary>Either earliest or latest.</summary>
    public string? To { get; init; }

    /// <summary>A time, such as 2026-01-31T12:00:00Z.</summary>
    public string? Time { get; init; }

    /// <summary>The first offset to deliver.</summary>
    public long? Offset { get; init; }
}
