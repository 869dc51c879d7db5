using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>A leader's judgement of which replicas keep up. For the replica's driver only, except <see cref="Lags"/>.</summary>
internal sealed class Followers(LocalReplica replica, ReplicaKey me, QuorumServices services)
{
    /// <summary>A replica stays in sync during a shorter suspicion. It returns when it is less than this behind.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    private Progress[] _progress = [];
    private volatile ReplicaLag[] _lags = [];

    /// <summary>The lags at the last look.</summary>
    public ReplicaLag[] Lags => _lags;

    /// <summary>Whether only a new entry, a peer or the metadata can change the judgement.</summary>
    public bool IsSteady { get; private set; }

    /// <summary>Whether a member answers and keeps up now.</summary>
    public bool IsCurrent(ReplicaKey key) => Find(key) is { KeepsUp: true, DownSince: null, Member.Match: > 0 };

    /// <summary>Updates the judgement, and returns the holders that are out of sync.</summary>
    public List<int> Look(ReplicaStatus status, ReplicaSet replicas)
    {
        (_, long start, long end) = replica.Marks;
        Invariant.Check(status.LeadsTerm != 0, "Only a leader judges its followers.", services.Loops.Latch);
        Invariant.Check(status.CommitIndex <= status.LastIndex, "A leader has all committed entries.", services.Loops.Latch);
        long now = services.Clock.GetTimestamp();
        _progress = [.. status.Members.Select(m => Find(m.Key) ?? new Progress
        {
            Member = m,
            KeepsUp = m.Votes && !replicas.Lagging.Contains(m.Key.Holder),
            Goal = (status.CommitIndex, now),
            SyncedEnd = start,
        })];
        IsSteady = true;
        foreach (ReplicaMember member in status.Members)
        {
            Progress progress = Find(member.Key)!;
            progress.Member = member;
            progress.SyncedEnd = member.Match >= status.CommitIndex ? end : Math.Max(progress.SyncedEnd, replica.EndAt(member.Match) ?? 0);
            progress.DownSince = member.Key != me && services.Host.StateOf(member.Key.Holder) == PeerState.Down ? progress.DownSince ?? now : null;
            Judge(progress, status.CommitIndex, now);
            IsSteady &= progress.DownSince is null ? member.Match >= status.LastIndex : !progress.KeepsUp;
        }
        ReplicaKey[] listed = [.. replicas.Wanted, .. replicas.Leaving];
        _lags = Array.ConvertAll(listed, key => new ReplicaLag(key.Holder, Math.Max(0, end - (Find(key)?.SyncedEnd ?? start))));
        return [.. listed.Where(key => Find(key) is not { KeepsUp: true, Member.Votes: true }).Select(k => k.Holder).Order()];
    }

    private Progress? Find(ReplicaKey key)
    {
        foreach (Progress progress in _progress)
        {
            if (progress.Member.Key == key)
            {
                return progress;
            }
        }
        return null;
    }

    private void Judge(Progress progress, long commitIndex, long now)
    {
        TimeSpan behind = services.Clock.GetElapsedTime(progress.Goal.SetAt, now);
        if (progress.DownSince is { } since)
        {
            progress.KeepsUp &= services.Clock.GetElapsedTime(since, now) < Grace;
        }
        else if (progress.Member.Match >= progress.Goal.Index)
        {
            progress.KeepsUp |= progress.Member.Match >= commitIndex || behind < Grace;
            progress.Goal = (commitIndex, now);
        }
        else
        {
            progress.KeepsUp &= behind < services.Options.LagMax;
        }
    }

    private sealed class Progress
    {
        public ReplicaMember Member { get; set; }

        /// <summary>An earlier commit index, which the member must reach next. Under load it never has the newest one.</summary>
        public (long Index, long SetAt) Goal { get; set; }

        public long? DownSince { get; set; }

        public long SyncedEnd { get; set; }

        public bool KeepsUp { get; set; }
    }
}

/// <summary>The committed records that a holder has not synced.</summary>
internal readonly record struct ReplicaLag(int Holder, long Records);
