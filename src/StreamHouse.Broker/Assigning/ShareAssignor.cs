using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Assigning;

/// <summary>
/// Divides partitions among members of a share group that all read them. Each partition gets the same number of members: the fewest that leave
/// no member idle. Members keep what they can, because a client may return the records that it has fetched ahead when it loses a partition.
/// </summary>
internal sealed class ShareAssignor
{
    private readonly List<TopicPartition>[] _targets;

    // How many more members each partition needs.
    private readonly Dictionary<TopicPartition, int> _wanted;

    // Each member gets this many partitions, and some get one more.
    private readonly int _quota;
    private int _extras;

    private ShareAssignor(IReadOnlyList<TopicPartition> partitions, int members)
    {
        int sharing = (members + partitions.Count - 1) / partitions.Count;
        _wanted = partitions.ToDictionary(partition => partition, _ => sharing);
        _targets = [.. Enumerable.Range(0, members).Select(_ => new List<TopicPartition>())];
        (_quota, _extras) = Math.DivRem(sharing * partitions.Count, members);
    }

    /// <summary>Returns the partitions of each member, in the order of the members.</summary>
    /// <param name="partitions">At least one partition.</param>
    /// <param name="before">The present partitions of each member, of which there is at least one. They may be of other topics too.</param>
    public static List<TopicPartition>[] Assign(IReadOnlyList<TopicPartition> partitions, IReadOnlyList<IEnumerable<TopicPartition>> before)
    {
        ShareAssignor assignor = new(partitions, before.Count);
        for (int member = 0; member < before.Count; member++)
        {
            assignor.Keep(assignor._targets[member], before[member]);
        }
        assignor.Fill(partitions);
        return assignor._targets;
    }

    private void Keep(List<TopicPartition> target, IEnumerable<TopicPartition> before)
    {
        foreach (TopicPartition partition in before)
        {
            bool hasRoom = target.Count < _quota || (target.Count == _quota && _extras > 0);
            if (hasRoom && _wanted.GetValueOrDefault(partition) > 0)
            {
                _extras -= target.Count == _quota ? 1 : 0;
                _wanted[partition]--;
                target.Add(partition);
            }
        }
    }

    // If members share partitions, the quota is 1. So only an extra can be a partition that its member has already.
    private void Fill(IReadOnlyList<TopicPartition> partitions)
    {
        Queue<TopicPartition> free = new(partitions.SelectMany(partition => Enumerable.Repeat(partition, _wanted[partition])));
        foreach (List<TopicPartition> target in _targets)
        {
            while (target.Count < _quota)
            {
                target.Add(free.Dequeue());
            }
        }
        foreach (TopicPartition extra in free)
        {
            Array.Find(_targets, target => target.Count == _quota && !target.Contains(extra))?.Add(extra);
        }
    }
}
