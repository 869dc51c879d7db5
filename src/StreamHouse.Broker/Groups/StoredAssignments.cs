using System.Buffers;
using StreamHouse.Broker.Assigning;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using static StreamHouse.Broker.Groups.MembershipFields;

namespace StreamHouse.Broker.Groups;

/// <summary>The stored members of a group whose partitions the server assigns. <c>docs/internals/formats.md</c> describes the format.</summary>
/// <param name="TargetEpoch">The epoch for which the targets were computed.</param>
/// <param name="Members">The members in the order they joined.</param>
internal sealed record StoredAssignments(int TargetEpoch, IReadOnlyList<AssignedMember> Members)
{
    private const ushort Version = 2;
    private const int IdBytes = 16;

    /// <summary>Writes a group.</summary>
    /// <returns>Null if it needs more than <see cref="StoredMembership.BytesMax"/>.</returns>
    public static byte[]? Encode(AssignedGroup group)
    {
        ArrayBufferWriter<byte> output = new(1024);
        WriteVersion(output, Version);
        Write(output, group.TargetEpoch);
        foreach (AssignedMember member in group.Members)
        {
            WriteMember(output, member);
            if (output.WrittenCount > StoredMembership.BytesMax)
            {
                return null;
            }
        }
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Reads what <see cref="Encode"/> has written. Returns null if the bytes have another version.</summary>
    /// <exception cref="InvalidDataException">The bytes are damaged.</exception>
    public static StoredAssignments? TryRead(ReadOnlyMemory<byte> stored)
    {
        MembershipReader input = new(stored);
        if (input.UInt16() != Version)
        {
            return null;
        }
        int targetEpoch = input.Int32();
        List<AssignedMember> members = [];
        do
        {
            members.Add(ReadMember(ref input));
        }
        while (!input.IsAtEnd);
        return new(targetEpoch, members);
    }

    private static void WriteMember(ArrayBufferWriter<byte> output, AssignedMember member)
    {
        (MemberProfile profile, Subscription subscription) = (member.Profile, member.Subscription);
        Write(output, member.Id);
        Write(output, member.InstanceId ?? "");
        Write(output, profile.ClientId);
        Write(output, profile.ClientHost);
        Write(output, profile.RackId);
        Write(output, (int)profile.RebalanceTimeout.TotalMilliseconds);
        Write(output, (int)profile.SessionTimeout.TotalMilliseconds);
        Write(output, profile.Protocols);
        WriteNames(output, subscription.Names);
        Write(output, subscription.Pattern);
        WriteNames(output, subscription.Matched);
        Write(output, subscription.Assignor);
        Write(output, member.Epoch);
        Write(output, member.PreviousEpoch);
        Write(output, member.KeptSince);
        WritePartitions(output, member.Assigned);
        WritePartitions(output, member.Revoking);
        WritePartitions(output, member.Target);
    }

    private static AssignedMember ReadMember(ref MembershipReader input) => new(
        input.Text(), input.Text() is { Length: > 0 } instance ? instance : null)
    {
        Profile = new(
            input.Text(), input.Text(), input.Text(), TimeSpan.FromMilliseconds(input.Int32()), TimeSpan.FromMilliseconds(input.Int32()),
            [.. input.Protocols().Select(p => new GroupProtocol(p.Name, p.Metadata.ToArray()))]),
        Subscription = new(ReadNames(ref input), input.Text(), ReadNames(ref input), input.Text()),
        Epoch = input.Int32(),
        PreviousEpoch = input.Int32(),
        KeptSince = input.Int32(),
        Assigned = ReadPartitions(ref input),
        Revoking = ReadPartitions(ref input),
        Target = ReadPartitions(ref input),
    };

    private static void WritePartitions(ArrayBufferWriter<byte> output, TopicPartition[] partitions)
    {
        ILookup<TopicId, int> topics = partitions.ToLookup(p => p.Topic, p => p.Partition);
        Write(output, topics.Count);
        foreach (IGrouping<TopicId, int> topic in topics)
        {
            output.Write(topic.Key.Value.ToByteArray(bigEndian: true));
            Write(output, topic.Count());
            foreach (int partition in topic)
            {
                Write(output, partition);
            }
        }
    }

    private static TopicPartition[] ReadPartitions(ref MembershipReader input)
    {
        List<TopicPartition> partitions = [];
        for (int topics = input.Int32(); topics > 0; topics--)
        {
            TopicId topic = new(new Guid(input.Take(IdBytes).Span, bigEndian: true));
            for (int left = input.Int32(); left > 0; left--)
            {
                partitions.Add(new TopicPartition(topic, input.Int32()));
            }
        }
        return [.. partitions];
    }
}
