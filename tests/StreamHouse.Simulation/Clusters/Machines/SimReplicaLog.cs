using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Simulation.Clusters.Machines;

/// <summary>The synced records of a machine's quorum partitions. <see cref="SimRaftPorts"/> loses the unsynced ones.</summary>
internal sealed class SimReplicaLog(SimMachine machine) : IRaftLog
{
    public Dictionary<long, StoredGroup> Groups { get; } = [];

    public IReadOnlyCollection<StoredGroup> Recover() => [.. Groups.Values.Select(Copy)];

    public void Write(ReadOnlySpan<LogRecord> records)
    {
        LogRecord[] stored = Array.ConvertAll(records.ToArray(), record => record with { Payload = record.Payload.ToArray() });
        foreach (LogRecord record in stored)
        {
            if (record.Kind == LogRecordKind.Removal)
            {
                Groups.Remove(record.Group);
            }
            else
            {
                (Groups.GetValueOrDefault(record.Group) ?? (Groups[record.Group] = new(record.Group))).Apply(record);
            }
        }
        foreach (LogRecord record in stored)
        {
            machine.Synced?.Invoke(record);
        }
    }

    public void Dispose()
    {
    }

    private static StoredGroup Copy(StoredGroup group)
    {
        StoredGroup copy = new(group.Id);
        foreach (LogRecord record in new[] { group.Snapshot, group.Label, group.State }.Concat(group.Entries).Where(r => r.Kind != LogRecordKind.None))
        {
            copy.Apply(record);
        }
        return copy;
    }
}
