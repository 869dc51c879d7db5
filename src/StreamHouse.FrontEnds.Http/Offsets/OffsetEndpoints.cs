using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Http.Offsets;

/// <summary>An offset in one partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset, or -1 if no record matches.</param>
/// <param name="Timestamp">The record's timestamp in milliseconds since 1970, or -1.</param>
/// <param name="Code">Name of the error code, if this server does not lead the partition. Then there is no offset.</param>
/// <param name="Leader">The address of the server that leads it.</param>
internal sealed record PartitionOffset(int Partition, long? Offset, long? Timestamp, string? Code = null, string? Leader = null);

/// <summary>An offset in each partition of a topic, and the consistency that the lookup reached.</summary>
internal sealed record TopicOffsets(string Topic, IReadOnlyList<PartitionOffset> Offsets, string Consistency);

/// <summary>A partition's new log start after a deletion of records.</summary>
internal sealed record DeletedRecords(string Topic, int Partition, long LogStartOffset);

/// <summary>Endpoints that find offsets by position or time, and delete the records below an offset.</summary>
internal static class OffsetEndpoints
{
    public static void MapOffsets(this RouteGroupBuilder api)
    {
        api.MapGet("/topics/{topic}/offsets", FindAsync).Needs(RightTo.ListOffsets)
            .WithSummary("Finds offsets: at=earliest, latest or max-timestamp, or the first offset at or after a timestamp.")
            .Produces<TopicOffsets>();
        api.MapDelete("/topics/{topic}/partitions/{partition}/records", DeleteAsync).Needs(RightTo.DeleteRecords)
            .WithSummary("Deletes the records below an offset. before=-1 deletes all that consumers can read.").Produces<DeletedRecords>();
    }

    private static async Task<IResult> FindAsync(
        string topic, string? at, string? timestamp, int? partition, string? consistency, IBroker broker, CancellationToken ct)
    {
        if (at is not null && timestamp is not null)
        {
            throw Arguments.Invalid("Give only one of 'at' and 'timestamp'.");
        }
        OffsetQuery query = timestamp is null ? ParseQuery(at) : OffsetQuery.ByTimestamp;
        long timestampMs = timestamp is null ? -1 : Arguments.TimestampMs(nameof(timestamp), timestamp);
        TopicDescription found = broker.RequireTopic(topic);
        (int first, int count) = partition is { } one ? (found.RequirePartition(one).Partition, 1) : (0, found.Partitions);
        ReadConsistency level = Arguments.Consistency(nameof(consistency), consistency);
        var offsets = new List<PartitionOffset>(count);
        foreach (Task<OffsetResult> answer in broker.Partitions.FindOffsets(
            Enumerable.Range(first, count).Select(p => new TopicPartition(found.Id, p)), query, timestampMs, level, ct))
        {
            int number = first + offsets.Count;
            try
            {
                OffsetResult result = await answer;
                offsets.Add(new PartitionOffset(number, result.Offset, result.TimestampMs));
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.NotLeader && partition is null)
            {
                // In a fleet, no server leads all partitions of a topic.
                string? leader = broker.FindLeader(new TopicPartition(found.Id, number), BoundListener.Http);
                offsets.Add(new PartitionOffset(number, null, null, e.Code.ToString(), leader));
            }
        }
        return ApiJson.Answer(new TopicOffsets(found.Name, offsets, Arguments.NameOf(level)));
    }

    private static async Task<IResult> DeleteAsync(string topic, int partition, long before, HttpContext context, IBroker broker)
    {
        long logStart = await context.Changes().DeleteRecordsAsync(
            broker.RequireTopicWith(topic, partition), partition, Arguments.InRange(nameof(before), before, -1, -1, long.MaxValue),
            context.RequestAborted);
        return ApiJson.Answer(new DeletedRecords(topic, partition, logStart));
    }

    private static OffsetQuery ParseQuery(string? at) => at switch
    {
        "earliest" => OffsetQuery.Earliest,
        "latest" or null => OffsetQuery.Latest,
        "stable" => OffsetQuery.LatestStable,
        "max-timestamp" => OffsetQuery.MaxTimestamp,
        _ => throw Arguments.Invalid($"'at' is '{at}'. It must be earliest, latest, stable or max-timestamp."),
    };
}
