using System.Collections.Frozen;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using Response = StreamHouse.Kafka.Messages.OffsetFetchResponse;

namespace StreamHouse.FrontEnds.Kafka.Groups;

/// <summary>
/// Returns committed offsets: of one group up to version 7, of several from version 8. Partitions without a committed offset, and unknown names of
/// topics, have offset -1 and no error. If the client requires stable offsets, those that a transaction may still change have an error.
/// </summary>
internal sealed class OffsetFetchHandler(IBroker broker, TimeProvider clock) : IKafkaHandler<OffsetFetchRequest, Response>
{
    private const short SeveralVersion = 8;
    private const short WholeErrorVersion = 2;
    private const short StableVersion = 7;
    private const short TopicIdVersion = 10;

    private readonly PromisedEnds _promises = new(broker, clock);

    public async ValueTask<Response> HandleAsync(OffsetFetchRequest request, KafkaCall call)
    {
        if (call.Version < SeveralVersion)
        {
            OffsetFetchRequest.Group only = OnlyGroup(request);
            Response.Group found = await FetchAsync(only, request.RequireStable, call);
            return OneGroup(found, call.Version);
        }
        RepeatedAnswers<Response.Group> groups = new(static group => SizeOf(group));
        foreach (OffsetFetchRequest.Group group in request.Groups)
        {
            await groups.AddAsync(group.GroupId, () => FetchAsync(group, request.RequireStable, call));
        }
        return new Response { Groups = [.. groups.Answers] };
    }

    public Response Refuse(OffsetFetchRequest request, KafkaErrorCode error, string message) => new()
    {
        ErrorCode = error,
        Topics = OneGroup(Failed(OnlyGroup(request), error), version: 1).Topics,
        Groups = [.. request.Groups.Select(g => Failed(g, error))],
    };

    private static long SizeOf(Response.Group group) =>
        100 + group.GroupId.Length + group.Topics.Sum(t => 50L + t.Name.Length + t.Partitions.Sum(p => 50L + (p.Metadata?.Length ?? 0)));

    private static OffsetFetchRequest.Group OnlyGroup(OffsetFetchRequest request) => new()
    {
        GroupId = request.GroupId,
        Topics = request.Topics is { } topics
            ? [.. topics.Select(t => new OffsetFetchRequest.GroupTopic { Name = t.Name, PartitionIndexes = t.PartitionIndexes })] : null,
    };

    // Version 1 has no error field for the whole response.
    private static Response OneGroup(Response.Group group, short version) => new()
    {
        ErrorCode = group.ErrorCode,
        Topics = [.. group.Topics.Select(t => new Response.Topic
        {
            Name = t.Name,
            Partitions = [.. t.Partitions.Select(p => new Response.Partition
            {
                PartitionIndex = p.PartitionIndex,
                CommittedOffset = p.CommittedOffset,
                CommittedLeaderEpoch = p.CommittedLeaderEpoch,
                Metadata = p.Metadata,
                ErrorCode = version < WholeErrorVersion ? group.ErrorCode : p.ErrorCode,
            })],
        })],
    };

    private static Response.Group Failed(OffsetFetchRequest.Group asked, KafkaErrorCode error, KafkaErrorCode ofPartitions = KafkaErrorCode.None) => new()
    {
        GroupId = asked.GroupId,
        ErrorCode = error,
        Topics = [.. (asked.Topics ?? []).Select(t => new Response.GroupTopic
        {
            Name = t.Name,
            TopicId = t.TopicId,
            Partitions = [.. t.PartitionIndexes.Select(p => NotCommitted(p, ofPartitions))],
        })],
    };

    // After the group's error alone, librdkafka never asks again, and its consumer stands still. It does ask again for unstable offsets.
    private static KafkaErrorCode PartitionErrorOf(KafkaErrorCode error, short version) =>
        version >= StableVersion && error is KafkaErrorCode.NotCoordinator or KafkaErrorCode.CoordinatorLoadInProgress
            ? KafkaErrorCode.UnstableOffsetCommit : KafkaErrorCode.None;

    private static Response.GroupPartition NotCommitted(int partition, KafkaErrorCode error) =>
        new() { PartitionIndex = partition, CommittedOffset = -1, Metadata = "", ErrorCode = error };

    private static Response.GroupPartition Committed(GroupOffset offset) => new()
    {
        PartitionIndex = offset.Partition.Partition,
        CommittedOffset = offset.Offset,
        CommittedLeaderEpoch = offset.LeaderEpoch,
        Metadata = offset.Metadata ?? "",
    };

    private async ValueTask<Response.Group> FetchAsync(OffsetFetchRequest.Group asked, bool requiresStable, KafkaCall call)
    {
        try
        {
            call.Caller.Demand(RightTo.FetchOffsets, asked.GroupId);
            if (await CheckMemberAsync(asked, call.Client.Closed) is var refusal and not KafkaErrorCode.None)
            {
                return new Response.Group { GroupId = asked.GroupId, ErrorCode = refusal };
            }

            // A topic may be so new that this server does not know it yet.
            bool hasIds = call.Version >= TopicIdVersion;
            OffsetFetchRequest.GroupTopic[] named = asked.Topics ?? [];
            await (hasIds ? broker.LearnAsync(named.Select(t => t.TopicId)) : broker.LearnAsync(named.Select(t => t.Name)));
            List<TopicPartition>? partitions = PartitionsOf(asked.Topics, hasIds);
            StableOffsets offsets = requiresStable
                ? await broker.Transactions.FetchStableOffsetsAsync(asked.GroupId, partitions, call.Client.Closed)
                : new(await broker.Groups.FetchOffsetsAsync(asked.GroupId, partitions, call.Client.Closed), FrozenSet<TopicPartition>.Empty);
            if (offsets.Offsets.Any(o => JoinedEnd.In(o) is not null) && call.Caller.May(Right.UseGroup, asked.GroupId))
            {
                await _promises.MakeAsync(asked.GroupId, call.ClientId, call.Client.Origin, offsets.Offsets);
            }
            return new Response.Group
            {
                GroupId = asked.GroupId,
                Topics = asked.Topics is { } topics ? Wanted(topics, hasIds, offsets, call.Caller) : All(offsets, call.Caller),
            };
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.GroupNotAuthorized && call.Version >= WholeErrorVersion)
        {
            return new Response.Group { GroupId = asked.GroupId, ErrorCode = KafkaErrorCode.GroupAuthorizationFailed };
        }
        catch (BrokerException e)
        {
            KafkaErrorCode error = KafkaErrors.OfOffsetFetch(e.Code);
            return Failed(asked, error, PartitionErrorOf(error, call.Version));
        }
    }

    // Only members of the consumer protocol send their member id.
    private async ValueTask<KafkaErrorCode> CheckMemberAsync(OffsetFetchRequest.Group asked, CancellationToken ct) =>
        string.IsNullOrEmpty(asked.MemberId) && asked.MemberEpoch < 0
            ? KafkaErrorCode.None
            : await broker.Groups.CheckEpochAsync(asked.GroupId, new MemberIdentity(asked.MemberId ?? "", asked.MemberEpoch), ct) switch
            {
                BrokerErrorCode.IllegalGeneration => KafkaErrorCode.StaleMemberEpoch,
                var error => KafkaErrors.OfOffsetFetch(error),
            };

    private List<TopicPartition>? PartitionsOf(OffsetFetchRequest.GroupTopic[]? topics, bool hasIds)
    {
        if (topics is null)
        {
            return null;
        }
        List<TopicPartition> partitions = [];
        foreach (OffsetFetchRequest.GroupTopic topic in topics)
        {
            if ((hasIds ? broker.Topics.Find(new TopicId(topic.TopicId)) : broker.Topics.Find(topic.Name)) is { } known)
            {
                partitions.AddRange(topic.PartitionIndexes.Select(p => new TopicPartition(known.Id, p)));
            }
        }
        return partitions;
    }

    private Response.GroupTopic[] Wanted(OffsetFetchRequest.GroupTopic[] topics, bool hasIds, StableOffsets offsets, Caller caller)
    {
        var byPartition = offsets.Offsets.Where(o => JoinedEnd.In(o) is null).ToDictionary(o => o.Partition);
        return [.. topics.Select(t =>
        {
            (TopicDescription? topic, KafkaErrorCode error) =
                hasIds ? broker.Find(t.TopicId, caller, RightTo.FetchOffsetsOfTopic) : broker.Find(t.Name, caller, RightTo.FetchOffsetsOfTopic);
            return new Response.GroupTopic
            {
                Name = t.Name,
                TopicId = t.TopicId,
                Partitions = [.. t.PartitionIndexes.Select(p =>
                    topic is null ? NotCommitted(p, error == KafkaErrorCode.UnknownTopicOrPartition ? KafkaErrorCode.None : error)
                    : offsets.Unstable.Contains(new TopicPartition(topic.Id, p)) ? NotCommitted(p, KafkaErrorCode.UnstableOffsetCommit)
                    : byPartition.TryGetValue(new TopicPartition(topic.Id, p), out GroupOffset? offset) ? Committed(offset)
                    : NotCommitted(p, KafkaErrorCode.None))],
            };
        })];
    }

    private Response.GroupTopic[] All(StableOffsets offsets, Caller caller) =>
    [
        .. offsets.Offsets.GroupBy(o => broker.Topics.Find(o.Partition.Topic)?.Name)
            .Where(t => t.Key is not null && caller.May(RightTo.FetchOffsetsOfTopic, t.Key))
            .Select(t => new Response.GroupTopic
            {
                Name = t.Key!,
                TopicId = t.First().Partition.Topic.Value,
                Partitions = [.. t.Select(o => offsets.Unstable.Contains(o.Partition)
                    ? NotCommitted(o.Partition.Partition, KafkaErrorCode.UnstableOffsetCommit) : Committed(o))],
            }),
    ];
}
