using System.Runtime.InteropServices;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Assigning;

/// <summary>
/// Gives all members about the same number of partitions, and moves as few as possible. First, members keep their targets. Next, each partition
/// without an owner goes to the subscriber with the fewest. Then the fullest member gives partitions away until no move would improve the balance.
/// </summary>
internal sealed class UniformAssignor
{
    // Limit the work, because the assignor runs under the group's lock. With very many different subscriptions, the result is less even.
    private const long StepsMax = 30_000_000;

    private readonly List<AssignedMember> _members;
    private readonly Audience[] _topics;
    private readonly HashSet<TopicPartition>[] _owned;

    // The partitions of each member, in the order in which it gives them away. Partitions that it has not received yet come first.
    private readonly SortedSet<(bool IsOwned, int Topic, int MinusPartition)>[] _targets;
    private long _steps;

    public UniformAssignor(List<AssignedMember> members, List<Audience> audiences)
    {
        _members = members;
        _topics = [.. audiences.OrderByDescending(a => (double)a.Topic.Partitions / a.Members.Count).ThenBy(a => a.Members.Count)];
        _owned = [.. members.Select(m => m.Assigned.ToHashSet())];
        _targets = [.. members.Select(_ => new SortedSet<(bool, int, int)>())];
    }

    /// <summary>Returns the target of each member, in the order of the members.</summary>
    public IEnumerable<TopicPartition>[] Assign()
    {
        bool[][] isKept = Keep();

        // Topics with few subscribers go first, because the others can then fill the gaps.
        foreach (int topic in Enumerable.Range(0, _topics.Length).OrderBy(t => _topics[t].Members.Count))
        {
            Fill(topic, isKept[topic]);
        }
        int[] subscribers = [.. _topics.SelectMany(t => t.Members).Distinct()];
        while (subscribers.Length > 0 && Balance(subscribers))
        {
            // One move can make another move useful.
        }
        return [.. _targets.Select(target => target.Select(p => new TopicPartition(_topics[p.Topic].Topic.Id, -p.MinusPartition)))];
    }

    private bool[][] Keep()
    {
        bool[][] isKept = [.. _topics.Select(t => new bool[t.Topic.Partitions])];
        Dictionary<TopicId, int> positions = _topics.Index().ToDictionary(t => t.Item.Topic.Id, t => t.Index);
        for (int member = 0; member < _members.Count; member++)
        {
            foreach ((TopicId id, int partition) in _members[member].Target)
            {
                if (positions.TryGetValue(id, out int topic) && partition < isKept[topic].Length && !isKept[topic][partition]
                    && _topics[topic].Members.BinarySearch(member) >= 0)
                {
                    isKept[topic][partition] = true;
                    Give(member, topic, partition);
                }
            }
        }
        return isKept;
    }

    private void Fill(int topic, bool[] isKept)
    {
        if (Array.IndexOf(isKept, false) < 0)
        {
            return;
        }
        PriorityQueue<int, (int Now, int Before, int Member)> emptiest =
            new(_topics[topic].Members.Select(m => (m, (_targets[m].Count, _targets[m].Count, m))));
        for (int partition = 0; partition < isKept.Length; partition++)
        {
            if (!isKept[partition] && emptiest.TryDequeue(out int member, out (int Now, int Before, int Member) load))
            {
                Give(member, topic, partition);
                emptiest.Enqueue(member, load with { Now = load.Now + 1 });
            }
        }
    }

    // Returns whether a partition has moved.
    private bool Balance(int[] subscribers)
    {
        bool hasMoved = false;
        int fewest = _targets[Emptiest(subscribers)].Count;
        PriorityQueue<int, (int MinusCount, int Member)> fullest = new(subscribers.Select(m => (m, (-_targets[m].Count, m))));
        while (_steps < StepsMax && fullest.TryDequeue(out int member, out _))
        {
            if (_targets[member].Count <= fewest + 1)
            {
                continue;
            }
            if (TryGiveAway(member))
            {
                hasMoved = true;
                fullest.Enqueue(member, (-_targets[member].Count, member));
            }
            else if (hasMoved)
            {
                // The emptiest member may be full by now. Then the others need not search.
                fewest = _targets[Emptiest(subscribers)].Count;
            }
        }
        return hasMoved;
    }

    private bool TryGiveAway(int giver)
    {
        int tried = -1;
        foreach ((bool IsOwned, int Topic, int MinusPartition) partition in _targets[giver])
        {
            _steps++;
            if (partition.Topic == tried)
            {
                continue;
            }
            tried = partition.Topic;
            int taker = Emptiest(CollectionsMarshal.AsSpan(_topics[tried].Members));
            if (_targets[taker].Count + 1 < _targets[giver].Count)
            {
                _targets[giver].Remove(partition);
                Give(taker, tried, -partition.MinusPartition);
                return true;
            }
        }
        return false;
    }

    private int Emptiest(ReadOnlySpan<int> members)
    {
        _steps += members.Length;
        int emptiest = members[0];
        foreach (int member in members)
        {
            emptiest = _targets[member].Count < _targets[emptiest].Count ? member : emptiest;
        }
        return emptiest;
    }

    private void Give(int member, int topic, int partition) =>
        _targets[member].Add((_owned[member].Contains(new TopicPartition(_topics[topic].Topic.Id, partition)), topic, -partition));
}
