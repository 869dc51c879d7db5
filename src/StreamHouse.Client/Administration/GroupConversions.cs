using StreamHouse.Client.Groups;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Administration;

/// <summary>Converts gRPC messages about consumer groups to the client's own types.</summary>
internal static class GroupConversions
{
    public static ConsumerGroupInfo ToInfo(ListConsumerGroupsResponse.Types.Group group) =>
        new(group.Group_, ToState(group.State), group.ProtocolType);

    public static ConsumerGroupDetails ToDetails(DescribeGroupResponse group) => new(
        group.Group,
        ToState(group.State),
        group.ProtocolType,
        group.Protocol,
        group.Generation,
        group.LeaderId,
        [.. group.Members.Select(member => new ConsumerGroupMember(
            member.MemberId,
            member.HasInstanceId ? member.InstanceId : null,
            member.ClientId,
            member.ClientHost,
            [.. member.Assigned.SelectMany(topic => topic.Partitions.Select(partition => new TopicPartition(topic.Topic, partition))).Order()])
        {
            Subscribed = group.ProtocolType == ConsumerProtocol.ProtocolType
                ? MemberBytes.ReadSubscription(member.Metadata.Span)?.Topics ?? [] : [],
        })])
    {
        ServerAssigns = group.ServerAssigns,
        Waiting = [.. group.Waiting.Select(ToInfo)],
    };

    public static WaitingPartitionInfo ToInfo(WaitingPartition child) =>
        new(new TopicPartition(child.Topic, child.Partition), child.Parent, child.HasSplitOffset ? child.SplitOffset : null);

    public static ConsumerGroupState ToState(GroupState state) => state switch
    {
        GroupState.Empty => ConsumerGroupState.Empty,
        GroupState.PreparingRebalance => ConsumerGroupState.PreparingRebalance,
        GroupState.CompletingRebalance => ConsumerGroupState.CompletingRebalance,
        GroupState.Stable => ConsumerGroupState.Stable,
        GroupState.Assigning => ConsumerGroupState.Assigning,
        GroupState.Reconciling => ConsumerGroupState.Reconciling,
        _ => ConsumerGroupState.Unknown,
    };
}
