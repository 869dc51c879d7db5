using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Storage.Files;

namespace StreamHouse.Hosting.Clusters;

/// <summary>The log of a node's replicas. It reports its syncs, so that the copies of objects on the same disk take turns with it.</summary>
internal sealed class PacingLog(IRaftLog log, DiskTurns turns) : IRaftLog
{
    public TimeSpan? TidyInterval => log.TidyInterval;

    public IReadOnlyCollection<StoredGroup> Recover() => log.Recover();

    public void Write(ReadOnlySpan<LogRecord> records)
    {
        log.Write(records);
        int bytes = 0;
        foreach (ref readonly LogRecord record in records)
        {
            bytes += record.Payload.Length;
        }
        turns.NoteSync(bytes);
    }

    public bool Tidy() => log.Tidy();

    public void Dispose() => log.Dispose();
}
