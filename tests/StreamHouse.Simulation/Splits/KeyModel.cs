using System.Globalization;
using System.Text;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Splits;

/// <summary>A record with a key, and what its producer was told.</summary>
internal sealed record KeyedRecord(int Number, string Producer, string Key, TimeSpan SentAt)
{
    public byte[] KeyBytes => Encoding.ASCII.GetBytes(Key);

    public byte[] Value => Encoding.ASCII.GetBytes(Number.ToString(CultureInfo.InvariantCulture));

    public (int Partition, long Offset, TimeSpan At)? Acknowledged { get; set; }

    /// <summary>Whether its producer was told that it is surely not stored.</summary>
    public bool IsRefused { get; set; }
}

/// <summary>Checks the order of each key, in the logs of a split topic and as groups read it. All producers write all keys.</summary>
internal sealed class KeyModel
{
    private const int Keys = 12;

    private readonly List<KeyedRecord> _records = [];
    private readonly SortedDictionary<string, (HashSet<int> Seen, List<int> Order)> _groups = new(StringComparer.Ordinal);

    public KeyedRecord this[int number] => _records[number];

    public KeyedRecord Make(string producer, SimRandom random, TimeSpan now) => Make(producer, $"key{random.Next(Keys)}", now);

    public KeyedRecord Make(string producer, string key, TimeSpan now)
    {
        _records.Add(new KeyedRecord(_records.Count, producer, key, now));
        return _records[^1];
    }

    /// <summary>Reads the committed records of a response from an offset on. Records without a key have no number.</summary>
    public static List<(long Offset, int? Number)> Read(Fetched fetched, long offset, out long next)
    {
        List<(long, int?)> found = [];
        using RecordBatchReader reader = new();
        RecordBatchWalker batches = new(fetched.Batches);
        AbortedFilter filter = new(fetched.Aborted);
        next = offset;
        while (batches.Read())
        {
            next = Math.Max(next, batches.Current.NextOffset);
            for (RecordReader records = filter.Hides(batches.Current) ? default : reader.Open(batches.Current.Bytes); records.Read();)
            {
                if (records.Current.Offset >= offset)
                {
                    found.Add((records.Current.Offset, records.Current.IsKeyNull ? null
                        : int.Parse(records.Current.Value.Span, CultureInfo.InvariantCulture)));
                }
            }
        }
        return found;
    }

    public void AddGroup(string group) => _groups.Add(group, ([], []));

    /// <summary>Notes that a group has processed a record. Repetitions do not count.</summary>
    public void Deliver(string group, int number)
    {
        if (_groups[group].Seen.Add(number))
        {
            _groups[group].Order.Add(number);
        }
    }

    /// <summary>Names an acknowledged record that a group lacks. Null if there is none.</summary>
    public string? FindUnread() => _groups.SelectMany(g => _records.Where(r => r.Acknowledged is not null && !g.Value.Seen.Contains(r.Number))
        .Select(r => $" {g.Key} lacks {r}.")).FirstOrDefault();

    /// <param name="logs">The records of each partition. A child comes after its parent, so this is the order of each key.</param>
    public void Check(List<List<(long Offset, int? Number)>> logs)
    {
        Dictionary<int, (int Partition, long Offset)> places = [];
        List<KeyedRecord> ordered = [];
        foreach ((int partition, List<(long Offset, int? Number)> log) in logs.Index())
        {
            foreach ((long offset, int? number) in log.Where(r => r.Number is not null))
            {
                KeyedRecord record = _records[number!.Value];
                Require(places.TryAdd(record.Number, (partition, offset)), $"{record} is stored twice.");
                Require(!record.IsRefused, $"{record} was refused, but is at {offset} of {partition}.");
                ordered.Add(record);
            }
        }
        foreach (KeyedRecord record in _records.Where(r => r.Acknowledged is not null))
        {
            (int partition, long offset, _) = record.Acknowledged!.Value;
            Require(places.TryGetValue(record.Number, out (int, long) place) && place == (partition, offset), $"{record} is not at its offset.");
        }
        foreach (IGrouping<string, KeyedRecord> key in ordered.GroupBy(r => r.Key))
        {
            CheckWrites([.. key.Where(r => r.Acknowledged is not null)]);
            foreach ((string group, (_, List<int> order)) in _groups)
            {
                List<int> read = order.FindAll(n => _records[n].Key == key.Key);
                Require(read.SequenceEqual(key.Select(r => r.Number).Take(read.Count)), $"{group} read {key.Key} as {string.Join(',', read)}, "
                    + $"but the logs have {string.Join(',', key.Select(r => $"{r.Number}@{places[r.Number].Partition}"))}.");
            }
        }
    }

    private static void CheckWrites(List<KeyedRecord> key)
    {
        Dictionary<string, KeyedRecord> lastOf = [];
        KeyedRecord? latestSent = null;
        foreach (KeyedRecord record in key)
        {
            Require(!(lastOf.GetValueOrDefault(
                record.Producer)?.Number > record.Number), $"{record} follows {lastOf.GetValueOrDefault(record.Producer)}.");
            Require(
                !(latestSent?.SentAt > record.Acknowledged!.Value.At), $"{record} was acknowledged before {latestSent} was sent, but follows it.");
            lastOf[record.Producer] = record;
            latestSent = latestSent?.SentAt > record.SentAt ? latestSent : record;
        }
    }
}
