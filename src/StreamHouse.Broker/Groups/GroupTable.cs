using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// The groups that clients join. A group enters the table with its first join request. Without members it stays for some minutes as an idle group, so
/// that clients still find it. The store keeps what must last longer. When there are too many groups, or idle ones use too much memory, idle groups
/// are evicted, the least recently used first. So clients that request member ids and never come back cannot keep others out. The memory of groups
/// with members never causes an eviction.
/// </summary>
internal sealed class GroupTable : IDisposable
{
    private readonly Lock _lock;
    private readonly Dictionary<string, ConsumerGroup> _groups = new(StringComparer.Ordinal);
    private readonly GroupSpace _space;
    private readonly GroupStore _store;
    private readonly GroupOptions _options;
    private readonly GroupServices _services;
    private readonly ILogger _logger;
    private readonly GroupTimers _timers;
    private readonly GroupRecords _records;
    private long _nextNumber;
    private BrokerErrorCode _closed;

    public GroupTable(
        GroupStore store, GroupRecords records, GroupSpace space, ITopicCatalog topics, TimeProvider clock, IRandomSource random,
        BrokerMetrics metrics, BackgroundLoops loops, ILogger logger)
    {
        _lock = space.Lock;
        _records = records;
        _store = store;
        _space = space;
        _options = space.Options;
        _logger = logger;
        _timers = new GroupTimers(clock, loops, OnTime);
        _services = new GroupServices(topics, _options, _timers, space.Memory, random, metrics, logger)
        {
            Settings = space.Settings, Latch = space.Latch,
        };
    }

    /// <summary>Number of groups that have members or pending ids.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _groups.Values.Count(g => g.Idle is not { Value.PendingBytes: 0 });
            }
        }
    }

    /// <summary>Number of members in all groups.</summary>
    public long MemberCount
    {
        get
        {
            long members = 0;
            foreach (ConsumerGroup group in Snapshot())
            {
                members += group.Occupancy.Members;
            }
            return members;
        }
    }

    /// <summary>Memory used by the members of all groups of the process, in bytes.</summary>
    public long MemoryBytes => _space.Memory.Rented;

    /// <summary>Number of groups with a timer.</summary>
    public int Watched => _timers.Count;

    /// <summary>Whether another thread works on a group now.</summary>
    public bool IsBusy(string name)
    {
        lock (_lock)
        {
            return _groups.GetValueOrDefault(name) is { Pins: > 0 };
        }
    }

    /// <summary>Finds a group, or returns null. The caller must <see cref="Release"/> it.</summary>
    public ConsumerGroup? Acquire(string name)
    {
        lock (_lock)
        {
            if (_groups.TryGetValue(name, out ConsumerGroup? group))
            {
                Pin(group);
            }
            return group;
        }
    }

    /// <summary>Finds or adds a group. The caller must <see cref="Release"/> it.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/> or <see cref="BrokerErrorCode.ShuttingDown"/>.</exception>
    public ConsumerGroup AcquireOrAdd(string name) => AcquireOrAdd(name, _options.GroupsMax);

    /// <summary>Finds or adds a group, even above the limit, because a deletion adds no member. The caller must <see cref="Release"/> it.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.ShuttingDown"/>.</exception>
    public ConsumerGroup AcquireToDelete(string name) => AcquireOrAdd(name, int.MaxValue);

    /// <summary>Ends a call on a group. Removes the group if nothing keeps it.</summary>
    public void Release(ConsumerGroup group)
    {
        lock (_lock)
        {
            Unpin(group);
        }
    }

    /// <summary>Loads the stored state of a group, once.</summary>
    /// <exception cref="BrokerException">The store failed.</exception>
    public Task LoadAsync(ConsumerGroup group)
    {
        lock (_lock)
        {
            if (group.Loading is null or { IsFaulted: true })
            {
                group.Loading = ReadAsync(group);
            }
            return group.Loading;
        }
    }

    /// <summary>Continues all stored groups that have members, even above the limit.</summary>
    public void Continue(IEnumerable<StoredMembers> stored)
    {
        lock (_lock)
        {
            if (_closed != BrokerErrorCode.None)
            {
                return;
            }
            foreach ((StoredGroup group, ReadOnlyMemory<byte> members) in stored)
            {
                try
                {
                    if (StoredAssignments.TryRead(members) is { } assignments)
                    {
                        StoredPartitionEpochs.Restore(assignments.Members, members.Span, group.PartitionEpochs);
                        Add(group.Group).Continue(group, assignments);
                        continue;
                    }
                    StoredMembership membership = StoredMembership.Read(group.Group, group.ProtocolType, members);
                    if (membership.Members.Count > 0)
                    {
                        Add(group.Group).Continue(group, membership);
                    }
                }
                catch (InvalidDataException e)
                {
                    Log.MembershipUnreadable(_logger, GroupName.Shorten(group.Group), e.Message);
                }
            }
        }
    }

    /// <summary>Removes groups without members and pending ids. Then only the store knows them.</summary>
    public void ForgetEmpty()
    {
        lock (_lock)
        {
            foreach (ConsumerGroup group in _groups.Values.Where(g => g.Idle is { Value.PendingBytes: 0 }).ToList())
            {
                _space.Idle.Remove(group);
                Remove(group);
            }
        }
    }

    /// <summary>All groups in the table, in no particular order.</summary>
    public List<ConsumerGroup> Snapshot()
    {
        lock (_lock)
        {
            return [.. _groups.Values];
        }
    }

    /// <summary>Number of groups in a state. Groups without members are not counted.</summary>
    public long CountIn(GroupState state)
    {
        long groups = 0;
        foreach (ConsumerGroup group in Snapshot())
        {
            groups += group.State == state ? 1 : 0;
        }
        return groups;
    }

    /// <summary>Fails all waiting calls and refuses new groups.</summary>
    /// <param name="reason">
    /// <see cref="BrokerErrorCode.ShuttingDown"/>, or <see cref="BrokerErrorCode.NotLeader"/> if another process coordinates the groups from now on.
    /// </param>
    public void Close(BrokerErrorCode reason)
    {
        List<ConsumerGroup> groups;
        lock (_lock)
        {
            _closed = reason;
            groups = [.. _groups.Values];
            if (HasMoved)
            {
                // Keep the groups in the table, because calls in progress learn from them that they have moved.
                groups.ForEach(_space.Idle.Remove);
                _space.Groups -= groups.Count;
            }
        }
        groups.ForEach(group => group.Close(reason));
    }

    /// <summary>Makes room for one more group of any type. The caller holds the lock of the space.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/>.</exception>
    public void MakeRoom(int groupsMax)
    {
        if (_space.Groups >= groupsMax)
        {
            TryEvict();
        }
        if (_space.Groups >= groupsMax)
        {
            throw new BrokerException(
                BrokerErrorCode.Overloaded,
                $"The server has {_space.Groups} groups with members, which is the limit. Try again later, or raise Groups:GroupsMax.");
        }
    }

    /// <summary>Stops the timers of all groups.</summary>
    public void Dispose() => _timers.Dispose();

    private bool HasMoved => _closed == BrokerErrorCode.NotLeader;

    private ConsumerGroup AcquireOrAdd(string name, int groupsMax)
    {
        lock (_lock)
        {
            if (_closed != BrokerErrorCode.None)
            {
                throw new BrokerException(_closed, GroupErrors.MessageOf(_closed));
            }
            if (!_groups.TryGetValue(name, out ConsumerGroup? group))
            {
                MakeRoom(groupsMax);
                group = Add(name);
            }
            Pin(group);
            EvictSurplus();
            return group;
        }
    }

    private ConsumerGroup Add(string name)
    {
        ConsumerGroup group = new(name, _nextNumber++, _records, _services) { Table = this };
        _groups.Add(name, group);
        _space.Groups++;
        return group;
    }

    private void Remove(ConsumerGroup group)
    {
        Invariant.Check(group.Pins == 0, "A group with a call in progress stays in its table.", _space.Latch);
        _groups.Remove(group.Name);
        _space.Groups--;
    }

    // A group with a call in progress cannot be evicted.
    private void Pin(ConsumerGroup group)
    {
        Invariant.Check(_lock.IsHeldByCurrentThread, "The lock guards the calls in progress.", _space.Latch);
        group.Pins++;
        _space.Idle.Remove(group);
    }

    private void Unpin(ConsumerGroup group)
    {
        Invariant.Check(group.Pins > 0, "Each call releases its group once.", _space.Latch);

        // The group may have left the table already, and another with the same id may have taken its place.
        if (--group.Pins > 0 || HasMoved || _groups.GetValueOrDefault(group.Name) != group)
        {
            return;
        }
        GroupOccupancy occupancy = group.Occupancy;
        if (occupancy.IsVacant)
        {
            Remove(group);
        }
        else if (occupancy.IsIdle)
        {
            _space.Idle.Add(group, occupancy.PendingBytes);
            EvictSurplus();
        }
    }

    private void EvictSurplus()
    {
        while ((_space.Idle.AreTooLarge || _space.Groups > _options.GroupsMax) && TryEvict())
        {
            // Until the idle groups fit into their share of the memory, and the table into its limit.
        }
    }

    private bool TryEvict()
    {
        if (_space.Idle.RemoveOldest() is not { } group)
        {
            return false;
        }
        group.Table.Remove(group);
        group.GiveUpPending();
        return true;
    }

    private async Task ReadAsync(ConsumerGroup group)
    {
        if (await StorageFaults.TranslateAsync(() => _store.FindGroupAsync(group.Name, CancellationToken.None)) is { } stored)
        {
            group.Restore(stored.IsShare ? throw new BrokerException(BrokerErrorCode.InconsistentGroupProtocol, GroupErrors.IsShareGroup) : stored);
        }
    }

    private void OnTime(ConsumerGroup group)
    {
        lock (_lock)
        {
            Pin(group);
        }
        try
        {
            group.OnTime();
        }
        finally
        {
            lock (_lock)
            {
                Unpin(group);
            }
        }
    }
}
