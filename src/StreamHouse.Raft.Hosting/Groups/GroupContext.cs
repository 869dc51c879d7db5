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

    public bool IsManaged => Options.Managed is not null;

    public RaftOptions Core { get; } = CoreOf(Options);

    private static RaftOptions CoreOf(RaftHostOptions options)
    {
        RaftOptions core = new() { ClusterId = PeerNetwork.CoreClusterId, EntryBytesMax = options.EntryBytesMax, DefersCommits = options.DefersCommits };
        return options.Managed is null ? core : core with { DefersCommits = true, UnappliedBytesMax = long.MaxValue, InFlightBytesMax = 4 << 20 };
    }
}
