using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Convergence;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Regions;

/// <summary>
/// Decides when the tombstones of a topic's led partitions may expire. A round has two steps. First all regions have committed positions beyond a
/// tombstone. Then the links reach the ends that those regions have at that time, so no older value is on its way. The fence moves when a second round
/// confirms the first, <c>delete.retention.ms</c> later. So a region that is restored from a younger copy still finds the tombstone.
/// One caller at a time.
/// </summary>
internal sealed class TombstoneRounds(TopicId topic, LinkServices services)
{
    private readonly Dictionary<PartitionWriter, TombstoneFence> _fences = [];
    private List<Round> _rounds = [];

    /// <summary>Finishes the rounds whose links have caught up, and begins new ones.</summary>
    public async Task StepAsync(IReadOnlyList<PartitionWriter> writers, IReadOnlyList<RegionPeer> peers, CancellationToken ct)
    {
        await LoadAsync(writers, ct);
        _rounds.RemoveAll(round => !_fences.ContainsKey(round.Writer) || !round.Peers.SequenceEqual(peers) || round.Goals.Exists(
            goal => goal.Follower.Reached.Owner != goal.End.Owner));
        List<Round> ended = _rounds.FindAll(round => round.Goals.TrueForAll(
            goal => goal.Follower.Committed is { } committed && committed.Owner == goal.End.Owner && committed.Offset >= goal.End.Offset));
        _rounds = [.. _rounds.Except(ended)];
        await FinishAsync(ended, ct);
        List<PartitionWriter> due = [.. writers.Where(w => HasTombstones(w) && IsDue(w) && !_rounds.Exists(round => round.Writer == w))];
        try
        {
            _rounds.AddRange(due.Count == 0 ? [] : await BeginAsync(due, peers, ct));
        }
        catch (LinkException)
        {
            // A region that is away holds the tombstones back.
        }
    }

    private bool IsDue(PartitionWriter writer)
    {
        TombstoneFence fence = _fences[writer];
        return fence.Candidate <= fence.Offset || HasWaited(writer, fence);
    }

    private static bool HasTombstones(PartitionWriter writer) => KeyMerger.Of(writer)!.State.HasTombstones;

    private bool HasWaited(PartitionWriter writer, TombstoneFence fence) =>
        (TrustedClock.Of(services.Clock).ReadForExpiry() - fence.CandidateAt)?.TotalMilliseconds >= writer.Config.DeleteRetentionMs;

    private async Task LoadAsync(IReadOnlyList<PartitionWriter> writers, CancellationToken ct)
    {
        _fences.Keys.Except(writers).ToList().ForEach(gone => _fences.Remove(gone));
        if (writers.Except(_fences.Keys).ToList() is [_, ..] added)
        {
            ILookup<TopicPartition, TombstoneFence> stored =
                (await services.Metadata.ReadLinkProgressAsync(topic, ct)).Fences.ToLookup(f => f.Lease.Partition);
            foreach (PartitionWriter writer in added)
            {
                HeldLease lease = new(writer.Partition, writer.Epoch);
                _fences[writer] = (stored[writer.Partition].FirstOrDefault() ?? new TombstoneFence(lease, 0, 0, default)) with { Lease = lease };
                KeyMerger.Of(writer)!.MoveTombstoneFence(_fences[writer].Offset);
            }
        }
    }

    private async Task<List<Round>> BeginAsync(List<PartitionWriter> writers, IReadOnlyList<RegionPeer> peers, CancellationToken ct)
    {
        // A region that the settings no longer name counts until its removal is stored.
        if (services.Book.FindRegion(topic) is not { IsOutdated: false } row || row.Peers.Keys.Except(peers.Select(p => p.Name)).Any())
        {
            return [];
        }
        List<Round> rounds = writers.ConvertAll(w => new Round(w, peers) { Seen = w.Describe().HighWatermark });
        List<PositionOwner> owners = [];
        foreach (RegionPeer peer in peers)
        {
            if (await peer.ReadFactsAsync(described: null, ct) is not { Problem: null, HasSameRegions: true } facts)
            {
                return [];
            }
            owners.Add(peer.OwnerOf(facts));
            PositionOwner reader = new(facts.Replica, owners[^1].Reader);
            ILookup<TopicPartition, GroupOffset> positions =
                (await new AgentGroupStore(services.Metadata, services.AgentGroup).FetchOffsetsAsync(RegionOptions.GroupPrefix + peer.Name, ct))
                .Where(o => PositionNote.Read(o.Metadata, reader) is not null).ToLookup(o => o.Partition);
            rounds.ForEach(round => round.Seen = Math.Min(round.Seen, positions[round.Writer.Partition].FirstOrDefault()?.Offset ?? 0));
        }
        foreach ((RegionPeer peer, PositionOwner owner) in peers.Zip(owners))
        {
            ILookup<PartitionWriter, RegionFollower> followers = peer.Followers.ToLookup(f => f.Writer);
            rounds.RemoveAll(round => !followers.Contains(round.Writer));
            IReadOnlyList<long> ends = await peer.Remote!.ReadEndsAsync(rounds.ConvertAll(round => followers[round.Writer].First().Source), ct);
            for (int i = 0; i < rounds.Count; i++)
            {
                rounds[i].Goals.Add((followers[rounds[i].Writer].First(), new RegionPosition(owner, ends[i])));
            }
        }
        return rounds;
    }

    private async Task FinishAsync(List<Round> rounds, CancellationToken ct)
    {
        List<(PartitionWriter Writer, TombstoneFence Fence)> moved = [];
        foreach (Round round in rounds)
        {
            TombstoneFence fence = _fences[round.Writer];
            long offset = HasWaited(round.Writer, fence) ? Math.Max(fence.Offset, Math.Min(fence.Candidate, round.Seen)) : fence.Offset;
            if (offset > fence.Offset || round.Seen > offset)
            {
                moved.Add((round.Writer, fence with { Offset = offset, Candidate = round.Seen, CandidateAt = services.Clock.GetUtcNow() }));
            }
        }
        foreach (IGrouping<Guid, TombstoneFence> held in moved.GroupBy(m => m.Writer.Holder, m => m.Fence))
        {
            await services.Metadata.StoreLinkProgressAsync(held.Key, [], [.. held], ct);
        }
        foreach ((PartitionWriter writer, TombstoneFence fence) in moved)
        {
            _fences[writer] = fence;
            KeyMerger.Of(writer)!.MoveTombstoneFence(fence.Offset);
        }
    }

    private sealed record Round(PartitionWriter Writer, IReadOnlyList<RegionPeer> Peers)
    {
        /// <summary>All regions have merged the records below this offset.</summary>
        public long Seen { get; set; }

        public List<(RegionFollower Follower, RegionPosition End)> Goals { get; } = [];
    }
}
