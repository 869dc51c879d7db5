using Microsoft.Extensions.Logging;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Raft.Hosting.Peers;
using StreamHouse.Raft.Hosting.Ports;

namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>What all groups of a node share.</summary>
/// <param name="OnWake">Called when a worker whose groups all slept needs ticks again.</param>
/// <param name="Fail">Stops the host.</param>
internal sealed record GroupContext(
    RaftHostOptions Options, PeerNetwork Network, LogWriter Log, ILogger Logger, Action OnWake, Action<Exception> Fail)
{
    public IHostPorts Ports => Network.Ports;

    public RequestBudget Budget { get; } = new(Options.PendingBytesMax);

    public RaftOptions Core { get; } = new() { ClusterId = PeerNetwork.CoreClusterId, EntryBytesMax = Options.EntryBytesMax };
}
