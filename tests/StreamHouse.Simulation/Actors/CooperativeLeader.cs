using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Simulation.Actors;

/// <summary>The assignor of simulated classic consumers, in the format of real ones.</summary>
internal static class CooperativeLeader
{
    /// <summary>Writes a subscription of version 1, which tells what the member owns.</summary>
    public static byte[] WriteSubscription(
        IReadOnlyList<string> subscribed, IEnumerable<TopicPartition> owned, IReadOnlyList<TopicDescription> topics) =>
        [0, 1, .. ConsumerProtocol.WriteSubscription(subscribed)[sizeof(short)..], .. Write(owned, topics)[sizeof(short)..^sizeof(int)]];

    /// <summary>Assigns the partitions in turn. A partition that another member still owns stays unassigned until that member joins again.</summary>
    public static List<MemberAssignment> Assign(IReadOnlyList<JoinedMember> members, IReadOnlyList<TopicDescription> topics)
    {
        List<(string Id, ConsumerSubscription Wants, List<TopicPartition> Gets)> shares =
            [.. members.Select(m => (m.MemberId, ConsumerProtocol.ReadWholeSubscription(m.Metadata.Span)!, new List<TopicPartition>()))];
        foreach (TopicDescription topic in topics)
        {
            var subscribers = shares.FindAll(s => s.Wants.Topics.Contains(topic.Name));
            for (int p = 0; p < topic.Partitions && subscribers.Count > 0; p++)
            {
                TopicPartition partition = new(topic.Id, p);
                (string id, _, List<TopicPartition> gets) = subscribers[p % subscribers.Count];
                if (!shares.Exists(s => s.Id != id && Resolve(s.Wants.Owned, topics).Contains(partition)))
                {
                    gets.Add(partition);
                }
            }
        }
        return shares.ConvertAll(s => new MemberAssignment(s.Id, Write(s.Gets, topics)));
    }

    public static List<TopicPartition> Resolve(List<(string Topic, List<int> Partitions)> named, IReadOnlyList<TopicDescription> topics) =>
        [.. named.SelectMany(n => n.Partitions.Select(p => new TopicPartition(topics.First(t => t.Name == n.Topic).Id, p)))];

    private static byte[] Write(IEnumerable<TopicPartition> partitions, IReadOnlyList<TopicDescription> topics) => ConsumerProtocol.WriteAssignment(
        topics.Select(t => (t.Name, partitions.Where(p => p.Topic == t.Id).Select(p => p.Partition).ToList())));
}
