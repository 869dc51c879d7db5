namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>Knows the oldest file that each group needs: that of its newest snapshot, or that of the first entry after the snapshot.</summary>
internal sealed class FilePins
{
    private readonly Dictionary<long, Pin> _groups = [];
    private readonly SortedList<long, HashSet<long>> _files = [];

    /// <summary>The oldest file that any group needs. Null without groups.</summary>
    public long? Oldest => _files.Count == 0 ? null : _files.GetKeyAtIndex(0);

    public long[] GroupsOf(long file) => _files.TryGetValue(file, out HashSet<long>? groups) ? [.. groups] : [];

    /// <summary>Notes that a file has the next record of the log.</summary>
    public void Note(in LogRecord record, long file)
    {
        if (record.Kind is LogRecordKind.State or LogRecordKind.Label)
        {
            return;
        }
        if (!_groups.TryGetValue(record.Group, out Pin? pin))
        {
            _groups.Add(record.Group, pin = new());
        }
        if (record.Kind == LogRecordKind.Entry)
        {
            pin.Append(record.Index, file);
            return;
        }
        if (_files.TryGetValue(pin.File, out HashSet<long>? groups) && groups.Remove(record.Group) && groups.Count == 0)
        {
            _files.Remove(pin.File);
        }
        if (record.Kind == LogRecordKind.Removal)
        {
            _groups.Remove(record.Group);
            return;
        }
        pin.Compact(record.Kind == LogRecordKind.Snapshot ? long.MaxValue : record.Index, file);
        if (!_files.TryGetValue(pin.File, out groups))
        {
            _files.Add(pin.File, groups = []);
        }
        groups.Add(record.Group);
    }

    private sealed class Pin
    {
        // The live entries of the group, as one range of indexes for each file.
        private readonly List<(long First, long Last, long File)> _ranges = new(capacity: 1);

        public long File { get; private set; }

        public void Append(long index, long file)
        {
            while (_ranges.Count > 0 && _ranges[^1].First >= index)
            {
                _ranges.RemoveAt(_ranges.Count - 1);
            }
            if (_ranges is [.., var last])
            {
                _ranges[^1] = last with { Last = last.File == file ? index : index - 1 };
            }
            if (_ranges.Count == 0 || _ranges[^1].File != file)
            {
                _ranges.Add((index, index, file));
            }
        }

        public void Compact(long index, long file)
        {
            _ranges.RemoveAll(range => range.Last <= index);
            _ranges.TrimExcess();
            File = _ranges.Count == 0 ? file : _ranges[0].File;
        }
    }
}
