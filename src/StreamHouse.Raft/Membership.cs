using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Numerics;

namespace StreamHouse.Raft;

/// <summary>The voters and learners of a group. Immutable, so groups with the same replicas can share one instance.</summary>
/// <remarks>While a membership is joint, every decision needs a majority of <see cref="Voters"/> and one of <see cref="OutgoingVoters"/>.</remarks>
public sealed class Membership : IEquatable<Membership>
{
    /// <summary>The most replicas of a group, including those that a joint change removes.</summary>
    public const int MembersMax = 64;

    private const byte FormatVersion = 1;
    private const int HeaderBytes = 1 + (3 * sizeof(ulong));

    // The members are sorted. A member's position is its bit in the masks.
    private readonly ReplicaId[] _members;
    private readonly ulong _voters;
    private readonly ulong _outgoing;
    private readonly ulong _learners;

    /// <summary>Makes a membership that is not joint.</summary>
    /// <exception cref="ArgumentException">An id is none, a replica is both voter and learner, or there are too many.</exception>
    public Membership(IEnumerable<ReplicaId> voters, IEnumerable<ReplicaId>? learners = null)
        : this([.. voters], [], [.. learners ?? []])
    {
    }

    private Membership(ReplicaId[] voters, ReplicaId[] outgoing, ReplicaId[] learners)
    {
        _members = [.. voters.Union(outgoing).Union(learners).OrderBy(id => id.Value)];
        if (_members.Length > MembersMax || _members.Any(id => id.IsNone) || voters.Intersect(learners).Any())
        {
            throw new ArgumentException($"A group has at most {MembersMax} replicas. Each has a node number from 1, and is a voter or a learner.");
        }
        (_voters, _outgoing, _learners) = (MaskOf(voters), MaskOf(outgoing), MaskOf(learners));
    }

    private Membership(ReplicaId[] members, ulong voters, ulong outgoing, ulong learners) =>
        (_members, _voters, _outgoing, _learners) = (members, voters, outgoing, learners);

    /// <summary>All replicas, sorted by id.</summary>
    public ReadOnlySpan<ReplicaId> Members => _members;

    /// <summary>The voters; in a joint membership, those that remain after it.</summary>
    public IReadOnlyList<ReplicaId> Voters => Select(_voters);

    /// <summary>The voters before a joint change. Empty if the membership is not joint.</summary>
    public IReadOnlyList<ReplicaId> OutgoingVoters => Select(_outgoing);

    /// <summary>The replicas that receive the log and count in no majority. An outgoing voter listed here votes until the change ends.</summary>
    public IReadOnlyList<ReplicaId> Learners => Select(_learners);

    /// <summary>Whether a change of several voters is under way.</summary>
    public bool IsJoint => _outgoing != 0;

    /// <summary>False for a replica that joins and has not learned the membership yet.</summary>
    public bool HasVoters => _voters != 0;

    /// <summary>Whether the replica is a voter, an outgoing voter or a learner.</summary>
    public bool Contains(ReplicaId id) => PositionOf(id) >= 0;

    /// <summary>Whether the replica is a voter or an outgoing voter.</summary>
    public bool IsVoter(ReplicaId id) => (BitOf(id) & (_voters | _outgoing)) != 0;

    /// <summary>The membership with the replica as a voter.</summary>
    public Membership WithVoter(ReplicaId id) => new(Voters.Append(id), Learners.Except([id]));

    /// <summary>The membership with the replica as a learner.</summary>
    public Membership WithLearner(ReplicaId id) => new(Voters.Except([id]), Learners.Append(id));

    /// <summary>The membership without the replica.</summary>
    public Membership Without(ReplicaId id) => new(Voters.Except([id]), Learners.Except([id]));

    /// <summary>The bytes for files and messages: a version, three masks and the ids, little-endian.</summary>
    public byte[] Encode()
    {
        byte[] bytes = new byte[HeaderBytes + (_members.Length * sizeof(ulong))];
        bytes[0] = FormatVersion;
        Write(0, _voters);
        Write(1, _outgoing);
        Write(2, _learners);
        for (int i = 0; i < _members.Length; i++)
        {
            Write(3 + i, _members[i].Value);
        }
        return bytes;

        void Write(int word, ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(1 + (word * sizeof(ulong))), value);
    }

    /// <summary>Reads what <see cref="Encode"/> wrote. Returns false for any other bytes.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out Membership? membership)
    {
        membership = null;
        (int count, int rest) = Math.DivRem(bytes.Length - HeaderBytes, sizeof(ulong));
        if (bytes.Length < HeaderBytes || rest != 0 || count > MembersMax || bytes[0] != FormatVersion)
        {
            return false;
        }
        var members = new ReplicaId[count];
        for (int i = 0; i < count; i++)
        {
            members[i] = ReplicaId.FromValue(Read(bytes, 3 + i));
            if (members[i].IsNone || (i > 0 && members[i].Value <= members[i - 1].Value))
            {
                return false;
            }
        }
        (ulong voters, ulong outgoing, ulong learners) = (Read(bytes, 0), Read(bytes, 1), Read(bytes, 2));
        ulong all = count == MembersMax ? ulong.MaxValue : (1UL << count) - 1;
        if ((voters | outgoing | learners) != all || (voters & learners) != 0)
        {
            return false;
        }
        membership = new Membership(members, voters, outgoing, learners);
        return true;

        static ulong Read(ReadOnlySpan<byte> bytes, int word) => BinaryPrimitives.ReadUInt64LittleEndian(bytes[(1 + (word * sizeof(ulong)))..]);
    }

    /// <inheritdoc/>
    public bool Equals(Membership? other) =>
        other is not null && (_voters, _outgoing, _learners) == (other._voters, other._outgoing, other._learners)
        && Members.SequenceEqual(other.Members);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as Membership);

    /// <inheritdoc/>
    public override int GetHashCode() => (int)Crc.Add(0, Encode());

    /// <inheritdoc/>
    public override string ToString() =>
        $"voters {string.Join(' ', Voters)}" + (IsJoint ? $", outgoing {string.Join(' ', OutgoingVoters)}" : "")
        + (_learners != 0 ? $", learners {string.Join(' ', Learners)}" : "");

    /// <summary>The first step to a target. If more than one voter differs, two majorities might not overlap, so the step is joint.</summary>
    internal Membership StepTowards(Membership target)
    {
        int differences = Voters.Except(target.Voters).Count() + target.Voters.Except(Voters).Count();
        return differences <= 1 ? target : new Membership(target.Select(target._voters), Select(_voters), target.Select(target._learners));
    }

    internal Membership LeaveJoint() => new(Voters, Learners);

    internal int PositionOf(ReplicaId id)
    {
        for (int i = 0; i < _members.Length; i++)
        {
            if (_members[i] == id)
            {
                return i;
            }
        }
        return -1;
    }

    internal ulong BitOf(ReplicaId id) => PositionOf(id) is >= 0 and int position ? 1UL << position : 0;

    /// <summary>Whether the members with these bits may decide.</summary>
    internal bool IsQuorum(ulong members) => IsMajority(members, _voters) && (!IsJoint || IsMajority(members, _outgoing));

    /// <summary>The highest value that a quorum has reached, or 0. The values are in the order of <see cref="Members"/>.</summary>
    internal long QuorumValue(ReadOnlySpan<long> values)
    {
        long highest = 0;
        foreach (long candidate in values)
        {
            if (candidate <= highest)
            {
                continue;
            }
            ulong reached = 0;
            for (int i = 0; i < values.Length; i++)
            {
                reached |= values[i] >= candidate ? 1UL << i : 0;
            }
            highest = IsQuorum(reached) ? candidate : highest;
        }
        return highest;
    }

    private static bool IsMajority(ulong members, ulong voters) => 2 * BitOperations.PopCount(members & voters) > BitOperations.PopCount(voters);

    private ulong MaskOf(ReplicaId[] ids) => ids.Aggregate(0UL, (mask, id) => mask | BitOf(id));

    private ReplicaId[] Select(ulong mask) => [.. _members.Where((_, position) => (mask & (1UL << position)) != 0)];
}
