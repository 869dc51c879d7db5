using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>The records of one round of a worker, and the writes of the core that they complete.</summary>
internal sealed class WriteBatch(Worker worker) : IWriteWaiter
{
    public List<LogRecord> Records { get; } = [];

    public List<(Replica Replica, long Write)> Writes { get; } = [];

    /// <summary>The size of the snapshots among the records.</summary>
    public long SnapshotBytes { get; set; }

    public void OnDurable() => worker.OnDurable(this);
}
