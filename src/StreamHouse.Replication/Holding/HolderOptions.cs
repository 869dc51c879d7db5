using Microsoft.Extensions.Logging;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Raft.Hosting.Pooling;
using StreamHouse.Raft.Hosting.Ports;

namespace StreamHouse.Replication.Holding;

/// <summary>The settings of a server's replicas of quorum partitions.</summary>
/// <param name="Address">Host and port at which the other holders reach this one.</param>
/// <param name="Path">The folder of the log, for messages.</param>
internal sealed record HolderOptions(string Address, string Path)
{
    /// <summary>The unit of Raft's time-outs.</summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The silence that another holder is always allowed before suspicion begins to grow.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The disk space that appends leave to the logs and the metadata.</summary>
    public long ReservedBytes { get; init; } = 256L << 20;

    public int Workers { get; init; } = 1;

    public PoolOptions Pool { get; init; } = new();
}

/// <summary>A holder's connections to the outside world.</summary>
/// <param name="Raft">Threads, time, random numbers and streams.</param>
/// <param name="OpenLog">Creates the log, once for each start.</param>
/// <param name="FreeBytes">Measures the free space of the log's disk.</param>
/// <param name="Loggers">Creates the loggers.</param>
internal sealed record HolderPorts(IHostPorts Raft, Func<IRaftLog> OpenLog, Func<long> FreeBytes, ILoggerFactory Loggers);
