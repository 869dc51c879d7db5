using StreamHouse.Broker.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Remote;

/// <summary>
/// The batches of a lane that are not sent yet, because they wait for a shared object or behind such batches. They leave in order of arrival. Not
/// safe for concurrent use: the lane's lock guards it.
/// </summary>
internal sealed class LaneBacklog(ForwardLane lane, TimeProvider clock)
{
    /// <summary>Most slices of a lane without an answer. A leader commits them one by one, so a slow one gets fewer and larger slices.</summary>
    private const int OpenSlicesMax = 4;

    /// <summary>The lane forwards batches that wait longer for an upload to begin. Then the leader's breaker limits their memory.</summary>
    private static readonly TimeSpan GatheringMax = TimeSpan.FromSeconds(1);

    // Each step is a slice, or a batch to forward. The gathered batches come after all steps.
    private readonly Queue<(LaneSlice? Slice, Forwarded? Batch)> _steps = new();
    private readonly Queue<Forwarded> _gathered = new();
    private long _gatheredSince;
    private int _openSlices;

    public bool IsEmpty => _steps.Count == 0 && _gathered.Count == 0;

    /// <summary>Whether <see cref="TakeSlice"/> would return a slice.</summary>
    public bool HasSlice => _gathered.Count > 0 && _openSlices < OpenSlicesMax;

    /// <summary>Adds a batch for the next shared object. Returns false if earlier ones have waited too long.</summary>
    public bool TryGather(Forwarded batch)
    {
        if (_gathered.Count == 0)
        {
            _gatheredSince = clock.GetTimestamp();
        }
        else if (clock.GetElapsedTime(_gatheredSince) > GatheringMax)
        {
            return false;
        }
        _gathered.Enqueue(batch);
        return true;
    }

    /// <summary>Adds a batch to forward. The gathered ones are forwarded too, because an object has only one slice for each partition.</summary>
    public void AddForwarded(Forwarded batch)
    {
        while (_gathered.TryDequeue(out Forwarded? earlier))
        {
            _steps.Enqueue((null, earlier));
        }
        _steps.Enqueue((null, batch));
    }

    /// <summary>Makes a slice of the oldest gathered batches that fit, at least one. Call <see cref="SliceEnded"/> for it later.</summary>
    public LaneSlice? TakeSlice(int bytesMax, long committedEnd)
    {
        if (!HasSlice)
        {
            return null;
        }
        List<Forwarded> batches = [];
        (long bytes, long records) = (0, 0);
        while (batches.Count < SliceReference.BatchesMax && _gathered.TryPeek(out Forwarded? next))
        {
            bytes += next.Request.Batch.Length;
            records += new RecordBatchView(next.Request.Batch.Span).RecordCount;
            if (batches.Count > 0 && (bytes > bytesMax || records > int.MaxValue))
            {
                break;
            }
            batches.Add(_gathered.Dequeue());
        }
        LaneSlice slice = new(lane, batches, committedEnd);
        _steps.Enqueue((slice, null));
        _gatheredSince = clock.GetTimestamp();
        _openSlices++;
        return slice;
    }

    public void SliceEnded() => _openSlices--;

    /// <summary>Removes the first step, unless it waits for its upload.</summary>
    public bool TryTakeStep(out (LaneSlice? Slice, Forwarded? Batch) step) =>
        _steps.TryPeek(out step) && step.Slice is not { UploadedAt: null } && _steps.TryDequeue(out step);

    /// <summary>Forgets all batches. The lane still has them, and forwards or refuses them.</summary>
    public void Clear()
    {
        while (_steps.TryDequeue(out (LaneSlice? Slice, Forwarded? Batch) step))
        {
            step.Slice?.End(mayBeCommitted: false);
        }
        _gathered.Clear();
    }
}
