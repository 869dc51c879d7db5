using StreamHouse.Broker.Metadata;

namespace StreamHouse.Broker.Reclaiming;

/// <summary>Remembers what reads of objects have shown. It only saves requests. Bounded, and for one caller at a time.</summary>
internal sealed class ObjectFindings(TimeProvider clock)
{
    private const int ObjectsMax = 50_000;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(5);

    private readonly Dictionary<Guid, long> _failedAt = [];
    private Dictionary<Guid, (long Slices, long TrimmedOffsets)> _dense = [];
    private Dictionary<Guid, (long Slices, long TrimmedOffsets)> _stillDense = [];

    /// <summary>Notes that an object has no dead bytes, whatever the estimate says.</summary>
    public void NoteDense(ObjectUse use)
    {
        if (_dense.Count < ObjectsMax)
        {
            _dense[use.ObjectId] = (use.Slices, use.TrimmedOffsets);
        }
    }

    public bool IsDense(ObjectUse use) => _dense.TryGetValue(use.ObjectId, out (long, long) then) && then == (use.Slices, use.TrimmedOffsets);

    public void NoteFailure(Guid objectId)
    {
        if (_failedAt.Count < ObjectsMax)
        {
            _failedAt[objectId] = clock.GetTimestamp();
        }
    }

    public bool HasFailed(ObjectUse use) => _failedAt.ContainsKey(use.ObjectId);

    /// <summary>Notes that an object still exists.</summary>
    public void Keep(ObjectUse use)
    {
        if (IsDense(use))
        {
            _stillDense[use.ObjectId] = _dense[use.ObjectId];
        }
    }

    /// <summary>Forgets the objects that were not kept since the last call, and old failures.</summary>
    public void ForgetOthers()
    {
        (_dense, _stillDense) = (_stillDense, []);
        foreach ((Guid id, long at) in _failedAt)
        {
            if (clock.GetElapsedTime(at) >= RetryDelay)
            {
                _failedAt.Remove(id);
            }
        }
    }
}
