using StreamHouse.Contracts.Topics;

namespace StreamHouse.Simulation.Checkers;

/// <summary>What the producers of transactions were told, and what readers of committed records have seen. Checks atomic visibility.</summary>
internal sealed class TransactionModel
{
    private readonly List<SimulatedTransaction> _transactions = [];
    private readonly Dictionary<ulong, SimulatedTransaction> _byRecord = [];
    private readonly List<(string Reader, TopicPartition Partition, long From, long To, List<ulong> Records)> _reads = [];
    private readonly List<(string Group, long Settled, long Offset)> _offsets = [];

    /// <summary>The serial number of the newest transaction.</summary>
    public long Newest => _transactions.Count;

    public int CountCommitted(string transactionalId) => _transactions.Count(t => t.Id == transactionalId && t.IsCommitted);

    /// <summary>Adds a transaction. If it commits an offset, the offset is its serial number.</summary>
    public SimulatedTransaction Begin(string transactionalId)
    {
        _transactions.Add(new SimulatedTransaction(Newest + 1, transactionalId));
        return _transactions[^1];
    }

    /// <summary>Notes records before they are sent.</summary>
    public void Send(SimulatedTransaction transaction, TopicPartition partition, IEnumerable<ulong> records)
    {
        foreach (ulong record in records)
        {
            _byRecord.Add(record, transaction);
            transaction.Records.Add((partition, record));
        }
    }

    /// <summary>Notes the records that a reader has got for a range of offsets.</summary>
    public void Read(string reader, TopicPartition partition, long from, long to, List<(long Offset, ulong Hash)> records)
    {
        foreach ((long offset, ulong hash) in records)
        {
            if (_byRecord[hash] is { MayCommit: false } transaction)
            {
                throw new InvariantException($"{reader} read {partition} at {offset}, which belongs to {transaction}. Nobody has committed it.");
            }
        }
        _reads.Add((reader, partition, from, to, records.ConvertAll(r => r.Hash)));
    }

    /// <summary>Notes the stable offset of a group, 0 for none.</summary>
    /// <param name="group">The group, which has the name of the transactional id.</param>
    /// <param name="settled">The transactions up to this serial number had ended before the request.</param>
    /// <param name="offset">The offset.</param>
    public void ReadOffset(string group, long settled, long offset) => _offsets.Add((group, settled, offset));

    /// <summary>Compares everything with the committed records of all partitions at the end.</summary>
    public void Check(IReadOnlyDictionary<TopicPartition, List<(long Offset, ulong Hash)>> logs)
    {
        Dictionary<ulong, long> offsets = [];
        foreach ((long offset, ulong hash) in logs.Values.SelectMany(log => log))
        {
            if (!offsets.TryAdd(hash, offset))
            {
                throw new InvariantException($"A record of {_byRecord[hash]} is visible twice, at {offsets[hash]} and {offset}.");
            }
        }
        List<SimulatedTransaction> visible = _transactions.FindAll(t => IsVisible(t, offsets));
        foreach ((string reader, TopicPartition partition, long from, long to, List<ulong> records) in _reads)
        {
            if (!logs[partition].Where(r => r.Offset >= from && r.Offset < to).Select(r => r.Hash).SequenceEqual(records))
            {
                throw new InvariantException($"{reader} read other records of {partition} from {from} to {to} than are committed there.");
            }
        }
        foreach ((string group, long settled, long offset) in _offsets)
        {
            List<long> committed = [0, .. visible.Where(t => t.Id == group && t.HasOffset).Select(t => t.Serial)];
            if (!committed.Contains(offset) || offset < committed.Last(serial => serial <= settled))
            {
                throw new InvariantException(
                    $"Group {group} had offset {offset} after transaction {settled}, but the committed ones have {string.Join(", ", committed)}.");
            }
        }
    }

    private static bool IsVisible(SimulatedTransaction transaction, Dictionary<ulong, long> offsets)
    {
        int visible = transaction.Records.Count(r => offsets.ContainsKey(r.Hash));
        bool isAllowed = visible == 0 ? !transaction.IsCommitted : visible == transaction.Records.Count && transaction.MayCommit;
        if (!isAllowed)
        {
            throw new InvariantException(
                $"{visible} of the {transaction.Records.Count} records of {transaction} are visible. "
                + $"Its commit was {(transaction.IsCommitted ? "acknowledged" : transaction.MayCommit ? "requested" : "never requested")}.");
        }
        if (visible > 0 && transaction.Records.GroupBy(r => r.Partition, r => offsets[r.Hash]).Any(p => !p.SequenceEqual(p.Order())))
        {
            throw new InvariantException($"The records of {transaction} are out of order.");
        }
        return visible > 0;
    }
}

/// <summary>A transaction as its producer knows it.</summary>
internal sealed class SimulatedTransaction(long serial, string id)
{
    public long Serial => serial;

    /// <summary>The transactional id.</summary>
    public string Id => id;

    public List<(TopicPartition Partition, ulong Hash)> Records { get; } = [];

    public bool HasOffset { get; set; }

    /// <summary>Whether the producer has requested the commit.</summary>
    public bool MayCommit { get; set; }

    /// <summary>Whether the commit was acknowledged.</summary>
    public bool IsCommitted { get; set; }

    public override string ToString() => $"transaction {serial} of {id}";
}
