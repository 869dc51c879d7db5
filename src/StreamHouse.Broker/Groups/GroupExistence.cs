using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Records;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// Tracks what clients and the store know of a group. Stores every change that the next coordinator must know to continue with the same members.
/// Guarded by the group's lock.
/// </summary>
/// <param name="group">The group id.</param>
/// <param name="rebalance">The group.</param>
/// <param name="protocols">The group while the server assigns its partitions.</param>
/// <param name="records">Stores the group.</param>
/// <param name="children">Has what an empty group stores of split topics.</param>
/// <param name="groupLock">Guards the group.</param>
internal sealed class GroupExistence(
    string group, Rebalance rebalance, ProtocolSwitch protocols, GroupRecords records, ChildGate children, Lock groupLock)
{
    private volatile Task<BrokerException?> _departuresSaved = Task.FromResult<BrokerException?>(null);
    private bool _hasStoredMembers;
    private bool _isStreams;
    private int _storedIdsGone;
    private SharedSaves? _shared;

    /// <summary>Whether clients know the group, even if nothing of it is stored.</summary>
    public bool IsKnown { get; set; }

    /// <summary>Why the coordinator has stopped, or none. After a stop, pending writes do not start.</summary>
    public BrokerErrorCode Closed { get; set; }

    /// <summary>
    /// Completes when the members that have gone are removed from the store, with the error if that failed. Wait for it before responding to a member that
    /// leaves or replaces another. Otherwise the next coordinator would still expect the old member. While the server assigns the partitions, this
    /// task covers every change, and every response waits for it. Can be read without the lock.
    /// </summary>
    public Task<BrokerException?> DeparturesSaved => _departuresSaved;

    /// <summary>Continues a group that an earlier process has stored.</summary>
    public void TakeOver(StoredGroup stored)
    {
        rebalance.Generation = Math.Max(rebalance.Generation, stored.Generation);
        rebalance.ProtocolType = rebalance.ProtocolType.Length > 0 ? rebalance.ProtocolType : stored.ProtocolType;
        _hasStoredMembers |= stored.HasMembers;
        _isStreams |= StoredReaders.WasStreams(stored);
        children.Left = LeftEnds.Read(stored.PartitionEpochs);
    }

    /// <summary>Stores the generation with its assignments.</summary>
    public Task<BrokerException?> SaveGeneration() => Save(isRebalancing: false);

    /// <summary>The group is being deleted.</summary>
    public void OnDeleted()
    {
        IsKnown = false;
        _isStreams = false;
        _hasStoredMembers = false;
        _departuresSaved = Task.FromResult<BrokerException?>(null);
    }

    /// <summary>Stores the group if a stored member has gone or has another id now. Tries again if the last attempt failed.</summary>
    public void AfterChange()
    {
        bool hasFailed = _departuresSaved is { IsFaulted: true } or { IsCompletedSuccessfully: true, Result: not null };
        _isStreams = protocols.Assigned is null && (rebalance.Protocol is { } protocol ? protocol == ClassicFormat.StreamsProtocol : _isStreams);
        if (protocols.TryHandBack())
        {
            _departuresSaved = Save(isRebalancing: true);
        }
        else if (protocols.Assigned is { } assigned)
        {
            if (hasFailed || assigned.HasChanged)
            {
                assigned.HasChanged = false;
                _departuresSaved = (_shared ??= new SharedSaves(groupLock, SaveAssigned)).SaveAsync();
            }
        }
        else if (hasFailed || (_hasStoredMembers && (rebalance.State == GroupState.Empty || rebalance.Members.IdsGone != _storedIdsGone)))
        {
            _departuresSaved = Save(isRebalancing: rebalance.State != GroupState.Stable);
        }
    }

    // If the group has become classic or empty while this write waited, that state is being stored already.
    private Task<BrokerException?> SaveAssigned() =>
        protocols.Assigned is not { } assigned ? _departuresSaved
        : Closed != BrokerErrorCode.None ? Task.FromResult<BrokerException?>(new BrokerException(Closed, GroupErrors.MessageOf(Closed)))
        : Save(assigned);

    private Task<BrokerException?> Save(AssignedGroup assigned)
    {
        byte[]? membership = StoredAssignments.Encode(assigned);
        StoredGroup stored = new(group, assigned.Epoch, ConsumerProtocol.ProtocolType, null)
        {
            PartitionEpochs = membership is null ? null : StoredPartitionEpochs.Encode(assigned.Members, membership),
        };
        return records.SaveAsync(stored, membership);
    }

    private Task<BrokerException?> Save(bool isRebalancing)
    {
        bool isEmpty = rebalance.State == GroupState.Empty;
        _hasStoredMembers = !isEmpty;
        _storedIdsGone = rebalance.Members.IdsGone;
        StoredGroup stored = new(group, rebalance.Generation, rebalance.ProtocolType, null)
        {
            PartitionEpochs = !isEmpty ? null : _isStreams ? StoredReaders.StreamsMark.ToArray() : LeftEnds.Encode(children.Left),
        };
        return isEmpty ? records.SaveEmptyAsync(stored) : records.SaveAsync(stored, StoredMembership.Encode(rebalance, isRebalancing));
    }
}
