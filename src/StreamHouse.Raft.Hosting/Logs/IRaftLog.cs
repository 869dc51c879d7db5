namespace StreamHouse.Raft.Hosting.Logs;

/// <summary>The durable log of all groups of one node. <see cref="FileLog"/> implements it. The host calls it from one thread at a time.</summary>
public interface IRaftLog : IDisposable
{
    /// <summary>Returns what earlier runs have stored. All of it is durable. The host calls this once, before the first write.</summary>
    /// <exception cref="IOException">The log is in use or unreadable.</exception>
    /// <exception cref="InvalidDataException">Durable records are damaged or missing.</exception>
    IReadOnlyCollection<StoredGroup> Recover();

    /// <summary>
    /// Stores the records in their order, and returns when they are durable. A crash must keep all of them or none. The first record of a group is a
    /// snapshot. Payloads never change, so the log may keep them. Any exception stops the host.
    /// </summary>
    void Write(ReadOnlySpan<LogRecord> records);

    /// <summary>How often an idle host calls <see cref="Tidy"/>. Null for never.</summary>
    TimeSpan? TidyInterval => null;

    /// <summary>Does a step of the log's own work between writes. Returns true if another step may be due. Any exception stops the host.</summary>
    bool Tidy() => false;
}
