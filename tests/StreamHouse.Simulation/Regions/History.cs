namespace StreamHouse.Simulation.Regions;

/// <summary>The committed records that one region's topics must have, and the positions of the group that reads them.</summary>
internal sealed class History
{
    public const string Plain = "input";
    public const string Compacted = "output";
    public const string Group = "pipeline";

    public static NamedPartition Input { get; } = new(Plain, 0);

    public static NamedPartition Output { get; } = new(Compacted, 0);

    public Dictionary<NamedPartition, SortedDictionary<long, Entry>> Logs { get; private init; } = new() { [Input] = [], [Output] = [] };

    /// <summary>For each position in the input that the group has sent, the offset of the output that it had written before.</summary>
    public Dictionary<long, long> Outputs { get; private init; } = [];

    /// <summary>The group's last acknowledged position.</summary>
    public long? Position { get; set; }

    /// <summary>The input's log start. A mirror may lack the records below it before its own log start has moved.</summary>
    public long Trimmed { get; set; }

    public void Add(NamedPartition partition, long offset, IEnumerable<Entry> entries)
    {
        foreach (Entry entry in entries)
        {
            Require(Logs[partition].TryAdd(offset++, entry), $"Offset {offset - 1} of {partition} was acknowledged twice.");
        }
    }

    /// <summary>The history up to some ends.</summary>
    public History Before(Func<NamedPartition, long> endOf) => new()
    {
        Trimmed = Trimmed,
        Logs = Logs.ToDictionary(
            log => log.Key, log => new SortedDictionary<long, Entry>(log.Value.Where(r => r.Key < endOf(log.Key)).ToDictionary())),
    };

    /// <summary>Throws if a log has a record that this history lacks. Says what the log lacks, or returns null.</summary>
    /// <param name="name">The name of the log for messages.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="log">What a reader got.</param>
    /// <param name="checksKeys">Whether a compacted log must give the same table. A copy of half a compacted log need not.</param>
    public string? Compare(string name, NamedPartition partition, ReadLog log, bool checksKeys = true)
    {
        SortedDictionary<long, Entry> written = Logs[partition];
        foreach ((long offset, Entry entry) in log.Records)
        {
            Require(
                written.GetValueOrDefault(offset) == entry,
                $"{name} has {entry} at offset {offset} of {partition}, not {written.GetValueOrDefault(offset)}.");
        }
        if (partition.Topic != Compacted)
        {
            return written.Keys.Where(offset => offset >= Math.Max(log.Start, partition == Input ? Trimmed : 0) && !log.Records.ContainsKey(offset))
                .Select(offset => $"{name} lacks offset {offset} of {partition}.").FirstOrDefault();
        }
        (string found, string wanted) = (ReadLog.Table(log.Records.Values), ReadLog.Table(written.Values));
        return found == wanted || !checksKeys ? null : $"{name} has the keys [{found}], not [{wanted}].";
    }
}
