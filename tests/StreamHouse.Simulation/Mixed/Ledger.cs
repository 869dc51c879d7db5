using System.Globalization;
using System.Text;
using StreamHouse.Records;
using StreamHouse.Simulation.Actors;

namespace StreamHouse.Simulation.Mixed;

/// <summary>A record of the topic. One producer writes them one by one, so their numbers are the order of each key.</summary>
/// <param name="Number">Its place among all records.</param>
/// <param name="Key">Its key.</param>
internal sealed record Written(int Number, string Key)
{
    /// <summary>Null unless it was acknowledged.</summary>
    public (int Partition, long Offset)? Place { get; set; }

    /// <summary>Whether the product has said that it may be gone.</summary>
    public bool IsExcused { get; set; }

    /// <summary>Whether the operator has asked for its deletion.</summary>
    public bool IsTrimmed { get; set; }

    /// <summary>The id that its serializer has got, and the only field of that schema.</summary>
    public (int Id, string Field)? Schema { get; set; }

    /// <summary>Whether the product has said that its schema may be missing or wrong.</summary>
    public bool MayBeMisread { get; set; }

    public bool IsOwed => Place is not null && !IsExcused && !IsTrimmed;

    public byte[] Value => Encoding.ASCII.GetBytes(Number.ToString(CultureInfo.InvariantCulture));

    public override string ToString() => $"record {Number} (key {Key}, {(Place is var (p, offset) ? $"at {p}/{offset}" : "not acknowledged")})";
}

/// <summary>A record as a reader finds it.</summary>
internal readonly record struct Found(Written Record, int Partition, long Offset);

/// <summary>All records that the producer has sent. Only the audit uses it to judge, and never the operator to decide.</summary>
internal sealed class Ledger
{
    private readonly List<Written> _records = [];

    public IReadOnlyList<Written> Records => _records;

    public Written Make(string key)
    {
        _records.Add(new Written(_records.Count, key));
        return _records[^1];
    }

    /// <summary>Returns the records of a response from an offset on, and the offset after them.</summary>
    public (List<Found> Records, long Next) Read(Fetched fetched, int partition, long from)
    {
        List<Found> found = [];
        long next = from;
        foreach (RecordBatchView batch in new RecordBatchWalker(fetched.Batches))
        {
            for (RecordReader reader = batch.IsControl ? default : new(batch, batch.Payload); reader.MoveNext();)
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

    /// <summary>Fails if a topic has a record twice, or has moved one. Returns the records that it owes and lacks.</summary>
    public List<Written> FindMissing(string name, IEnumerable<Found> log)
    {
        HashSet<int> present = [];
        foreach ((Written record, int partition, long offset) in log)
        {
            Require(present.Add(record.Number), $"{name} has {record} a second time, at {partition}/{offset}.");
            Require(record.Place is null || record.Place == (partition, offset), $"{name} has {record} at {partition}/{offset}.");
        }
        return _records.FindAll(record => record.IsOwed && !present.Contains(record.Number));
    }
}
