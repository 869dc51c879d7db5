using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Raft.Hosting.Pooling;

namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>The records of one round of a worker, and the writes of the core that they complete.</summary>
internal sealed class WriteBatch(Worker worker) : IWriteWaiter
{
    public List<LogRecord> Records { get; } = [];

    public List<(Replica Replica, long Write)> Writes { get; } = [];

    /// <summary>The size of the snapshots among the records.</summary>
    public long SnapshotBytes { get; set; }

    /// <summary>A reference for each pooled entry that the records replace.</summary>
    public List<EntrySlab> Dropped { get; } = [];

    public void OnDurable()
    {
        Dropped.ForEach(static slab => slab.Release());
        Dropped.Clear();
        worker.OnDurable(this);
    }
}
