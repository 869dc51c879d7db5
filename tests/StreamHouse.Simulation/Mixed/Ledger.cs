using System.Globalization;
using System.Text;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;
using StreamHouse.Simulation.Actors;

namespace StreamHouse.Simulation.Mixed;

/// <summary>What the producer knows of a record's transaction.</summary>
internal enum Outcome
{
    /// <summary>Committed, or written without a transaction.</summary>
    Committed,

    /// <summary>Open or aborted. The producer has not asked for a commit.</summary>
    Hidden,

    /// <summary>The producer has asked for a commit, which is not acknowledged.</summary>
    Unknown,
}

/// <summary>A record of the topic. One producer writes them one by one, so their numbers are the order of each key.</summary>
/// <param name="Number">Its place among all records.</param>
/// <param name="Key">Its key.</param>
internal sealed record Written(int Number, string Key)
{
    public Outcome Outcome { get; set; }

    /// <summary>Null unless it is scheduled.</summary>
    public DateTimeOffset? DueAt { get; set; }

    /// <summary>Null unless it was acknowledged.</summary>
    public (int Partition, long Offset)? Place { get; set; }

    /// <summary>Whether the product has said that it may be gone.</summary>
    public bool IsExcused { get; set; }

    /// <summary>The trims since it was sent. A group can read it, and the operator can trim it, before its acknowledgement tells its place.</summary>
    public List<(int Partition, long Before)> Trims { get; } = [];

    /// <summary>Whether the operator has asked for its deletion.</summary>
    public bool IsTrimmed => Place is var (partition, offset) && Trims.Exists(trim => trim.Partition == partition && offset < trim.Before);

    /// <summary>The id that its serializer has got, and the only field of that schema.</summary>
    public (int Id, string Field)? Schema { get; set; }

    /// <summary>Whether the product has said that its schema may be missing or wrong.</summary>
    public bool MayBeMisread { get; set; }

    public bool IsOwed => Place is not null && Outcome == Outcome.Committed && !IsExcused && !IsTrimmed;

    public byte[] Value => Encoding.ASCII.GetBytes(Number.ToString(CultureInfo.InvariantCulture));

    public bool Equals(Written? other) => ReferenceEquals(this, other);

    public override int GetHashCode() => Number;

    public override string ToString() => $"record {Number} (key {Key}, {(Place is var (p, offset) ? $"at {p}/{offset}" : "not acknowledged")})";
}

/// <summary>A record as a reader finds it.</summary>
internal readonly record struct Found(Written Record, int Partition, long Offset);

/// <summary>All records that the producer has sent. Only the audit uses it to judge, and never the operator to decide.</summary>
internal sealed class Ledger
{
    private readonly List<Written> _records = [];

    public IReadOnlyList<Written> Records => _records;

    /// <summary>Groups may get the records below this number late. A mirror with parts of two histories was promoted by force.</summary>
    public int OrderedFrom { get; set; }

    /// <summary>Whether the operator has asked for compaction.</summary>
    public bool MayCompact { get; set; }

    /// <summary>Whether a log has lacked a record that a later one replaces.</summary>
    public bool HasSeenCompaction { get; private set; }

    public Written Make(string key)
    {
        _records.Add(new Written(_records.Count, key));
        return _records[^1];
    }

    public void NoteTrim(int partition, long before) => _records.ForEach(record => record.Trims.Add((partition, before)));

    /// <summary>Whether compaction may have removed a record in favour of one of the others.</summary>
    public bool IsReplaced(Written record, IEnumerable<Written> others) =>
        MayCompact && others.Any(other => other.Key == record.Key && other.Number > record.Number);

    /// <summary>Returns one of a group's missing records that it should have got before this one.</summary>
    public Written? FindSkipped(Written record, IEnumerable<Written> missing) =>
        missing.FirstOrDefault(r => record.IsOwed && r.Key == record.Key && r.Number < record.Number && r.Number >= OrderedFrom);

    /// <summary>Returns the committed records of a response from an offset on, and the offset after them.</summary>
    public (List<Found> Records, long Next) Read(Fetched fetched, int partition, long from)
    {
        (List<Found> found, long next) = ReadUnchecked(fetched, partition, from);
        Written? hidden = found.Find(f => f.Record.Outcome == Outcome.Hidden).Record;
        Require(hidden is null, $"A reader of committed records gets {hidden}, whose transaction is open or aborted.");
        return (found, next);
    }

    /// <summary>Like <see cref="Read"/>, for a response that may have uncommitted records.</summary>
    public (List<Found> Records, long Next) ReadUnchecked(Fetched fetched, int partition, long from)
    {
        (List<Found> found, long next, AbortedFilter filter) = ([], from, new(fetched.Aborted));
        foreach (RecordBatchView batch in new RecordBatchWalker(fetched.Batches))
        {
            for (RecordReader reader = filter.Hides(batch) ? default : new(batch, batch.Payload); reader.MoveNext();)
            {
                if (reader.Current.Offset >= from)
                {
                    found.Add(new(_records[int.Parse(reader.Current.Value.Span, CultureInfo.InvariantCulture)], partition, reader.Current.Offset));
                }
            }
            next = Math.Max(next, batch.NextOffset);
        }
        return (found, next);
    }

    /// <summary>Fails if a topic has a record twice, has moved one, or has a key out of order. Returns the records that it owes and lacks.</summary>
    public List<Written> FindMissing(string name, IEnumerable<Found> log)
    {
        HashSet<Written> present = [];
        Dictionary<(int, string), Written> newest = [];
        foreach ((Written record, int partition, long offset) in log)
        {
            Require(present.Add(record), $"{name} has {record} a second time, at {partition}/{offset}.");
            if (record.Place is not null)
            {
                Written? before = newest.GetValueOrDefault((partition, record.Key));
                Require(record.Place == (partition, offset), $"{name} has {record} at {partition}/{offset}.");
                Require(!(before?.Number > record.Number), $"{name} has {record} after {before}.");
                newest[(partition, record.Key)] = record;
            }
        }
        List<Written> missing = _records.FindAll(record => record.IsOwed && !present.Contains(record));
        HasSeenCompaction |= missing.RemoveAll(record => IsReplaced(record, present)) > 0;
        return missing;
    }
}
