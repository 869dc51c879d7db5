namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>Finds the members that do not answer a leader although their nodes live. Their replicas do not run yet, or no longer.</summary>
/// <remarks>A member's position in the membership is its bit. The default value finds none silent.</remarks>
internal struct MemberSilence
{
    /// <summary>The leader's ticks in one round. It sends four heartbeats in that time.</summary>
    private const int RoundTicks = 12;

    private ulong _heard;
    private ulong _silent;
    private int _ticks;

    public readonly bool IsSilent(Membership membership, ReplicaId member) => (_silent & BitOf(membership, member)) != 0;

    public void OnHeard(Membership membership, ReplicaId member)
    {
        _heard |= BitOf(membership, member);
        _silent &= ~_heard;
    }

    public void Tick()
    {
        if (++_ticks == RoundTicks)
        {
            (_silent, _heard, _ticks) = (~_heard, 0, 0);
        }
    }

    private static ulong BitOf(Membership membership, ReplicaId member) => membership.Members.IndexOf(member) is >= 0 and int at ? 1UL << at : 0;
}
