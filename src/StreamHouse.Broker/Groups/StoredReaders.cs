using StreamHouse.Broker.Metadata;
using StreamHouse.Records;

namespace StreamHouse.Broker.Groups;

/// <summary>Tells from the metadata what a group reads. So any server knows it, whichever coordinates the group.</summary>
public static class StoredReaders
{
    /// <summary>An empty group has this in place of its partition epochs, if its last members were those of Kafka Streams.</summary>
    public static ReadOnlySpan<byte> StreamsMark => "stream"u8;

    /// <summary>Whether an empty group is a stopped Kafka Streams application.</summary>
    public static bool WasStreams(StoredGroup group) => StreamsMark.SequenceEqual(group.PartitionEpochs);

    /// <summary>Whether some member subscribes to a topic. A group whose members cannot be read counts as a reader.</summary>
    public static bool Reads(StoredMembers stored, string topic) => ListTopics(stored)?.Contains(topic) ?? true;

    /// <summary>Returns the topics to which the members subscribe. Null if the members cannot be read.</summary>
    public static HashSet<string>? ListTopics(StoredMembers stored)
    {
        (StoredGroup group, ReadOnlyMemory<byte> members) = stored;
        try
        {
            if (group.IsShare)
            {
                return [.. ShareProfile.Read(members).SelectMany(member => member.Topics)];
            }
            if (StoredAssignments.TryRead(members) is { } assigned)
            {
                return [.. assigned.Members.SelectMany(member => member.Subscription.Names.Concat(member.Subscription.Matched))];
            }
            return group.ProtocolType != ConsumerProtocol.ProtocolType ? [] :
            [
                .. StoredMembership.Read(group.Group, group.ProtocolType, members).Members.SelectMany(member => member.Protocols)
                    .SelectMany(protocol => ConsumerProtocol.ReadSubscription(protocol.Metadata.Span) ?? []),
            ];
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Whether the members are those of a Kafka Streams application.</summary>
    public static bool IsStreams(StoredMembers stored)
    {
        try
        {
            return StoredAssignments.TryRead(stored.Members) is null
                && StoredMembership.Read(stored.Group.Group, stored.Group.ProtocolType, stored.Members).Protocol == ClassicFormat.StreamsProtocol;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }
}
