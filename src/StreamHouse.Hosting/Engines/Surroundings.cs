using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Stores;
using StreamHouse.Replication.Nodes;
using StreamHouse.Services.Settings;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Hosting.Engines;

/// <summary>What a server gets from its host: the program, an application, or a test.</summary>
/// <param name="Settings">All settings.</param>
/// <param name="Logs">Creates the loggers.</param>
internal sealed record Surroundings(ServerSettings Settings, ILoggerFactory Logs)
{
    public ServerOptions Options { get; } = Settings.Get<ServerOptions>();

    /// <summary>The log of the start and the stop.</summary>
    public ILogger Log { get; } = Logs.CreateLogger("StreamHouse.Server");

    /// <summary>The clock of the engine and the front ends. The time limits of the start and the stop use the system's.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Receives the password of a new administrator.</summary>
    public TextWriter Output { get; init; } = Console.Out;

    /// <summary>Opens stores in place of those that the settings name. The server then has no data folder, and does not close them.</summary>
    public Func<CancellationToken, Task<ServerStores>>? OpenStores { get; init; }

    /// <summary>Puts something between the front ends and the broker.</summary>
    public Func<IBroker, IBroker>? WrapBroker { get; init; }

    /// <summary>This process's part in a Raft cluster, once the cluster serves. Null in the other modes.</summary>
    public ReplicatedNode? Node { get; init; }

    /// <summary>The nodes of the server's Raft cluster. Null in the other modes.</summary>
    public INodeAdmin? Nodes { get; init; }

    /// <summary>Runs at each start of a distributed engine. It gets the secret in the metadata, and the bucket if there is one.</summary>
    public Func<PeerSecret, IBucket?, Undo, CancellationToken, Task<QuorumPorts>>? OpenQuorum { get; init; }

    /// <summary>Ends the process with an exit code, after a failure of the engine or a stop that hangs. Null for a server in another program.</summary>
    public Action<int>? EndProcess { get; init; }
}
