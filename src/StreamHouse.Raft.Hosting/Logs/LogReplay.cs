namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>Rebuilds the groups from the files that remain. A group's entries can come before its first snapshot there.</summary>
internal sealed class LogReplay
{
    private readonly Dictionary<long, Parts> _groups = [];

    public void Apply(in LogRecord record)
    {
        if (!_groups.TryGetValue(record.Group, out Parts? group))
        {
            _groups.Add(record.Group, group = new());
        }
        List<LogRecord> entries = group.Entries;
        switch (record.Kind)
        {
            case LogRecordKind.Entry:
                int kept = group.CountBelow(record.Index);
                entries.RemoveRange(kept, entries.Count - kept);
                entries.Add(record);
                break;
            case LogRecordKind.Snapshot or LogRecordKind.Compaction:
                entries.RemoveRange(0, record.Kind == LogRecordKind.Snapshot ? entries.Count : group.CountBelow(record.Index + 1));
                group.Snapshot = record with { Kind = LogRecordKind.Snapshot };
                break;
            case LogRecordKind.State:
                group.State = record;
                break;
            case LogRecordKind.Label:
                group.Label = record;
                break;
            case LogRecordKind.Removal:
                _groups.Remove(record.Group);
                break;
            default:
                throw new InvalidDataException($"Group {record.Group} has a record of the unknown kind {record.Kind}.");
        }
    }

    /// <summary>The live records, in an order that <see cref="StoredGroup.Apply"/> accepts unless some are missing.</summary>
    public IEnumerable<LogRecord> ListLive() =>
        _groups.Values.SelectMany(g => new[] { g.Snapshot, g.State, g.Label }.Where(r => r.Kind != LogRecordKind.None).Concat(g.Entries));

    private sealed class Parts
    {
        public LogRecord Snapshot { get; set; }

        public LogRecord State { get; set; }

        public LogRecord Label { get; set; }

        public List<LogRecord> Entries { get; } = [];

        public int CountBelow(long index) => Entries.Count == 0 ? 0 : (int)Math.Clamp(index - Entries[0].Index, 0, Entries.Count);
    }
}
