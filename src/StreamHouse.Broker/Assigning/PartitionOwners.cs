using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Assigning;

/// <summary>
/// Moves members towards their targets so that no partition has two owners. A member first gives up the partitions outside its target. Then it gets
/// the new epoch, and the partitions of its target as they become free. Guarded by the group's lock.
/// </summary>
internal sealed class PartitionOwners(FailureLatch latch)
{
    private readonly HashSet<TopicPartition> _held = [];

    /// <summary>Number of partitions that have an owner.</summary>
    public int Count => _held.Count;

    public bool IsFree(TopicPartition partition) => !_held.Contains(partition);

    /// <summary>Reserves the free partitions among the given ones, and returns them sorted.</summary>
    public TopicPartition[] Take(IEnumerable<TopicPartition> partitions) => [.. partitions.Where(_held.Add).Order(TopicPartition.KeyOrder)];

    public void Release(IEnumerable<TopicPartition> partitions) => _held.ExceptWith(partitions);

    /// <summary>Frees the partitions that a member had to give up.</summary>
    public void EndRevocation(AssignedMember member)
    {
        if (member.Revoking.Length > 0)
        {
            Release(member.Revoking);
            foreach (TopicPartition lost in member.Revoking)
            {
                member.HeldSince.Remove(lost);
            }
            member.Revoking = [];
            member.RevokeDue = member.UnclaimedDue = long.MaxValue;
            member.KeptSince = member.Epoch + 1;
        }
    }

    /// <summary>Moves a member as far towards its target as is safe.</summary>
    /// <param name="member">The member.</param>
    /// <param name="owned">The partitions that the member reports as owned; null if it reports nothing.</param>
    /// <param name="targetEpoch">The epoch of its target.</param>
    /// <returns>Whether the member has changed.</returns>
    public bool Reconcile(AssignedMember member, HashSet<TopicPartition>? owned, int targetEpoch)
    {
        if (MayOwnAny(member.Revoking, owned))
        {
            return false;
        }
        if (member.Revoking.Length == 0 && member.Epoch == targetEpoch && member.Assigned.Length == member.Target.Length)
        {
            return false;
        }
        bool hasRevoked = member.Revoking.Length > 0;
        bool hasChanged = hasRevoked || member.Epoch != targetEpoch;
        EndRevocation(member);
        TopicPartition[] lost = [.. member.Assigned.Except(member.Target)];
        if (lost.Length > 0)
        {
            Invariant.Check(member.Epoch != targetEpoch, "A member with the target's epoch has only partitions of its target.", latch);
            member.Assigned = [.. member.Assigned.Except(lost)];
            member.Revoking = lost;
            if (MayOwnAny(lost, owned))
            {
                // The partitions of its last revocation are free now. A new epoch fences its late commits for them.
                member.Epoch += hasRevoked && member.Epoch + 1 < targetEpoch ? 1 : 0;
                return true;
            }
            EndRevocation(member);
        }
        TopicPartition[] gained = Take(member.Target);
        if (gained.Length > 0)
        {
            member.Assigned = [.. member.Assigned.Union(gained).Order(TopicPartition.KeyOrder)];
        }
        foreach (TopicPartition partition in gained)
        {
            member.HeldSince[partition] = targetEpoch;
        }
        member.Epoch = targetEpoch;
        return hasChanged || gained.Length > 0;
    }

    private static bool MayOwnAny(TopicPartition[] partitions, HashSet<TopicPartition>? owned) =>
        partitions.Length > 0 && (owned is null || owned.Overlaps(partitions));
}
