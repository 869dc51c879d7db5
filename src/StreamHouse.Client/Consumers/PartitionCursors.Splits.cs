using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Consumers;

/// <content>
/// Keeps the order of keys across splits. A child is not fetched before its ancestors, and the user gets the messages in the order of their arrival.
/// </content>
internal sealed partial class PartitionCursors
{
    private bool _hasChildren;

    // The offset of each ancestor at which a held child may become free.
    private Dictionary<int, long>? _awaited;

    /// <summary>Notes the ancestors that came with a message of a child.</summary>
    /// <returns>False if the child must wait, so that the message must be dropped.</returns>
    public bool TryAdmit(int partition, IReadOnlyList<SplitAncestor> ancestors)
    {
        lock (_gate)
        {
            if (!_cursors.TryGetValue(partition, out PartitionCursor? cursor))
            {
                return true;
            }
            (cursor.Ancestors, _hasChildren) = (ancestors, true);
            return FindAwaitedLocked(cursor) is null;
        }
    }

    /// <summary>Whether a partition has reached the offset for which a child waits.</summary>
    public bool Frees(int partition, long fetched)
    {
        lock (_gate)
        {
            return _awaited is not null && _awaited.TryGetValue(partition, out long offset) && fetched >= offset;
        }
    }

    /// <summary>Lets no child wait for a partition any more.</summary>
    public void Abandon(int partition)
    {
        bool isAwaited;
        lock (_gate)
        {
            _cursors.GetValueOrDefault(partition)?.IsAbandoned = true;
            isAwaited = _awaited?.ContainsKey(partition) == true;
        }
        if (isAwaited)
        {
            TryAgain();
        }
    }

    /// <summary>Adds the partitions of a split that a server has announced, if all are read.</summary>
    /// <returns>Whether any were added.</returns>
    public bool AddChildren(int count, long now)
    {
        lock (_gate)
        {
            return count > _cursors.Count && _startOfAll is { } all && _partitionsKnownAt is not null
                && AddMissing(count, new Look(_assignments, StartOfAdded(all), IsFirst: false), now);
        }
    }

    // All records of partitions that are added later are newer than the consumer.
    private static ConsumerStart StartOfAdded(ConsumerStart all) =>
        all.Kind == ConsumerStart.StartKind.Committed ? ConsumerStart.CommittedOfAdded : ConsumerStart.Earliest;

    private void HoldChildrenLocked()
    {
        if (!_hasChildren)
        {
            return;
        }
        _awaited = null;
        foreach (PartitionCursor cursor in _cursors.Values)
        {
            SplitAncestor? awaited = FindAwaitedLocked(cursor);
            if (awaited is not null)
            {
                _awaited ??= [];
                _awaited[awaited.Partition] = Math.Min(awaited.SplitOffset, _awaited.GetValueOrDefault(awaited.Partition, long.MaxValue));
            }
            if (awaited is not null && !cursor.IsHeld)
            {
                // A pause or a seek has dropped messages of the ancestor. Those of the child must not take their place.
                cursor.Rewind();
            }
            cursor.IsHeld = awaited is not null;
        }
    }

    private SplitAncestor? FindAwaitedLocked(PartitionCursor child)
    {
        for (int i = 0; i < child.Ancestors?.Count; i++)
        {
            SplitAncestor ancestor = child.Ancestors[i];
            if (_cursors.TryGetValue(ancestor.Partition, out PartitionCursor? older) && !older.IsAbandoned
                && !(older.Fetched >= ancestor.SplitOffset))
            {
                return ancestor;
            }
        }
        return null;
    }
}
