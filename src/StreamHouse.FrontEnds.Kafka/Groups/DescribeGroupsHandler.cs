using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Groups;

/// <summary>
/// Describes classic groups and their members. An unknown group is <c>Dead</c>, which is an error from version 6. As in Kafka, so is a
/// group whose members use the consumer protocol: see <see cref="ConsumerGroupDescribeHandler"/>.
/// </summary>
internal sealed class DescribeGroupsHandler(IGroupCoordinator groups) : IKafkaHandler<DescribeGroupsRequest, DescribeGroupsResponse>
{
    private const short NotFoundVersion = 6;

    public async ValueTask<DescribeGroupsResponse> HandleAsync(DescribeGroupsRequest request, KafkaCall call)
    {
        RepeatedAnswers<DescribeGroupsResponse.Group> described = new(static group => SizeOf(group));
        foreach (string group in request.Groups)
        {
            await described.AddAsync(group, () => DescribeAsync(group, request.IncludeAuthorizedOperations, call));
        }
        return new DescribeGroupsResponse { Groups = [.. described.Answers] };
    }

    public DescribeGroupsResponse Refuse(DescribeGroupsRequest request, KafkaErrorCode error, string message) =>
        new() { Groups = [.. request.Groups.Select(g => Failed(g, error, message))] };

    private static long SizeOf(DescribeGroupsResponse.Group group) =>
        100 + group.GroupId.Length + group.Members.Sum(m => 500L + m.MemberMetadata.Length + m.MemberAssignment.Length);

    private static DescribeGroupsResponse.Group Failed(string group, KafkaErrorCode error, string message) => new()
    {
        GroupId = group,
        ErrorCode = error,
        ErrorMessage = message,
        GroupState = error == KafkaErrorCode.GroupAuthorizationFailed ? "" : nameof(GroupState.Dead),
    };

    private async ValueTask<DescribeGroupsResponse.Group> DescribeAsync(string name, bool withOperations, KafkaCall call)
    {
        try
        {
            call.Caller.Demand(RightTo.DescribeGroup, name);
            GroupDescription group = await groups.DescribeAsync(name, call.Client.Closed);
            bool isClassic = group is not ({ Type: GroupType.Consumer, Members.Count: > 0 } or { Type: GroupType.Share });
            if (call.Version >= NotFoundVersion && (!isClassic || group.State == GroupState.Dead))
            {
                return Failed(
                    name, KafkaErrorCode.GroupIdNotFound,
                    isClassic ? "The group does not exist." : $"The group uses the {group.Type.Name()} protocol. Send {group.Type}GroupDescribe.");
            }
            if (!isClassic)
            {
                group = new GroupDescription { Group = name, State = GroupState.Dead };
            }
            return new DescribeGroupsResponse.Group
            {
                GroupId = group.Group,
                GroupState = group.State.ToString(),
                ProtocolType = group.ProtocolType,
                ProtocolData = group.Protocol,
                Members = [.. group.Members.Select(Of)],
                AuthorizedOperations = AuthorizedOperations.OnGroup(call.Caller, name, withOperations),
            };
        }
        catch (BrokerException e)
        {
            return Failed(name, KafkaErrors.OfGroup(e.Code), e.Message);
        }
    }

    // Kafka puts a slash before the address, and some tools strip the first character.
    private static DescribeGroupsResponse.Member Of(GroupMember member) => new()
    {
        MemberId = member.MemberId,
        GroupInstanceId = member.InstanceId,
        ClientId = member.ClientId,
        ClientHost = $"/{member.ClientHost}",
        MemberMetadata = member.Metadata.ToArray(),
        MemberAssignment = member.Assignment.ToArray(),
    };
}
