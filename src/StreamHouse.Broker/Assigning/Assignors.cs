using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Assigning;

/// <summary>A topic with the members that subscribe to it.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Members">The positions of its subscribers in the list of members, ascending.</param>
internal sealed record Audience(TopicDescription Topic, List<int> Members);

/// <summary>Chooses the target of each member. The result depends only on the input, so every coordinator would choose the same.</summary>
internal static class Assignors
{
    public const string Uniform = "uniform";
    public const string Range = "range";

    public static bool Exists(string name) => name is Uniform or Range;

    /// <summary>The assignor that most members prefer. In a tie it is <see cref="Uniform"/>.</summary>
    public static string Choose(IEnumerable<AssignedMember> members) =>
        members.Sum(m => m.Subscription.Assignor switch { Range => 1, Uniform => -1, _ => 0 }) > 0 ? Range : Uniform;

    /// <summary>Sets the targets, so that each partition of a subscribed topic is in the target of exactly one subscriber.</summary>
    public static void Assign(IEnumerable<AssignedMember> members, Func<string, TopicDescription?> findTopic)
    {
        string assignor = Choose(members);

        // The range assignor sorts static members by name. A restart changes their member id, but must not change their position.
        List<AssignedMember> ordered = assignor == Range
            ? [.. members.OrderBy(m => m.InstanceId is null).ThenBy(m => m.InstanceId ?? m.Id, StringComparer.Ordinal)]
            : [.. members.OrderBy(m => m.Id, StringComparer.Ordinal)];
        List<Audience> audiences = AudiencesOf(ordered, findTopic);
        IEnumerable<TopicPartition>[] targets =
            assignor == Range ? Ranges(ordered.Count, audiences) : new UniformAssignor(ordered, audiences).Assign();
        for (int i = 0; i < targets.Length; i++)
        {
            ordered[i].Target = [.. targets[i].Order(TopicPartition.KeyOrder)];
        }
    }

    // Each subscriber gets consecutive partitions. So topics with the same subscribers and partition count are divided alike.
    private static List<TopicPartition>[] Ranges(int members, List<Audience> audiences)
    {
        List<TopicPartition>[] targets = [.. Enumerable.Range(0, members).Select(_ => new List<TopicPartition>())];
        foreach ((TopicDescription topic, List<int> subscribers) in audiences)
        {
            (int share, int extra) = Math.DivRem(topic.Partitions, subscribers.Count);
            for (int i = 0, next = 0; next < topic.Partitions; i++)
            {
                for (int end = next + share + (i < extra ? 1 : 0); next < end; next++)
                {
                    targets[subscribers[i]].Add(new TopicPartition(topic.Id, next));
                }
            }
        }
        return targets;
    }

    private static List<Audience> AudiencesOf(List<AssignedMember> members, Func<string, TopicDescription?> findTopic)
    {
        Dictionary<string, Audience?> byName = new(StringComparer.Ordinal);
        for (int i = 0; i < members.Count; i++)
        {
            foreach (string name in members[i].Subscription.Topics)
            {
                if (!byName.TryGetValue(name, out Audience? audience))
                {
                    byName[name] = audience = findTopic(name) is { } topic ? new Audience(topic, []) : null;
                }
                if (audience is not null && (audience.Members.Count == 0 || audience.Members[^1] != i))
                {
                    audience.Members.Add(i);
                }
            }
        }
        return [.. byName.Values.OfType<Audience>().OrderBy(a => a.Topic.Name, StringComparer.Ordinal)];
    }
}
