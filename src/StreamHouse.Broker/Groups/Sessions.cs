using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// Checks that a caller is a member of the current generation. Each valid call extends the member's session. Guarded by the group's lock.
/// </summary>
internal sealed class Sessions(Rebalance rebalance, GroupTimers timers)
{
    /// <summary>Finds the calling member.</summary>
    public BrokerErrorCode Check(MemberIdentity identity, out Member? member) => rebalance.Members.Check(identity, rebalance.Generation, out member);

    /// <summary>See <see cref="IGroupCoordinator.HeartbeatAsync"/>.</summary>
    public BrokerErrorCode Heartbeat(MemberIdentity identity)
    {
        BrokerErrorCode error = Hear(identity);
        return error == BrokerErrorCode.None && rebalance.State == GroupState.PreparingRebalance ? BrokerErrorCode.RebalanceInProgress : error;
    }

    /// <summary>
    /// Checks whether the caller may commit. If the group has members, only they may, and not while the generation waits for its assignments.
    /// A transaction may also commit during that wait. It need not name a member, because older producers cannot name one.
    /// </summary>
    public BrokerErrorCode CheckCommitter(MemberIdentity? identity, bool isTransactional)
    {
        if (isTransactional && identity is null)
        {
            return BrokerErrorCode.None;
        }
        bool isEmpty = rebalance.State == GroupState.Empty;
        if (identity is { } claimed && (claimed.Generation >= 0 || !isEmpty))
        {
            BrokerErrorCode error = Hear(claimed);
            bool mustWait = rebalance.State == GroupState.CompletingRebalance && !isTransactional;
            return error == BrokerErrorCode.None && mustWait ? BrokerErrorCode.RebalanceInProgress : error;
        }
        return isEmpty ? BrokerErrorCode.None : BrokerErrorCode.UnknownMember;
    }

    private BrokerErrorCode Hear(MemberIdentity identity)
    {
        BrokerErrorCode error = Check(identity, out Member? member);
        if (error == BrokerErrorCode.None)
        {
            member!.Due = timers.After(member.SessionTimeout);
        }
        return error;
    }
}
