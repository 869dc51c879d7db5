using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace StreamHouse.Raft.Hosting;

/// <summary>The settings of a node. All nodes of a cluster need the same cluster id, tick and size limits.</summary>
public sealed record RaftHostOptions
{
    /// <summary>Names the cluster: up to 100 ASCII letters, digits, dots, dashes and underscores.</summary>
    public required string ClusterId { get; init; }

    /// <summary>This node.</summary>
    public required NodeId Node { get; init; }

    /// <summary>The address for the streams of the peers.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>All other nodes of the cluster, each with an <see cref="IPEndPoint"/> or a <see cref="DnsEndPoint"/>.</summary>
    public required IReadOnlyDictionary<NodeId, EndPoint> Peers { get; init; }

    /// <summary>The unit of all time-outs, 1 ms to 1 min. The default suits a LAN. Elsewhere choose at least a third of the round trip.</summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>The threads that run the groups and their state machines.</summary>
    public int Workers { get; init; } = Math.Clamp(Environment.ProcessorCount / 2, 1, 8);

    /// <summary>The largest command, up to 64 MiB.</summary>
    public int EntryBytesMax { get; init; } = 4 << 20;

    /// <summary>The largest snapshot, up to 512 MiB. A larger one stops the host.</summary>
    public int SnapshotBytesMax { get; init; } = 64 << 20;

    /// <summary>A group takes a snapshot after this many bytes of entries, or after the size of its last snapshot if that is more.</summary>
    /// <remarks>Entries stay in memory until then. So with many groups, each gets at most an equal share of 256 MiB.</remarks>
    public int SnapshotAfterBytes { get; init; } = 4 << 20;

    /// <summary>The node refuses requests while this much waits for an outcome. Each request counts 256 bytes more than its command.</summary>
    /// <remarks>The node also drops entries and snapshots from its leaders while twice this much waits for its disk.</remarks>
    public long PendingBytesMax { get; init; } = 64 << 20;

    /// <summary>If a write to the log takes longer than this, the node stops leading and voting until the write ends.</summary>
    public TimeSpan DiskStallTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Where the node reports peers that come and go, and refusals.</summary>
    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    /// <summary>Whether followers learn of a commit only with the next append or <see cref="Tick"/>. Managed hosts wait for a heartbeat anyway.</summary>
    internal bool DefersCommits { get; init; }

    /// <summary>False if the application adds peers by itself. A refusal then only means that one node knows it sooner than the other.</summary>
    internal bool LogsRefusals { get; init; } = true;

    /// <summary>Set if the application's own metadata places and numbers the replicas.</summary>
    internal ManagedOptions? Managed { get; init; }

    /// <summary>Returns the name by which people know a node, or null. It must not wait.</summary>
    internal Func<int, string?> FindName { get; init; } = static _ => null;

    /// <summary>Returns the name of a node for the log, or else its number.</summary>
    internal string NameOf(NodeId node) => FindName(node.Value) is { } name ? $"'{name}'" : $"{node.Value}";

    internal void Validate()
    {
        Require(ClusterId is { Length: > 0 and <= 100 } && ClusterId.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_'),
            "ClusterId needs 1 to 100 ASCII letters, digits, dots, dashes or underscores.");
        Require(Node.Value > 0 && Peers.Keys.All(p => p.Value > 0 && p != Node), "Node ids begin at 1, and Peers must not contain this node.");
        Require(Tick >= TimeSpan.FromMilliseconds(1) && Tick <= TimeSpan.FromMinutes(1), "Tick must be between 1 ms and 1 min.");
        Require(Workers is >= 1 and <= 256, "Workers must be between 1 and 256.");
        Require(EntryBytesMax is > 0 and <= 64 << 20, "EntryBytesMax must be between 1 byte and 64 MiB.");
        Require(SnapshotBytesMax is > 0 and <= 512 << 20, "SnapshotBytesMax must be between 1 byte and 512 MiB.");
        Require(SnapshotAfterBytes > 0 && DiskStallTimeout > TimeSpan.Zero, "SnapshotAfterBytes and DiskStallTimeout must be positive.");
        Require(PendingBytesMax >= EntryBytesMax + 256L, "PendingBytesMax must exceed EntryBytesMax by at least 256.");
    }

    private static void Require(bool condition, string rule)
    {
        if (!condition)
        {
            throw new ArgumentException(rule);
        }
    }
}
