using StreamHouse.Raft.Hosting.Pooling;

namespace StreamHouse.Raft.Hosting;

/// <summary>The settings of a host whose application places and numbers the replicas, and bounds their memory.</summary>
/// <remarks>
/// Such a host takes its node id from its log. <see cref="RaftHostOptions.Node"/> only names a new log, and must be random. So a node that has lost
/// its log is another node, and disks need no admission. The host connects only to the nodes that share a group with it.
/// </remarks>
/// <param name="Pause">The silence that a peer is always allowed before suspicion begins to grow.</param>
/// <param name="CanServe">Whether the application could lead groups now. Heartbeats tell the peers. It must not wait.</param>
/// <param name="IsDiskFull">While it returns true, followers drop all but the smallest entries. It must not wait.</param>
internal sealed record ManagedOptions(TimeSpan Pause, Func<bool> CanServe, Func<bool> IsDiskFull)
{
    /// <summary>The memory of the entries. Null for the heap.</summary>
    public EntryPool? Pool { get; init; }
}
