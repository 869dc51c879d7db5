using System.Runtime.InteropServices;

namespace StreamHouse.Raft;

/// <summary>The work that a replica asks of its host. <see cref="RaftNode.TakeReady"/> fills it, and one instance can serve many groups.</summary>
/// <remarks>
/// There are three independent jobs: store, send and apply. The host may do them in any order and on any threads, and may take the next
/// <see cref="Ready"/> before they are done. The core holds back whatever must wait for the disk. Entries and snapshots never change, so the
/// host may keep them; only <see cref="Messages"/> is overwritten by the next call.
/// </remarks>
public sealed class Ready
{
    /// <summary>The number of this write, or 0 if there is nothing to store.</summary>
    /// <remarks>
    /// Store <see cref="HardState"/>, then <see cref="Snapshot"/>, then <see cref="Entries"/>, after all earlier writes of the group. A crash may
    /// cut this sequence short, but must leave no hole in it. After the sync, pass the number to <see cref="RaftNode.ReportStored"/>. If a write
    /// or a sync fails, stop the replica.
    /// </remarks>
    public long Write { get; internal set; }

    /// <summary>Store first, as one record. Every write has one.</summary>
    public HardState HardState { get; internal set; }

    /// <summary>Store second. Once it is synced, the host may delete the entries up to its index.</summary>
    public Snapshot? Snapshot { get; internal set; }

    /// <summary>Whether <see cref="Snapshot"/> comes from the leader. Storing it then discards all stored entries, in one atomic step.</summary>
    public bool SnapshotReplacesLog { get; internal set; }

    /// <summary>Store third. They replace all stored entries from the index of the first on.</summary>
    public ReadOnlyMemory<Entry> Entries { get; internal set; }

    /// <summary>Send at once, without waiting for the write. Votes and acknowledgements appear here only after their own write is synced.</summary>
    public ReadOnlySpan<Message> Messages => CollectionsMarshal.AsSpan(Outbox);

    /// <summary>Replace the state machine's state with this, after all earlier entries and before <see cref="CommittedEntries"/>.</summary>
    /// <remarks>
    /// It is synced already, and appears only after all earlier work is reported as applied. Pass its index to
    /// <see cref="RaftNode.ReportApplied"/> afterwards.
    /// </remarks>
    public Snapshot? SnapshotToApply { get; internal set; }

    /// <summary>Apply in order. They are committed, and synced on this replica.</summary>
    /// <remarks>Pass the last index to <see cref="RaftNode.ReportApplied"/> afterwards, whatever the kinds of the entries.</remarks>
    public ReadOnlyMemory<Entry> CommittedEntries { get; internal set; }

    /// <summary>Serve the reads up to its sequence number, but only after the state machine has applied its index.</summary>
    public ReadState? Read { get; internal set; }

    /// <summary>Whether the role, the term or the leader has changed since the last <see cref="Ready"/>.</summary>
    public bool LeadershipChanged { get; internal set; }

    /// <summary>Whether <see cref="RaftNode.Membership"/> has changed since the last <see cref="Ready"/>.</summary>
    public bool MembershipChanged { get; internal set; }

    internal List<Message> Outbox { get; } = [];

    internal bool HasWork =>
        Write != 0 || Outbox.Count > 0 || SnapshotToApply is not null || !CommittedEntries.IsEmpty || Read is not null || LeadershipChanged
        || MembershipChanged;

    internal void Clear()
    {
        Outbox.Clear();
        (Write, HardState, Snapshot, SnapshotReplacesLog, Entries) = (0, default, null, false, default);
        (SnapshotToApply, CommittedEntries, Read, LeadershipChanged, MembershipChanged) = (null, default, null, false, false);
    }
}
