using StreamHouse.Records;

namespace StreamHouse.Client;

/// <summary>Remembers the records that a group has handled. <c>StreamHouse.Client.EntityFrameworkCore</c> implements it. Thread-safe.</summary>
internal interface IRecordInbox
{
    /// <summary>Calls the handler, unless an earlier call for this record has succeeded.</summary>
    /// <exception cref="InboxUnavailableException">The handler was not called.</exception>
    Task HandleOnceAsync(IServiceProvider scope, InboxDelivery delivery, Func<Task> handle, CancellationToken ct);
}

/// <summary>Identifies a record. A tombstone goes to each handler of a group, so it also names the type that the handler takes.</summary>
internal sealed record InboxDelivery(
    string Group, Guid TopicId, TopicPartition Partition, long Offset, long TimestampMs, IReadOnlyList<RecordHeader> Headers, string? TombstoneOf)
{
    /// <summary>Empty for null.</summary>
    public ReadOnlyMemory<byte> Key { get; init; }

    /// <summary>Empty for null. It is valid until the record is handled.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }
}

/// <summary>The inbox cannot be used now. That is no fault of the record, so it uses up no attempt.</summary>
internal sealed class InboxUnavailableException(Exception cause) : Exception(cause.GetBaseException().Message, cause);
