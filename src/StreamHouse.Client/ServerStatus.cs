namespace StreamHouse.Client;

/// <summary>The state of a server.</summary>
/// <param name="ClusterId">Id of the cluster.</param>
/// <param name="Version">Version of the software.</param>
/// <param name="NodeId">Id of this run of the server process.</param>
/// <param name="Uptime">Time since the server started.</param>
/// <param name="Mode">unified or distributed.</param>
/// <param name="Topics">Number of topics.</param>
/// <param name="Partitions">Number of partitions that the server leads.</param>
/// <param name="NodeLogBytes">Reserved size of the node log's files.</param>
/// <param name="TailBytes">Size of the batches in memory that are not yet in objects.</param>
/// <param name="DataDirectory">The data folder.</param>
/// <param name="ObjectStore">The folder or bucket that stores the segments.</param>
/// <param name="Listeners">The addresses on which the server listens.</param>
public sealed record ServerStatus(
    Guid ClusterId, string Version, string NodeId, TimeSpan Uptime, string Mode, int Topics, int Partitions, long NodeLogBytes, long TailBytes,
    string DataDirectory, string ObjectStore, IReadOnlyList<ListenerInfo> Listeners)
{
    /// <summary>The name by which lists and logs show the server. Null if it is older than 0.6.0.</summary>
    public string? Name { get; init; }

    /// <summary>unified, fleet or cluster. Null if the server is older than 0.6.0.</summary>
    public string? Kind { get; init; }

    /// <summary>The stores that fail, with their errors. Null if none does.</summary>
    public string? Fault { get; init; }

    /// <summary>Settings that look like mistakes, such as misspelt environment variables, and work that a restore has left.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Whether the server accepts records and changes of topics. With a fault, only some topics may.</summary>
    public bool IsReady { get; init; } = true;

    /// <summary>The objects in use. Null if the server could not ask its metadata store.</summary>
    public ObjectUsage? Objects { get; init; }

    /// <summary>The consumer groups. Null if the server could not ask its metadata store.</summary>
    public GroupUsage? Groups { get; init; }

    /// <summary>Size of the disk with the data folder, in bytes.</summary>
    public long DiskBytes { get; init; }

    /// <summary>Free space on that disk, in bytes.</summary>
    public long DiskFreeBytes { get; init; }
}

/// <summary>The objects that store the segments.</summary>
/// <param name="Objects">Number of objects.</param>
/// <param name="Bytes">Their size together.</param>
public sealed record ObjectUsage(long Objects, long Bytes)
{
    /// <summary>The part of <see cref="Bytes"/> that belongs to deleted records. Null if the server does not say.</summary>
    public long? DeadBytes { get; init; }

    /// <summary>The rest of <see cref="Bytes"/>.</summary>
    public long? LiveBytes => Bytes - DeadBytes;

    /// <summary>The size of further objects that wait for deletion. Null if the server does not say.</summary>
    public long? HeldBytes { get; init; }
}

/// <summary>All consumer groups together.</summary>
/// <param name="Groups">Number of groups.</param>
/// <param name="Lag">Records that groups have yet to finish.</param>
/// <param name="SlowestGroup">The group with the largest lag. Empty if no group has any.</param>
/// <param name="SlowestLag">The lag of that group.</param>
public sealed record GroupUsage(int Groups, long Lag, string SlowestGroup, long SlowestLag)
{
    /// <summary>Whether the lag may be larger, because no leader has reported the end of some partition.</summary>
    public bool IsPartial { get; init; }
}

/// <summary>An address on which a server listens.</summary>
/// <param name="Protocol">grpc, http, or kafka- and the name of a Kafka listener.</param>
/// <param name="Address">The address for clients.</param>
/// <param name="Connections">Number of open connections, including the one of this request.</param>
public sealed record ListenerInfo(string Protocol, string Address, int Connections);

/// <summary>A setting of a running server.</summary>
/// <param name="Name">Its key.</param>
/// <param name="Value">Its value. Null if it may contain a secret.</param>
/// <param name="Source">The file, variable or flag that has set it. Empty for a default.</param>
/// <param name="Variable">The environment variable that sets it.</param>
public sealed record ServerSettingInfo(string Name, string? Value, string Source, string Variable);
