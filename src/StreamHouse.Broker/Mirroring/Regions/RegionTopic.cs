using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Convergence;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Topics;
using StreamHouse.Client;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Regions;

/// <summary>
/// The led partitions of one active-active topic. It loads their states, connects them to the other regions, and keeps the topic's row. For the
/// keeper only. Its background work uses only what it was given at the start.
/// </summary>
internal sealed class RegionTopic(
    TopicId id, LinkServices services, RegionRules rules, StateLoader loader, LinkReaders<RegionFollower> readers, Action loaded)
{
    private static readonly TimeSpan AliveIntervalMax = TimeSpan.FromMinutes(1);

    private readonly Dictionary<PartitionWriter, Task> _loads = [];
    private readonly TombstoneRounds _tombstones = new(id, services);
    private readonly ReplicaIds _ids = new(id, services);
    private List<RegionPeer> _peers = [];
    private Task _keeping = Task.CompletedTask;
    private long? _syncedAt;

    public IEnumerable<RegionFollower> Followers => _peers.SelectMany(peer => peer.Followers);

    /// <summary>Whether it has nothing left to release.</summary>
    public bool IsEmpty => _loads.Count == 0;

    /// <param name="writers">The topic's open writers, in order.</param>
    /// <param name="ct">Ends all work.</param>
    public void Follow(List<PartitionWriter> writers, CancellationToken ct)
    {
        foreach (PartitionWriter gone in _loads.Where(load => load.Value.IsCompleted).Select(load => load.Key).Except(writers).ToList())
        {
            _loads.Remove(gone);
            KeyMerger.Of(gone)?.State.Release();
        }
        TopicDescription? topic = services.Catalog.Find(id);
        List<PartitionWriter> ready = topic is null ? [] : writers.FindAll(w => KeyMerger.Of(w) is not null);
        Connect(topic, ready, ct);
        if (topic is null)
        {
            return;
        }
        foreach (PartitionWriter writer in writers.Where(w => !_loads.ContainsKey(w)))
        {
            _loads[writer] = services.Start(stop => LoadAsync(writer, topic, stop), ct);
        }
        ready.ForEach(w => KeyMerger.Of(w)!.State.IsOutdated = services.Book.FindRegion(id)?.IsOutdated == true);
        ILookup<PartitionWriter, RegionFollower> followers = Followers.ToLookup(f => f.Writer);
        ready.ForEach(w => _ids.Follow(w, followers[w]));
        if (ready.Count > 0 && !(_syncedAt is { } last && services.Clock.GetElapsedTime(last) < services.Options.SyncInterval))
        {
            _syncedAt = services.Clock.GetTimestamp();
            List<RegionPeer> peers = _peers;
            peers.ForEach(peer => peer.Syncing = peer.Syncing.IsCompleted ? services.Start(peer.SyncAsync, ct) : peer.Syncing);
            _keeping = _keeping.IsCompleted ? services.Start(stop => KeepAsync(ready, peers, stop), ct) : _keeping;
        }
    }

    private void Connect(TopicDescription? topic, List<PartitionWriter> ready, CancellationToken ct)
    {
        string? own = topic is null ? null : rules.FindOwn(topic.Config);
        List<RegionPeer> before = _peers;
        _peers = topic is null ? [] :
        [
            .. topic.Config.Regions.Where(r => r != own)
                .Select(r => before.Find(p => p.Name == r && p.Own == (own ?? "")) ?? new RegionPeer(id, r, own ?? "", _ids, services)),
        ];
        foreach (RegionFollower follower in before.SelectMany(p => p.Followers).Where(f => !_peers.Contains(f.Peer) || f.IsEnded))
        {
            follower.End();
        }
        foreach (RegionPeer peer in _peers)
        {
            List<RegionFollower> kept = [.. peer.Followers.Where(f => !f.IsEnded)];
            List<RegionFollower> added = [.. ready.Except(kept.Select(f => f.Writer)).Select(w => Create(w, peer))];
            peer.Followers = [.. kept, .. added];
            foreach (RegionFollower follower in added)
            {
                if (own is null)
                {
                    follower.Stall(MirroringState.Waiting, "This server cannot tell its region. Add the missing links, or set Regions:Name.");
                    continue;
                }
                readers.Add(follower, ct);
            }
        }
    }

    private RegionFollower Create(PartitionWriter writer, RegionPeer peer) => new(
        writer, new LinkReport(
            new HeldLease(writer.Partition, writer.Epoch), peer.Name, MirroringState.Starting, 0, -1, services.Clock.GetUtcNow(), default, null),
        peer, services.Probe.DecompressedBytesMax, loaded, services.Clock, services.Loops.Latch);

    private async Task LoadAsync(PartitionWriter writer, TopicDescription topic, CancellationToken ct)
    {
        if (!writer.IsOpen)
        {
            return;
        }

        // The row must be newer than the lease, because a repair before it may have ended the replica id.
        await services.Book.ReadAsync(ct);
        _ids.NoteFound(services.Book.FindRegion(id), writer.Config);
        StoredRegion row = await services.Book.ChangeRegionAsync(id, present => Renew(present, writer.Config), ct);
        MergeState state =
            await loader.LoadAsync(writer, topic, row.Replica != 0 ? row.Replica : throw new IOException("The replica id has ended."), ct);
        state.IsOutdated = row.IsOutdated;
        _ids.Begin(state, row.Replica, writer.Config);
        writer.Merges.Begin(new KeyMerger(writer, state));
        loaded();
    }

    private async Task KeepAsync(List<PartitionWriter> writers, List<RegionPeer> peers, CancellationToken ct)
    {
        if (services.Catalog.Find(id) is { } topic)
        {
            await services.Book.ChangeRegionAsync(id, present => Renew(present, topic.Config), ct);
            if (topic.Config.Merge == MergeKind.Lww)
            {
                await _tombstones.StepAsync(writers, peers, ct);
            }
        }
    }

    // Only tombstones are ever forgotten. So counters and sets can join with any old state.
    private StoredRegion Renew(StoredRegion row, TopicConfig config)
    {
        DateTimeOffset now = services.Clock.GetUtcNow();
        (double ageMs, bool forgets) = ((now - row.AliveAt).TotalMilliseconds, config.Merge == MergeKind.Lww);
        if (row.Replica == 0)
        {
            bool isOld = forgets && row.Version > 0 && ageMs > config.DeleteRetentionMs;
            row = row with { Replica = _ids.Draw(), IsOutdated = row.IsOutdated || isOld };
        }
        if (ageMs >= Math.Min(AliveIntervalMax.TotalMilliseconds, config.DeleteRetentionMs / 10.0))
        {
            row = row with { AliveAt = now };
        }
        if (row.Peers.Where(peer => !config.Regions.Contains(peer.Key)).ToList() is [_, ..] removed)
        {
            row = row with
            {
                Peers = row.Peers.Except(removed).ToDictionary(),
                Removed = [.. row.Removed, .. removed.Where(_ => forgets).Select(p => p.Value)],
            };
        }

        // The only region of a topic cannot be outdated.
        return row.IsOutdated && config.Regions.Length == 1 ? row with { IsOutdated = false } : row;
    }
}
