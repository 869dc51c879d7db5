using StreamHouse.Contracts.Groups;
using StreamHouse.Records;

namespace StreamHouse.Broker.Groups;

/// <summary>The topics that the members of a group subscribe to. Guarded by the group's lock.</summary>
internal static class Subscriptions
{
    /// <summary>Returns a test that tells by a topic's name whether any member subscribes to it.</summary>
    /// <returns>Null if the members are not consumers, because only consumers share a format for subscriptions.</returns>
    public static Predicate<string>? TestFor(Rebalance rebalance) =>
        rebalance.State == GroupState.Empty ? static _ => false
        : rebalance.ProtocolType != ConsumerProtocol.ProtocolType ? null
        : Read(rebalance.Members.All) is { } topics ? topics.Contains

        // Unreadable subscriptions may be to any topic.
        : static _ => true;

    /// <summary>The topics of all members. Null if a subscription cannot be read.</summary>
    public static HashSet<string>? Read(IReadOnlyList<Member> members)
    {
        HashSet<string> topics = new(StringComparer.Ordinal);
        foreach (Member member in members)
        {
            foreach (GroupProtocol protocol in member.Protocols)
            {
                if (ConsumerProtocol.ReadSubscription(protocol.Metadata.Span) is not { } subscribed)
                {
                    return null;
                }
                topics.UnionWith(subscribed);
            }
        }
        return topics;
    }
}
