using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Network;

namespace StreamHouse.Simulation.Cold;

/// <summary>Reads a compacted log, and at times only its start. It must get no removed record whose tombstone may be gone too.</summary>
internal sealed class CompactedRereader(SimWorld world, CompactionModel model, string name, TopicPartition partition, TimeSpan tombstoneLife)
    : RedirectedReader(world, name, partition)
{
    private readonly Dictionary<long, TimeSpan> _removedAt = [];
    private long _offset;
    private TimeSpan _staysUntil;

    protected override long Offset => _offset;

    /// <summary>Call it after each compaction.</summary>
    public void NoteRemovals()
    {
        foreach (long offset in Enumerable.Range(0, (int)model.End).Select(o => (long)o).Except(model.Left.Select(r => r.Offset)))
        {
            _removedAt.TryAdd(offset, World.Kernel.Now);
        }
    }

    protected override void Accept(Fetched fetched, SimConnection connection, TimeSpan began)
    {
        if (fetched.Error == BrokerErrorCode.DataDamaged)
        {
            throw new InvariantException($"{Name} cannot read offset {_offset}: {fetched.Message}");
        }
        if (fetched.Error != BrokerErrorCode.None)
        {
            return;
        }
        (List<KeyedRecord> records, long next) = KeyedRecord.Read(fetched.Batches);
        model.Read(_offset, next, records);
        if (records.Find(r => began - _removedAt.GetValueOrDefault(r.Offset, began) > tombstoneLife) is { } stale)
        {
            throw new InvariantException($"{connection.Node.Name} has served {stale.Key} at offset {stale.Offset}, long after its removal.");
        }
        _staysUntil = began > _staysUntil && Random.Chance(0.03) ? began + (2 * tombstoneLife) : _staysUntil;
        _offset = next < 0 || began < _staysUntil ? 0 : next;
    }
}
