using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Groups;
using StreamHouse.Kafka;
using StreamHouse.Services.Security.Rights;
using Request = StreamHouse.Kafka.Messages.ShareGroupDescribeRequest;
using Response = StreamHouse.Kafka.Messages.ShareGroupDescribeResponse;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>Describes share groups and their members.</summary>
internal sealed class ShareGroupDescribeHandler(IGroupCoordinator groups) : IKafkaHandler<Request, Response>
{
    public async ValueTask<Response> HandleAsync(Request request, KafkaCall call)
    {
        RepeatedAnswers<Response.Group> described = new(SizeOf);
        foreach (string group in request.GroupIds)
        {
            await described.AddAsync(group, () => DescribeAsync(group, request.IncludeAuthorizedOperations, call));
        }
        return new Response { Groups = [.. described.Answers] };
    }

    public Response Refuse(Request request, KafkaErrorCode error, string message) =>
        new() { Groups = [.. request.GroupIds.Select(group => new Response.Group { GroupId = group, ErrorCode = error, ErrorMessage = message })] };

    private static long SizeOf(Response.Group group) => 300 + group.GroupId.Length + group.Members.Sum(m =>
        1000 + m.SubscribedTopicNames.Sum(name => 2L + name.Length) + m.Assignment.TopicPartitions.Sum(t => 300L + (4 * t.Partitions.Length)));

    private static Response.Member Of(GroupMember member, MemberProgress progress) => new()
    {
        MemberId = member.MemberId,
        RackId = progress.RackId,
        MemberEpoch = progress.Epoch,
        ClientId = member.ClientId,
        ClientHost = $"/{member.ClientHost}",
        SubscribedTopicNames = [.. progress.Topics],
        Assignment = new()
        {
            TopicPartitions =
                [.. progress.Owned.Select(t => new Response.Topic { TopicId = t.Id.Value, TopicName = t.Name, Partitions = [.. t.Partitions] })],
        },
    };

    private async ValueTask<Response.Group> DescribeAsync(string name, bool withOperations, KafkaCall call)
    {
        try
        {
            call.Caller.Demand(RightTo.DescribeQueue, name);
            GroupName.ThrowIfInvalid(name);
            GroupDescription group = await groups.DescribeAsync(name, call.Client.Closed);
            if (group.Type != GroupType.Share)
            {
                throw ShareChecks.NoShareGroup(group);
            }
            if (group.Members.SelectMany(m => m.Progress!.Owned).Any(topic => !call.Caller.May(RightTo.DescribeQueueOfTopic, topic.Name)))
            {
                throw new BrokerException(BrokerErrorCode.TopicNotAuthorized, "The user lacks the right Describe on a topic of the group.");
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
            return new Response.Group { GroupId = name, ErrorCode = KafkaErrors.OfGroup(e.Code), ErrorMessage = e.Message };
        }
    }
}
