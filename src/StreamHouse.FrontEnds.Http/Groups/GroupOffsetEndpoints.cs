using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Groups;

/// <summary>Committed offsets of consumer groups.</summary>
internal static class GroupOffsetEndpoints
{
    public static void MapGroupOffsets(this RouteGroupBuilder api)
    {
        api.MapGet("/groups/{group}/offsets", FetchAsync).Needs(RightTo.FetchOffsets)
            .WithSummary("Lists a group's committed offsets in all topics or in one.").Produces<GroupOffsets>();
        api.MapPut("/groups/{group}/offsets", CommitAsync).Needs(RightTo.CommitOffsets)
            .WithSummary("Commits offsets. They are durable when the response arrives.")
            .Accepts<CommitOffsets>("application/json").Produces<GroupOffsets>();
        api.MapDelete("/groups/{group}/offsets", DeleteAsync).Needs(RightTo.DeleteOffsets)
            .WithSummary("Deletes committed offsets: all, or those of a topic or partition.")
            .Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> FetchAsync(string group, string? topic, HttpContext context, IBroker broker)
    {
        TopicId? only = topic is null ? null : broker.RequireTopic(topic).Id;
        return ApiJson.Answer(await DescribeAsync(group, only, broker, context));
    }

    private static async Task<IResult> CommitAsync(string group, HttpContext context, IBroker broker)
    {
        CommitOffsets body = await JsonBody.ReadAsync<CommitOffsets>(context);
        await broker.LearnAsync(body.Offsets.Select(o => o.Topic));
        var offsets = new List<OffsetCommit>(body.Offsets.Count);
        foreach (OffsetToCommit offset in body.Offsets)
        {
            int index = offsets.Count;
            if (offset.Offset < OffsetCommit.OffsetMin)
            {
                throw Arguments.Invalid($"'offsets[{index}].offset' is {offset.Offset}. It must be {OffsetCommit.OffsetMin} or more.");
            }
            if (offset.LeaderEpoch < -1)
            {
                throw Arguments.Invalid($"'offsets[{index}].leaderEpoch' is {offset.LeaderEpoch}. It must be -1 or more.");
            }
            context.Caller().Demand(RightTo.CommitOffsetsOfTopic, offset.Topic);
            TopicPartition partition = broker.RequirePartition(offset.Topic, offset.Partition, offset.TopicId);
            offsets.Add(new OffsetCommit(partition, offset.Offset, offset.LeaderEpoch ?? -1, offset.Metadata));
        }
        IReadOnlyList<BrokerErrorCode> codes = await context.Changes().CommitOffsetsAsync(group, member: null, offsets, context.RequestAborted);
        for (int i = 0; i < codes.Count; i++)
        {
            if (codes[i] != BrokerErrorCode.None)
            {
                throw codes[i] is BrokerErrorCode.UnknownMember
                    ? new BrokerException(BrokerErrorCode.GroupNotEmpty, $"Group '{group}' has members, so only they may commit. Stop them first.")
                    : broker.Groups.Refuse(
                        group, codes[i], $"'offsets[{i}]' was not stored. Other offsets may have been. {broker.Groups.Explain(group, codes[i])}");
            }
        }
        return ApiJson.Answer(await DescribeAsync(group, null, broker, context));
    }

    private static async Task<IResult> DeleteAsync(string group, string? topic, int? partition, HttpContext context, IBroker broker)
    {
        IReadOnlyList<TopicPartition> partitions = Named(topic, partition, broker)
            ?? [.. (await broker.Groups.FetchOffsetsAsync(group, null, context.RequestAborted)).Select(o => o.Partition)];
        foreach (BrokerErrorCode code in await TryDeleteAsync(group, partitions, context))
        {
            if (code != BrokerErrorCode.None)
            {
                throw new BrokerException(code, $"Members of group '{group}' use these offsets, so they were not deleted. Stop the members first.");
            }
        }
        return Results.NoContent();
    }

    // A group that does not exist has no offsets, and that is what the caller wants.
    private static async Task<IReadOnlyList<BrokerErrorCode>> TryDeleteAsync(
        string group, IReadOnlyList<TopicPartition> partitions, HttpContext context)
    {
        try
        {
            return await context.Changes().DeleteOffsetsAsync(group, partitions, context.RequestAborted);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.GroupNotFound)
        {
            return [];
        }
    }

    private static List<TopicPartition>? Named(string? topic, int? partition, IBroker broker)
    {
        if (topic is null)
        {
            return partition is null ? null : throw Arguments.Invalid("'partition' needs 'topic'.");
        }
        TopicDescription found = broker.RequireTopic(topic);
        return partition is { } one
            ? [found.RequirePartition(one)]
            : [.. Enumerable.Range(0, found.Partitions).Select(p => new TopicPartition(found.Id, p))];
    }

    private static async Task<GroupOffsets> DescribeAsync(string group, TopicId? only, IBroker broker, HttpContext context)
    {
        var described = new List<CommittedOffset>();
        foreach (GroupOffset offset in await broker.Groups.FetchOffsetsAsync(group, null, context.RequestAborted))
        {
            // Skip deleted topics. Their offsets are deleted soon.
            if ((only is null || offset.Partition.Topic == only) && broker.Topics.Find(offset.Partition.Topic) is { } topic
                && context.Caller().May(RightTo.FetchOffsetsOfTopic, topic.Name))
            {
                described.Add(new CommittedOffset(
                    topic.Name, offset.Partition.Partition, offset.Offset, offset.LeaderEpoch, offset.Metadata, offset.CommittedAt));
            }
        }
        return new GroupOffsets(group, described);
    }
}
