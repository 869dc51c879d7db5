using System.Globalization;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Simulation.Checkers;

/// <summary>
/// What the members of one consumer group know, across all restarts of the server. A partition has one owner per generation. A generation accepts no
/// commits after the next one has begun. A committed offset stays, whoever asks for it.
/// </summary>
internal sealed class GroupModel(string name)
{
    private readonly Dictionary<(int Generation, TopicPartition Partition), string> _owners = [];
    private readonly Dictionary<int, string> _leaders = [];
    private readonly Dictionary<TopicPartition, long> _floors = [];
    private readonly Dictionary<string, (TopicPartition Partition, long Offset)> _commits = [];
    private long _commitNumber;

    public string Name => name;

    /// <summary>Whether the members behave well, so that none causes a rebalance.</summary>
    public bool IsCalm { get; set; }

    /// <summary>The highest generation in which a member has received an assignment.</summary>
    public int Generation { get; private set; }

    /// <summary>Number of generations in which a member has received an assignment.</summary>
    public int Generations { get; private set; }

    /// <summary>Number of acknowledged commits.</summary>
    public int Acknowledged { get; private set; }

    /// <summary>Number of commits by former generations, which must all be refused.</summary>
    public int Refused { get; private set; }

    /// <summary>Notes that a member has received its partitions.</summary>
    /// <param name="member">The member's id.</param>
    /// <param name="leader">The leader of the generation, according to the member.</param>
    /// <param name="generation">The generation.</param>
    /// <param name="partitions">The partitions.</param>
    public void Assigned(string member, string leader, int generation, IReadOnlyList<TopicPartition> partitions)
    {
        if (_leaders.TryAdd(generation, leader))
        {
            Generations++;
        }
        else if (_leaders[generation] != leader)
        {
            throw new InvariantException($"{name}: generation {generation} is led by {_leaders[generation]} and by {leader}.");
        }
        foreach (TopicPartition partition in partitions)
        {
            if (!_owners.TryAdd((generation, partition), member) && _owners[(generation, partition)] != member)
            {
                throw new InvariantException($"{name}: {partition} belongs to {_owners[(generation, partition)]} and to {member} in generation {generation}.");
            }
        }
        Generation = Math.Max(Generation, generation);
    }

    /// <summary>The lowest offset that a query may return from now on, or -1.</summary>
    public long FloorOf(TopicPartition partition) => _floors.GetValueOrDefault(partition, -1);

    /// <summary>Notes that a member is about to send a commit.</summary>
    public OffsetCommit Commit(TopicPartition partition, long offset)
    {
        string id = string.Create(CultureInfo.InvariantCulture, $"{name}/{++_commitNumber}");
        _commits.Add(id, (partition, offset));
        return new OffsetCommit(partition, offset, Metadata: id);
    }

    /// <summary>Notes that a commit was accepted.</summary>
    /// <param name="commit">The commit.</param>
    /// <param name="member">The member that sent it.</param>
    /// <param name="newest">The highest generation known when it was sent.</param>
    public void Accepted(in OffsetCommit commit, in MemberIdentity member, int newest)
    {
        if (member.Generation < newest)
        {
            throw new InvariantException(
                $"{name}: a commit of {commit.Offset} on {commit.Partition} by {member.MemberId} of generation {member.Generation} was accepted after generation {newest} had begun.");
        }
        Acknowledged++;
        Raise(commit.Partition, commit.Offset);
    }

    /// <summary>Checks an offset at the moment when it replaces the former one in the metadata.</summary>
    public void Stored(GroupOffset offset)
    {
        if (offset.Offset < FloorOf(offset.Partition))
        {
            throw new InvariantException(
                $"{name}: the committed offset of {offset.Partition} went back from {FloorOf(offset.Partition)} to {offset.Offset} ({offset.Metadata}).");
        }
    }

    /// <summary>Notes that a commit of a former generation was refused.</summary>
    public void WasRefused() => Refused++;

    /// <summary>Checks the response to a query for a committed offset.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="found">The offset in the response; null if there was none.</param>
    /// <param name="floor">The value of <see cref="FloorOf"/> when the query was sent.</param>
    /// <param name="who">The client that asked.</param>
    public void Fetched(TopicPartition partition, GroupOffset? found, long floor, string who)
    {
        if ((found?.Offset ?? -1) < floor)
        {
            throw new InvariantException($"{name}: {who} found {found?.Offset ?? -1} committed on {partition} ({found?.Metadata}), after {floor} had been.");
        }
        if (found is null)
        {
            return;
        }
        if (found.Metadata is null || !_commits.TryGetValue(found.Metadata, out var sent) || sent != (partition, found.Offset))
        {
            throw new InvariantException($"{name}: {who} found {found.Offset} '{found.Metadata}' committed on {partition}, which nobody has sent.");
        }
        Raise(partition, found.Offset);
    }

    private void Raise(TopicPartition partition, long offset) => _floors[partition] = Math.Max(offset, _floors.GetValueOrDefault(partition, -1));
}
