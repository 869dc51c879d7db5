namespace StreamHouse.Raft.Hosting.Pooling;

/// <summary>The references of one replica's core and log to their pooled entries. For its worker's thread only.</summary>
internal sealed class LoggedEntries
{
    private readonly List<(long Index, EntrySlab Slab)> _held = [];

    /// <summary>Follows a write of the core.</summary>
    /// <param name="dropped">Takes the references that end with the write's sync. Until then, the log can copy those entries forward.</param>
    public void Follow(Ready write, List<EntrySlab> dropped)
    {
        if (write.Snapshot is { } snapshot)
        {
            Drop(0, write.SnapshotReplacesLog ? _held.Count : CountThrough(snapshot.Index), dropped);
        }
        if (write.Entries.Span is [Entry first, ..])
        {
            Drop(CountThrough(first.Index - 1), _held.Count, dropped);
        }
        foreach (ref readonly Entry entry in write.Entries.Span)
        {
            if (EntrySlab.Of(entry.Data) is { } slab)
            {
                slab.Retain();
                _held.Add((entry.Index, slab));
            }
        }
    }

    public void DropAll(List<EntrySlab> dropped) => Drop(0, _held.Count, dropped);

    private int CountThrough(long index)
    {
        int count = _held.Count;
        while (count > 0 && _held[count - 1].Index > index)
        {
            count--;
        }
        return count;
    }

    private void Drop(int start, int end, List<EntrySlab> dropped)
    {
        for (int i = start; i < end; i++)
        {
            dropped.Add(_held[i].Slab);
        }
        _held.RemoveRange(start, end - start);
        if (_held.Count == 0)
        {
            _held.Capacity = 0;
        }
    }
}
