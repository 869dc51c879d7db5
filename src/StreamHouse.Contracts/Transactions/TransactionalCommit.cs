using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Transactions;

/// <summary>Offsets of a group that a transaction commits.</summary>
/// <param name="TransactionalId">The transactional id.</param>
/// <param name="Producer">The caller.</param>
/// <param name="Group">The group id.</param>
/// <param name="Member">The member that has read the records. With null the group checks nothing, so it cannot stop a former member.</param>
/// <param name="Offsets">The offsets.</param>
public sealed record TransactionalCommit(
    string TransactionalId, ProducerIdentity Producer, string Group, MemberIdentity? Member, IReadOnlyList<OffsetCommit> Offsets)
{
    /// <summary>Whether to begin a transaction if none is open.</summary>
    public bool Begins { get; init; }
}

/// <summary>The committed offsets of a group, and the partitions whose offsets may still change.</summary>
/// <param name="Offsets">The committed offsets, also of unstable partitions.</param>
/// <param name="Unstable">The partitions with an offset in an unfinished transaction. A consumer must ask again before it reads them.</param>
public sealed record StableOffsets(IReadOnlyList<GroupOffset> Offsets, IReadOnlySet<TopicPartition> Unstable);
