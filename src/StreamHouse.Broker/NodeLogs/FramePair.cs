using System.Runtime.InteropServices;

namespace StreamHouse.Broker.NodeLogs;

/// <summary>
/// The log's two frames. While the disk writes one, the threads that append fill the other. A frame gets its header only just before its write, so it
/// claims only syncs that have ended. Between <see cref="OpenNext"/> and <see cref="CloseNext"/>, callers must hold the writer's lock.
/// </summary>
internal sealed class FramePair(ILogDevice device, int frameBytesMax, Dictionary<long, long> lastIndexes)
{
    // With smaller batches, the threads that append are the limit, and the writer has time to copy.
    private const int BatchBytesMin = 4096;

    private FrameBuilder _next = new(device, frameBytesMax);
    private int _nextRoom;
    private int _nextBatches;

    /// <summary>The frame that the writer's loop builds or writes.</summary>
    public FrameBuilder Current { get; private set; } = new(device, frameBytesMax);

    /// <summary>Copies batches into <see cref="Current"/> while they fit, and releases their buffers.</summary>
    /// <param name="entries">The batches.</param>
    /// <param name="next">The first one that is in no frame yet.</param>
    /// <param name="room">The bytes left in the file.</param>
    public void Fill(List<NodeLogEntry> entries, ref int next, int room) => Fill(Current, entries, ref next, room);

    /// <summary>Begins the next frame. All batches but the waiting ones must be in frames.</summary>
    /// <param name="room">The bytes left in the file behind <see cref="Current"/>.</param>
    public void OpenNext(int room)
    {
        _next.Start(-1);
        _nextRoom = room;
    }

    /// <summary>Copies waiting batches into the next frame, if it is open and the newest is large.</summary>
    public void FillNext(List<NodeLogEntry> waiting)
    {
        if (waiting[^1].Batch.Length >= BatchBytesMin)
        {
            Fill(_next, waiting, ref _nextBatches, _nextRoom);
        }
    }

    /// <summary>Makes the next frame the current one, unless it is empty. The last write must have ended.</summary>
    /// <returns>How many of the waiting batches it has.</returns>
    public int CloseNext()
    {
        int batches = _nextBatches;
        (_nextRoom, _nextBatches) = (0, 0);
        if (batches > 0)
        {
            (Current, _next) = (_next, Current);
        }
        return batches;
    }

    private void Fill(FrameBuilder frame, List<NodeLogEntry> entries, ref int next, int room)
    {
        while (next < entries.Count && frame.Fits(entries[next].Batch.Length, room))
        {
            NodeLogEntry entry = entries[next++];
            ref long lastIndex = ref CollectionsMarshal.GetValueRefOrAddDefault(lastIndexes, entry.Group, out _);
            frame.AddEntry(entry.Group, entry.Epoch, ++lastIndex, entry.BaseOffset, entry.Count, entry.Batch.Span);
            entry.Batch.Owner.Release();
        }
    }
}
