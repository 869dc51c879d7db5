using System.Text;
using StreamHouse.Records;

namespace StreamHouse.Simulation.Checkers;

/// <summary>A record of a compacted partition, as it was written.</summary>
/// <param name="Offset">Its offset.</param>
/// <param name="Key">Its key. Empty for a marker.</param>
/// <param name="Value">Its value. Null for a tombstone or a marker.</param>
/// <param name="Timestamp">Its timestamp.</param>
/// <param name="Transactor">The producer id, if the record belongs to a transaction. Otherwise -1.</param>
/// <param name="Marker">The type of a marker.</param>
internal sealed record KeyedRecord(long Offset, string Key, string? Value, long Timestamp, long Transactor, ControlRecordType? Marker)
{
    /// <summary>Whether it goes after <c>delete.retention.ms</c>.</summary>
    public bool Expires => Value is null && Marker != ControlRecordType.Abort;

    /// <summary>Reads the records of batches, and returns the offset after the last batch.</summary>
    public static (List<KeyedRecord> Records, long Next) Read(ReadOnlySpan<byte> batches, long shift = 0)
    {
        List<KeyedRecord> records = [];
        long next = -1;
        using RecordBatchReader reader = new();
        foreach (RecordBatchView batch in new RecordBatchWalker(batches))
        {
            foreach (StreamHouse.Records.Record record in reader.Open(batch.Bytes))
            {
                ControlRecordType? marker =
                    batch.IsControl && ControlRecord.TryParse(record, out ControlRecord control) == RecordBatchError.None ? control.Type : null;
                records.Add(new KeyedRecord(
                    record.Offset + shift, batch.IsControl ? "" : Encoding.UTF8.GetString(record.Key.Span),
                    batch.IsControl || record.IsValueNull ? null : Encoding.UTF8.GetString(record.Value.Span), record.Timestamp,
                    batch.IsTransactional ? batch.ProducerId : -1, marker));
            }
            next = batch.NextOffset + shift;
        }
        return (records, next);
    }
}

/// <summary>
/// Everything that was ever stored in one compacted partition, and what is left of it. Each removal needs a reason. The methods throw
/// <see cref="InvariantException"/>.
/// </summary>
/// <param name="tombstoneLife">The shortest time between the start of the first pass over a tombstone and its removal.</param>
internal sealed class CompactionModel(TimeSpan tombstoneLife)
{
    private readonly List<KeyedRecord> _written = [];
    private readonly HashSet<long> _removed = [];
    private readonly HashSet<long> _aborted = [];
    private readonly Dictionary<long, List<KeyedRecord>> _open = [];
    private readonly Dictionary<string, List<long>> _committed = [];
    private readonly Dictionary<long, TimeSpan> _firstCompacted = [];
    private readonly HashSet<KeyedRecord> _seenEarly = [];

    /// <summary>The end of the stored log.</summary>
    public long End => _written.Count;

    /// <summary>Whether a stored transaction has no marker yet.</summary>
    public bool HasOpenTransaction => _open.Count > 0;

    /// <summary>The records that are left.</summary>
    public IEnumerable<KeyedRecord> Left => _written.Where(r => !_removed.Contains(r.Offset));

    /// <summary>The records that are left once compaction has nothing more to do.</summary>
    public IEnumerable<KeyedRecord> Needed => _written.Where(r =>
        r.Offset == End - 1 || r.Marker == ControlRecordType.Abort || (r.Value is not null && NewestOf(r.Key) == r.Offset));

    /// <summary>Adds the records of an uploaded slice.</summary>
    public void Stored(IEnumerable<KeyedRecord> records)
    {
        foreach (KeyedRecord record in records)
        {
            Require(record.Offset == End, $"{record} was stored after offset {End - 1}.");
            _written.Add(record);
            if (record.Transactor < 0)
            {
                Commit(record);
            }
            else if (record.Marker is null)
            {
                _open[record.Transactor] = [.. _open.GetValueOrDefault(record.Transactor, []), record];
            }
            else if (_open.Remove(record.Transactor, out List<KeyedRecord>? ended))
            {
                ended.ForEach(record.Marker == ControlRecordType.Commit ? Commit : r => _aborted.Add(r.Offset));
            }
        }
    }

    /// <summary>Checks a slice that replaces others.</summary>
    /// <param name="from">Its base offset.</param>
    /// <param name="end">Its end offset.</param>
    /// <param name="records">Its records.</param>
    /// <param name="passBegan">When its pass began. Null for a merge, which must remove nothing.</param>
    /// <param name="now">The time of its commit.</param>
    public void Replaced(long from, long end, IReadOnlyList<KeyedRecord> records, TimeSpan? passBegan, TimeSpan now)
    {
        foreach (KeyedRecord record in records)
        {
            Require(record == _written[(int)record.Offset] && !_removed.Contains(record.Offset), $"{record} was not in the log before.");
        }
        List<KeyedRecord> gone = [.. _written[(int)from..(int)end].Except(records).Where(r => !_removed.Contains(r.Offset))];
        _removed.UnionWith(gone.Select(r => r.Offset));
        long stable = _open.Values.Select(t => t[0].Offset).DefaultIfEmpty(End).Min();
        foreach (KeyedRecord record in gone)
        {
            Require(passBegan is not null, $"A merge has lost {record}.");
            Require(record.Offset < stable, $"{record} was removed above the stable offset {stable}.");
            if (!_aborted.Contains(record.Offset) && NewestOf(record.Key) <= record.Offset)
            {
                CheckExpired(record, now);
            }
        }
        if (passBegan is { } began)
        {
            records.Where(r => r.Expires).ToList().ForEach(r => _firstCompacted.TryAdd(r.Offset, began));
        }
    }

    /// <summary>Checks what a reader got for the offsets from <paramref name="from"/> to below <paramref name="next"/>.</summary>
    public void Read(long from, long next, IReadOnlyList<KeyedRecord> records)
    {
        HashSet<long> got = [.. records.Select(r => r.Offset)];
        for (long offset = from; offset < next; offset++)
        {
            Require(got.Contains(offset) || _removed.Contains(offset), $"A reader passed offset {offset}, whose record is still in the log.");
        }
        foreach (KeyedRecord record in records)
        {
            Acknowledged(record);
        }
    }

    /// <summary>Notes a record that a client knows. Records of local topics are stored later.</summary>
    public void Acknowledged(KeyedRecord record)
    {
        if (record.Offset >= End)
        {
            _seenEarly.Add(record);
            return;
        }
        Require(record == _written[(int)record.Offset], $"A client knows {record}, but the log has {_written[(int)record.Offset]}.");
    }

    /// <summary>Checks, when everything is stored, that clients knew nothing else and that no value was stored twice.</summary>
    public void CheckAll()
    {
        foreach (KeyedRecord record in _seenEarly.OrderBy(r => r.Offset).ToList())
        {
            Require(record.Offset < End, $"{record} was never stored.");
            Acknowledged(record);
        }
        string? twice = _written.Where(r => r.Value is not null).CountBy(r => r.Value!).FirstOrDefault(c => c.Value > 1).Key;
        Require(twice is null, $"The value {twice} was stored twice.");
    }

    private static void Require(bool holds, FormattableString otherwise)
    {
        if (!holds)
        {
            throw new InvariantException(FormattableString.Invariant(otherwise));
        }
    }

    private void CheckExpired(KeyedRecord record, TimeSpan now)
    {
        Require(record.Expires, $"{record} was removed, but nothing replaces it.");
        TimeSpan life = now - _firstCompacted.GetValueOrDefault(record.Offset, now);
        Require(life >= tombstoneLife, $"{record} was removed {life} after its first compaction.");
        Require(
            _committed.GetValueOrDefault(record.Key, []).TrueForAll(_removed.Contains),
            $"{record} was removed, and an older value of its key is back.");
    }

    private long NewestOf(string key) => _committed.TryGetValue(key, out List<long>? offsets) ? offsets.Max() : -1;

    private void Commit(KeyedRecord record)
    {
        _committed.TryAdd(record.Key, []);
        _committed[record.Key].Add(record.Offset);
    }
}
