using StreamHouse.Broker.Assigning;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Groups;

/// <summary>Describes a group to clients. Guarded by the group's lock.</summary>
internal static class GroupView
{
    public static GroupDescription Describe(string group, Rebalance rebalance)
    {
        bool isChosen = rebalance.State is GroupState.Stable or GroupState.CompletingRebalance;
        List<GroupMember> members = new(rebalance.Members.Count);
        foreach (Member m in rebalance.Members.All)
        {
            // A service keeps its addresses during a rebalance, which can wait a whole session for a dead member.
            ReadOnlyMemory<byte> metadata = isChosen ? m.MetadataOf(rebalance.Protocol)
                : rebalance.ProtocolType == ServiceProtocol.ProtocolType ? m.Protocols[0].Metadata : default;
            members.Add(new GroupMember(m.Id, m.InstanceId, m.ClientId, m.ClientHost, metadata, m.Assignment));
        }
        return new GroupDescription
        {
            Group = group,
            State = rebalance.State,
            ProtocolType = rebalance.ProtocolType,
            Protocol = isChosen ? rebalance.Protocol ?? "" : "",
            Generation = rebalance.Generation,
            LeaderId = rebalance.Leader?.Id ?? "",
            Members = members,
        };
    }

    public static GroupDescription Describe(string name, AssignedGroup group, ITopicCatalog topics) => new()
    {
        Group = name,
        State = group.State,
        Type = GroupType.Consumer,
        ProtocolType = ConsumerProtocol.ProtocolType,
        Protocol = Assignors.Choose(group.Members),
        Generation = group.Epoch,
        TargetEpoch = group.TargetEpoch,
        Members = [.. group.Members.Select(member => Describe(member, topics))],
    };

    // Subscription and assignment are also given in the classic format, so that tools show the members of both types of groups alike.
    private static GroupMember Describe(AssignedMember member, ITopicCatalog topics)
    {
        (MemberProfile profile, Subscription subscription) = (member.Profile, member.Subscription);
        List<TopicAssignment> owned = ClassicFormat.ByTopic(member.Held, topics);
        return new GroupMember(
            member.Id, member.InstanceId, profile.ClientId, profile.ClientHost,
            ConsumerProtocol.WriteSubscription([.. Subscription.Sort(subscription.Topics).Select(GroupName.Shorten)]), ClassicFormat.Write(owned))
        {
            Progress = new MemberProgress(
                member.Epoch, member.IsClassic, profile.RackId.Length > 0 ? profile.RackId : null, subscription.Names, subscription.Pattern, owned,
                ClassicFormat.ByTopic(member.Target, topics)),
        };
    }
}
