using StreamHouse.Contracts.Groups;

namespace StreamHouse.Broker.Groups;

/// <summary>Operations of tools on a group and its offsets. They do not depend on its members. Safe for concurrent use.</summary>
/// <param name="name">The group id.</param>
/// <param name="groupLock">Guards the group.</param>
/// <param name="rebalance">The group's members.</param>
/// <param name="protocols">The group's members if the server assigns their partitions.</param>
/// <param name="existence">What clients and the store know of the group.</param>
/// <param name="afterChange">Called under the lock after a change.</param>
internal sealed class GroupAdministration(
    string name, Lock groupLock, Rebalance rebalance, ProtocolSwitch protocols, GroupExistence existence, Action afterChange)
{
    private bool IsShown => existence.IsKnown || protocols.State != GroupState.Empty;

    /// <summary>Starts <paramref name="change"/> if the group is empty, otherwise returns null. No member can join until the change is accepted.</summary>
    public Task<T>? IfEmpty<T>(Func<Task<T>> change)
    {
        lock (groupLock)
        {
            return protocols.State == GroupState.Empty ? change() : null;
        }
    }

    /// <summary>Like <see cref="IfEmpty"/>, for the deletion of the whole group with its pending ids.</summary>
    /// <param name="delete">Deletes what is stored.</param>
    /// <param name="existed">Whether clients knew the group, even if nothing is stored.</param>
    public Task<bool>? TryDelete(Func<Task<bool>> delete, out bool existed)
    {
        lock (groupLock)
        {
            existed = existence.IsKnown;
            if (protocols.State != GroupState.Empty)
            {
                return null;
            }
            existence.OnDeleted();
            rebalance.Pending.Clear();
            afterChange();
            return delete();
        }
    }

    /// <summary>
    /// Starts <paramref name="delete"/> with a test for subscribed topics. Subscriptions cannot change until the deletion is accepted. The group stays
    /// known, even without offsets.
    /// </summary>
    /// <returns>Null if the subscriptions are unknown, because the members are not consumers.</returns>
    public Task<T>? TryDeleteOffsets<T>(Func<Predicate<string>, Task<T>> delete)
    {
        lock (groupLock)
        {
            existence.IsKnown = true;
            return TestSubscriptions() is { } isSubscribed ? delete(isSubscribed) : null;
        }
    }

    /// <summary>Like <see cref="TryDeleteOffsets"/>, but only in a stable group: during a rebalance some subscriptions may still be unknown.</summary>
    public Task<T>? TryExpireOffsets<T>(Func<Predicate<string>, Task<T>> expire)
    {
        lock (groupLock)
        {
            return protocols.State == GroupState.Stable && TestSubscriptions() is { } isSubscribed ? expire(isSubscribed) : null;
        }
    }

    /// <summary>The group and its members. Null if only the store knows whether the group exists.</summary>
    public GroupDescription? Describe()
    {
        lock (groupLock)
        {
            return IsShown ? protocols.Describe() : null;
        }
    }

    /// <summary>Like <see cref="Describe"/>, for lists.</summary>
    public GroupListing? List()
    {
        lock (groupLock)
        {
            return IsShown ? new GroupListing(name, protocols.State, rebalance.ProtocolType, protocols.Type) : null;
        }
    }

    private Predicate<string>? TestSubscriptions() =>
        protocols.Assigned is { } assigned ? assigned.SubscribedTopics().Contains : Subscriptions.TestFor(rebalance);
}
