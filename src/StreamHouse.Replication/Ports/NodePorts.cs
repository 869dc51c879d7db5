using Microsoft.Extensions.Logging;
using StreamHouse.Broker;
using StreamHouse.Raft.Hosting.Ports;

namespace StreamHouse.Replication.Ports;

/// <summary>A node's connections to the outside world.</summary>
/// <param name="Links">Calls to other nodes.</param>
/// <param name="Clock">The clock.</param>
/// <param name="Random">The source of ids.</param>
/// <param name="Loggers">Creates the loggers.</param>
internal sealed record NodePorts(INodeLinks Links, TimeProvider Clock, IRandomSource Random, ILoggerFactory Loggers)
{
    /// <summary>The data folder. Null for an API server, which holds neither metadata nor copies.</summary>
    public INodeFolder? Folder { get; init; }

    /// <summary>The threads and streams of the Raft host. Null for an API server.</summary>
    public IHostPorts? Raft { get; init; }
}
