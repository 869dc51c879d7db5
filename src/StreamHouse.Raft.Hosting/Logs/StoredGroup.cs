namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>The live records of one group: a snapshot, a state, and the entries after the snapshot.</summary>
/// <param name="id">The id of the group.</param>
public sealed class StoredGroup(long id)
{
    private readonly List<LogRecord> _entries = [];
    private long _entryBytes;

    /// <summary>The id of the group.</summary>
    public long Id => id;

    /// <summary>The newest snapshot.</summary>
    public LogRecord Snapshot { get; private set; }

    /// <summary>The newest state. All its numbers are 0 until the first one is stored.</summary>
    public LogRecord State { get; private set; } = new(id, LogRecordKind.State, 0, 0, 0, default);

    /// <summary>The entries after the snapshot, without gaps.</summary>
    public IReadOnlyList<LogRecord> Entries => _entries;

    /// <summary>The newest label. Its kind is <see cref="LogRecordKind.None"/> if the group has none.</summary>
    internal LogRecord Label { get; private set; }

    /// <summary>The size of these records in a file.</summary>
    internal long Bytes => (2 * RecordFormat.HeaderBytes) + Snapshot.Payload.Length + _entryBytes
        + (Label.Kind == LogRecordKind.None ? 0 : RecordFormat.SizeOf(Label));

    /// <summary>Applies the next record of this group.</summary>
    /// <exception cref="InvalidDataException">The record does not fit the earlier ones.</exception>
    public void Apply(in LogRecord record)
    {
        long first = Snapshot.Index + 1;
        switch (record.Kind)
        {
            case LogRecordKind.Entry when Snapshot.Kind != LogRecordKind.None && record.Index >= first && record.Index <= first + _entries.Count:
                Remove((int)(record.Index - first), (int)(first + _entries.Count - record.Index));
                _entries.Add(record);
                _entryBytes += RecordFormat.SizeOf(record);
                break;
            case LogRecordKind.State when Snapshot.Kind != LogRecordKind.None:
                State = record;
                break;
            case LogRecordKind.Label when Snapshot.Kind != LogRecordKind.None:
                Label = record;
                break;
            case LogRecordKind.Removal:
                Remove(0, _entries.Count);
                (Snapshot, Label, State) = (default, default, new(id, LogRecordKind.State, 0, 0, 0, default));
                break;
            case LogRecordKind.Snapshot:
            case LogRecordKind.Compaction when record.Index >= Snapshot.Index:
                Remove(0, record.Kind == LogRecordKind.Snapshot ? _entries.Count : (int)Math.Min(_entries.Count, record.Index - Snapshot.Index));
                _entries.TrimExcess();
                Snapshot = record with { Kind = LogRecordKind.Snapshot };
                break;
            default:
                throw new InvalidDataException(
                    $"Group {id} has a snapshot at {Snapshot.Index} and {_entries.Count} entries. A {record.Kind} at {record.Index} does not fit.");
        }
    }

    private void Remove(int start, int count)
    {
        for (int i = start; i < start + count; i++)
        {
            _entryBytes -= RecordFormat.SizeOf(_entries[i]);
        }
        _entries.RemoveRange(start, count);
    }
}
