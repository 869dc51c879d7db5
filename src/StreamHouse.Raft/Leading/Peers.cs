using StreamHouse.Raft.Logs;
using StreamHouse.Raft.Replicas;

namespace StreamHouse.Raft.Leading;

/// <summary>The other members as the leader sees them: sends them its log, and finds what a quorum of them has reached.</summary>
internal sealed class Peers
{
    private readonly Replica _replica;

    public Peers(Replica replica)
    {
        _replica = replica;
        FollowMembership(replica.Log.LastIndex + 1);
    }

    /// <summary>All members but the leader, in the order of the membership.</summary>
    public Peer[] All { get; private set; } = [];

    private RaftLog Log => _replica.Log;

    public Peer? Find(ReplicaId id)
    {
        foreach (Peer peer in All)
        {
            if (peer.Id == id)
            {
                return peer;
            }
        }
        return null;
    }

    public void FollowMembership(long next) =>
        All = [.. _replica.Membership.Members.ToArray().Where(id => id != _replica.Id).Select(id => Find(id) ?? new Peer(id, next))];

    /// <summary>The highest value that a quorum has reached.</summary>
    public long QuorumValue(long own, Func<Peer, long> valueOf)
    {
        ReadOnlySpan<ReplicaId> members = _replica.Membership.Members;
        Span<long> values = stackalloc long[members.Length];
        for (int i = 0, peer = 0; i < members.Length; i++)
        {
            values[i] = members[i] == _replica.Id ? own : valueOf(All[peer++]);
        }
        return _replica.Membership.QuorumValue(values);
    }

    /// <summary>The voter that can take over soonest.</summary>
    public Peer? BestSuccessor() =>
        All.Where(p => _replica.Membership.IsVoter(p.Id))
            .MaxBy(p => (!p.IsUnreachable && p.SilentTicks < _replica.Options.ElectionTicks, p.Match, -p.SilentTicks));

    /// <summary>Sends as much of the log as the member's limits allow.</summary>
    public void Replicate(Peer peer)
    {
        while (peer.NeedsCheck || (peer.HasRoom(_replica.Options) && (peer.Next <= Log.LastIndex || peer.Mode == ReplicationMode.Probe)))
        {
            long previous = peer.Next - 1;
            bool isCheck = peer.NeedsCheck && (peer.Next > Log.LastIndex || !peer.HasRoom(_replica.Options));
            peer.NeedsCheck = false;
            if (previous < Log.Entries.BaseIndex)
            {
                _replica.Send(peer.Id, new Message { Kind = MessageKind.Snapshot, Snapshot = Log.Snapshot });
                peer.OnSnapshotSent(Log.Snapshot.Index);
                return;
            }
            (ReadOnlyMemory<Entry> entries, long bytes) = isCheck ? default : NextBatch(previous);
            (long term, long print) = (Log.Entries.TermAt(previous), Log.Entries.FingerprintAt(previous));
            _replica.Send(
                peer.Id,
                new Message { Kind = MessageKind.Append, Index = previous, LogTerm = term, Commit = Log.Commit, Hint = print, Entries = entries });
            peer.SentCommit = Math.Max(peer.SentCommit, peer.Mode == ReplicationMode.Replicate ? Math.Min(Log.Commit, previous + entries.Length) : 0);
            if (!isCheck || peer.Mode == ReplicationMode.Probe)
            {
                peer.OnAppendSent(previous + entries.Length, bytes);
            }
        }
    }

    /// <summary>The commit index that a member can take without a check of its log.</summary>
    public long CommitFor(Peer peer) => Math.Min(peer.Match, Log.Commit);

    /// <summary>Sends the member its last acknowledged index, and the commit index up to there.</summary>
    public void SendCommit(Peer peer, MessageKind kind, long round = 0, long tick = 0)
    {
        _replica.Send(peer.Id, new Message { Kind = kind, Index = peer.Match, Commit = CommitFor(peer), Sequence = round, Hint = tick });
        peer.SentCommit = Math.Max(peer.SentCommit, CommitFor(peer));
    }

    /// <summary>Sends a member the commit index one last time. Unlike a heartbeat, an empty append also commits unacknowledged entries.</summary>
    public void SendFarewell(Peer peer)
    {
        long term = Log.Entries.TermAt(Log.Commit);
        _replica.Send(peer.Id, new Message { Kind = MessageKind.Append, Index = Log.Commit, LogTerm = term, Commit = Log.Commit });
    }

    private (ReadOnlyMemory<Entry> Entries, long Bytes) NextBatch(long previous)
    {
        ReadOnlyMemory<Entry> rest = Log.Entries.Slice(previous, Log.LastIndex);
        (int count, long bytes) = (0, 0);
        foreach (ref readonly Entry entry in rest.Span)
        {
            if (count > 0 && bytes + entry.SizeBytes > _replica.Options.AppendBytesMax)
            {
                break;
            }
            (count, bytes) = (count + 1, bytes + entry.SizeBytes);
        }
        return (rest[..count], bytes);
    }
}
