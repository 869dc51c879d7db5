using StreamHouse.Contracts.Topics;

namespace StreamHouse.Simulation.Checkers;

/// <summary>Knows which member of a group reads which partition at this moment, and checks that no partition has two readers.</summary>
internal sealed class OwnershipModel(string name)
{
    private readonly List<Claim> _claims = [];

    public string Name => name;

    /// <summary>Whether the members stop misbehaving.</summary>
    public bool IsCalm { get; set; }

    /// <summary>How often a member of the consumer protocol was told that its id or epoch is not valid.</summary>
    public int Fenced { get; set; }

    public bool IsOwned(TopicPartition partition) => _claims.Exists(c => c.Partition == partition && c.IsValid());

    /// <summary>A member begins to read a partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="member">The member.</param>
    /// <param name="isValid">Whether the member can be sure that its session has not expired.</param>
    /// <param name="isExclusive">False if a late request of the member may tell the coordinator that it does not own the partition.</param>
    /// <exception cref="InvariantException">Another member reads the partition.</exception>
    public void Take(TopicPartition partition, string member, Func<bool> isValid, bool isExclusive = true)
    {
        if (_claims.Find(c => c.Partition == partition && c.Member != member && c.IsExclusive && c.IsValid()) is { } other)
        {
            throw new InvariantException($"{name}: {partition} was given to {member} while {other.Member} still owns it.");
        }
        _claims.Add(new Claim(partition, member, isValid, isExclusive));
    }

    /// <summary>A member has stopped reading a partition.</summary>
    public void Release(TopicPartition partition, string member) => _claims.RemoveAll(c => c.Partition == partition && c.Member == member);

    private sealed record Claim(TopicPartition Partition, string Member, Func<bool> IsValid, bool IsExclusive);
}
