using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.FrontEnds.Http.Answers;

/// <summary>Result of producing one record.</summary>
/// <param name="Partition">The record's partition.</param>
/// <param name="Offset">The record's offset, if it was acknowledged.</param>
/// <param name="Timestamp">The broker's timestamp in milliseconds since 1970, for topics with LogAppendTime.</param>
/// <param name="Durability">Durability reached at the acknowledgement: <c>eventual</c>, <c>local</c>, <c>quorum</c> or <c>object</c>.</param>
/// <param name="Code">Name of the error code, if the record was rejected.</param>
/// <param name="Detail">The reason, if the record was rejected.</param>
/// <param name="Retriable">Whether a retry may succeed, if the record was rejected.</param>
/// <param name="Leader">The address of the server that leads the partition, if this one does not.</param>
internal readonly record struct RecordOutcome(
    int Partition, long? Offset, long? Timestamp, string? Durability, string? Code = null, string? Detail = null, bool? Retriable = null,
    string? Leader = null)
{
    public static RecordOutcome Of(int partition, int index, in AppendResult result, string? leader) => result.Error == BrokerErrorCode.None
        ? new(
            partition, result.BaseOffset + index, result.LogAppendTimeMs < 0 ? null : result.LogAppendTimeMs, DurabilityText(result.Durability))
        : new(partition, null, null, null, result.Error.ToString(), DetailOf(index, result), result.Error.IsRetriable(), leader);

    // All records for a partition share a batch, so one invalid record refuses them all.
    private static string? DetailOf(int index, in AppendResult result)
    {
        if (result.InvalidRecords is not { } invalid)
        {
            return result.Message;
        }
        foreach (InvalidRecord record in invalid)
        {
            if (record.Index == index)
            {
                return $"The record {record.Message}";
            }
        }
        return "The record is valid, but another one for the same partition is not. Correct that one and send both again.";
    }

    private static string DurabilityText(AckDurability durability) => durability switch
    {
        AckDurability.Eventual => "eventual",
        AckDurability.Local => "local",
        AckDurability.Quorum => "quorum",
        AckDurability.Object => "object",
        _ => throw new ArgumentOutOfRangeException(nameof(durability), durability, "Not a durability."),
    };
}
