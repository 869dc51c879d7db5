using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security.Rights;
using Response = StreamHouse.Kafka.Messages.ConsumerGroupDescribeResponse;

namespace StreamHouse.FrontEnds.Kafka.Groups;

/// <summary>Describes groups whose partitions the server assigns. Other groups are not found, and clients then send DescribeGroups.</summary>
internal sealed class ConsumerGroupDescribeHandler(IGroupCoordinator groups) : IKafkaHandler<ConsumerGroupDescribeRequest, Response>
{
    public async ValueTask<Response> HandleAsync(ConsumerGroupDescribeRequest request, KafkaCall call)
    {
        RepeatedAnswers<Response.Group> described = new(static group => SizeOf(group));
        foreach (string group in request.GroupIds)
        {
            await described.AddAsync(group, () => DescribeAsync(group, request.IncludeAuthorizedOperations, call));
        }
        return new Response { Groups = [.. described.Answers] };
    }

    public Response Refuse(ConsumerGroupDescribeRequest request, KafkaErrorCode error, string message) =>
        new() { Groups = [.. request.GroupIds.Select(g => Failed(g, error, message))] };

    private static long SizeOf(Response.Group group) => 300 + group.GroupId.Length + group.Members.Sum(m =>
        1500L + m.SubscribedTopicRegex!.Length + m.SubscribedTopicNames.Sum(name => 2L + name.Length)
        + m.Assignment.TopicPartitions.Sum(t => 300L + (sizeof(int) * t.Partitions.Length))
        + m.TargetAssignment.TopicPartitions.Sum(t => 300L + (sizeof(int) * t.Partitions.Length)));

    private static Response.Group Failed(string group, KafkaErrorCode error, string message) =>
        new() { GroupId = group, ErrorCode = error, ErrorMessage = message };

    private async ValueTask<Response.Group> DescribeAsync(string name, bool withOperations, KafkaCall call)
    {
        try
        {
            call.Caller.Demand(RightTo.DescribeGroup, name);
            GroupDescription group = await groups.DescribeAsync(name, call.Client.Closed);
            if (group.Type != GroupType.Consumer)
            {
                return Failed(
                    name, KafkaErrorCode.GroupIdNotFound,
                    group.State == GroupState.Dead ? "The group does not exist."
                    : group.Type == GroupType.Share ? "This is a share group. Send ShareGroupDescribe."
                    : "The group uses the classic protocol. Send DescribeGroups.");
            }

            // A regular expression must not reveal topics to a caller who has no right to know them.
            if (group.Members.SelectMany(m => m.Progress!.Owned.Concat(m.Progress.Target)).Any(t => !call.Caller.May(Right.DescribeTopic, t.Name)))
            {
                return Failed(name, KafkaErrorCode.TopicAuthorizationFailed, "The user lacks the right Describe on a topic of the group.");
            }
            return new Response.Group
            {
                GroupId = name,
                GroupState = group.State.ToString(),
                GroupEpoch = group.Generation,
                AssignmentEpoch = group.TargetEpoch,
                AssignorName = group.Protocol,
                Members = [.. group.Members.Select(m => Of(m, m.Progress!))],
                AuthorizedOperations = AuthorizedOperations.OnGroup(call.Caller, name, withOperations),
            };
        }
        catch (BrokerException e)
        {
            return Failed(name, KafkaErrors.OfGroup(e.Code), e.Message);
        }
    }

    private static Response.Member Of(GroupMember member, MemberProgress progress) => new()
    {
        MemberId = member.MemberId,
        InstanceId = member.InstanceId,
        RackId = progress.RackId,
        MemberEpoch = progress.Epoch,
        ClientId = member.ClientId,
        ClientHost = $"/{member.ClientHost}",
        SubscribedTopicNames = [.. progress.Topics],
        SubscribedTopicRegex = progress.Pattern,
        Assignment = new()
        {
            TopicPartitions = [.. progress.Owned.Select(
                t => new Response.CurrentTopic { TopicId = t.Id.Value, TopicName = t.Name, Partitions = [.. t.Partitions] })],
        },
        TargetAssignment = new()
        {
            TopicPartitions = [.. progress.Target.Select(
                t => new Response.TargetTopic { TopicId = t.Id.Value, TopicName = t.Name, Partitions = [.. t.Partitions] })],
        },
        MemberType = progress.IsClassic ? (sbyte)0 : (sbyte)1,
    };
}
