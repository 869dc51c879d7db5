using System.Runtime.InteropServices;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Simulation.Checkers;

/// <summary>What clients know of the logs of all partitions. Each new fact must agree with all earlier ones.</summary>
internal sealed class LogModel
{
    private readonly Dictionary<TopicPartition, PartitionModel> _partitions = [];

    public IReadOnlyDictionary<TopicPartition, PartitionModel> Partitions => _partitions;

    /// <summary>Topics whose creation was acknowledged.</summary>
    public List<TopicModel> Topics { get; } = [];

    public PartitionModel this[TopicPartition partition]
    {
        get
        {
            if (!_partitions.TryGetValue(partition, out PartitionModel? model))
            {
                _partitions.Add(partition, model = new PartitionModel(partition));
            }
            return model;
        }
    }

    /// <summary>Every record that any producer has created.</summary>
    public HashSet<ulong> Made { get; } = [];

    /// <summary>Partitions of topics that are not deleted, in the order in which they became known.</summary>
    public IReadOnlyList<TopicPartition> Live => [.. _partitions.Values.Where(p => !p.Deleted).Select(p => p.Partition)];

    /// <summary>Notes that the creation of a topic was acknowledged.</summary>
    /// <exception cref="InvariantException">Another topic has its id.</exception>
    public void Created(TopicModel topic)
    {
        if (Topics.Find(t => t.Id == topic.Id) is { } former)
        {
            throw new InvariantException($"Topic {topic.Name} was created with the id of {former.Name}, {former.Id}.");
        }
        Topics.Add(topic);
    }

    /// <summary>Number of records that are known to be in a log.</summary>
    public long Records => _partitions.Values.Sum(p => (long)p.Known.Count);
}

/// <summary>What clients know of one partition's log.</summary>
internal sealed class PartitionModel(TopicPartition partition)
{
    private readonly Dictionary<long, KnownRecord> _known = [];
    private readonly Dictionary<ulong, long> _offsets = [];
    private readonly Dictionary<ulong, string> _refused = [];

    public TopicPartition Partition => partition;

    /// <summary>Whether equal records can have several offsets, as dead letters do. The model then does not follow them.</summary>
    public bool HasRepeats { get; set; }

    /// <summary>Records by offset, in the order in which they became known.</summary>
    public IReadOnlyDictionary<long, KnownRecord> Known => _known;

    /// <summary>Appends in the order in which they ended, and those that never ended.</summary>
    public List<AppendOperation> Appends { get; } = [];

    /// <summary>Appends that were acknowledged as soon as they were sequenced. They may be lost.</summary>
    public List<WeakAppend> Weak { get; } = [];

    /// <summary>Records that a client reported as delivered without their offset, because a later one of the same producer was acknowledged.</summary>
    public List<ulong> Promised { get; } = [];

    /// <summary>Records of producers that send everything once, in send order, for each connection.</summary>
    public List<List<ulong>> Orders { get; } = [];

    /// <summary>Answered queries for the end of the log.</summary>
    public List<EndOperation> Ends { get; } = [];

    /// <summary>Sees the offset and the hash of each record that a client learns of.</summary>
    public Action<long, ulong>? Learned { get; set; }

    /// <summary>Whether the topic was deleted. Nothing is guaranteed then.</summary>
    public bool Deleted { get; set; }

    /// <summary>Whether retention may have removed records.</summary>
    public bool MayExpire { get; set; }

    /// <summary>A client has requested to delete the records below this offset.</summary>
    public long AskedStart { get; set; }

    /// <summary>The deletion of records below this offset was acknowledged.</summary>
    public long GoneBelow { get; private set; }

    /// <summary>The highest log start that any client has seen. Records below it may be gone.</summary>
    public long LogStart { get; private set; }

    /// <summary>Offset after the last known record.</summary>
    public long End { get; private set; }

    /// <summary>Notes a log start that a client has seen.</summary>
    /// <exception cref="InvariantException">No client has requested it.</exception>
    public void SeeLogStart(long start)
    {
        if (start > AskedStart && !MayExpire)
        {
            throw new InvariantException($"{partition} starts at {start}: nobody has asked for more than {AskedStart} to be deleted.");
        }
        LogStart = Math.Max(LogStart, start);
    }

    /// <summary>Notes that the deletion of records was acknowledged.</summary>
    /// <param name="below">Records below this offset were to be deleted.</param>
    /// <param name="start">The log start in the response.</param>
    /// <exception cref="InvariantException">The records are not deleted.</exception>
    public void SeeDeleted(long below, long start)
    {
        if (start < below)
        {
            throw new InvariantException($"{partition}: records below {below} are said to be deleted, but the log starts at {start}.");
        }
        GoneBelow = Math.Max(GoneBelow, below);
    }

    /// <summary>Notes the partition number in the acknowledgement of a record that was sent here.</summary>
    /// <exception cref="InvariantException">It is the number of another partition.</exception>
    public void SeePartition(int number, string who)
    {
        if (number != partition.Partition)
        {
            throw new InvariantException($"{who}: a record for {partition} went to partition {number}.");
        }
    }

    /// <summary>Notes that a client was told for certain that a record was not appended.</summary>
    /// <exception cref="InvariantException">The record was appended.</exception>
    public void Refuse(ulong record, string who)
    {
        _refused.Add(record, who);
        if (_offsets.TryGetValue(record, out long offset))
        {
            throw new InvariantException($"{partition}: {who} was told that record {record:x16} was not appended, but it is at {offset}.");
        }
    }

    /// <summary>Notes that a record was acknowledged at an offset, or read from there.</summary>
    public void Learn(long offset, ulong record, bool acknowledged, string who)
    {
        ref KnownRecord before = ref CollectionsMarshal.GetValueRefOrAddDefault(_known, offset, out bool isKnown);
        if (isKnown)
        {
            if (before.Record != record)
            {
                throw new InvariantException(
                    $"{partition} at offset {offset}: {who} has record {record:x16}, but {before.By} had {before.Record:x16} ({(before.Acknowledged ? "acknowledged" : "read")}).");
            }
            if (acknowledged && !before.Acknowledged)
            {
                before = before with { Acknowledged = true };
            }
            return;
        }
        if (_refused.TryGetValue(record, out string? refused))
        {
            throw new InvariantException($"{partition}: record {record:x16} is, by {who}, at {offset}, but {refused} was told that it was not appended.");
        }
        if (!_offsets.TryAdd(record, offset))
        {
            throw new InvariantException($"{partition}: record {record:x16} is at offset {_offsets[record]} and, by {who}, at {offset} too.");
        }
        before = new KnownRecord(record, acknowledged, who);
        End = Math.Max(End, offset + 1);
        Learned?.Invoke(offset, record);
    }

    /// <summary>The offset of a record, if it is known.</summary>
    public long? Find(ulong record) => _offsets.TryGetValue(record, out long offset) ? offset : null;
}

/// <summary>A record that a client knows.</summary>
/// <param name="Record">Hash of its key and value, which is unique.</param>
/// <param name="Acknowledged">Whether an acknowledgement guarantees it.</param>
/// <param name="By">The client that learned of it first.</param>
internal readonly record struct KnownRecord(ulong Record, bool Acknowledged, string By);

/// <summary>An append as its client saw it.</summary>
/// <param name="First">Hash of the first record.</param>
/// <param name="Count">Number of records.</param>
/// <param name="Began">Time of the first attempt.</param>
/// <param name="Ended">Time of the acknowledgement; null if there was none.</param>
/// <param name="Offset">The acknowledged offset, or -1.</param>
internal sealed record AppendOperation(ulong First, int Count, TimeSpan Began, TimeSpan? Ended, long Offset);

/// <summary>An append that was acknowledged as soon as its leader had sequenced it.</summary>
/// <param name="Records">Hashes of its records.</param>
/// <param name="Epoch">Epoch of the leader.</param>
/// <param name="Offset">The offset it has unless it is lost.</param>
internal sealed record WeakAppend(ulong[] Records, long Epoch, long Offset);

/// <summary>An answered query for the end of a partition.</summary>
internal sealed record EndOperation(TimeSpan Began, TimeSpan Ended, long Offset);
