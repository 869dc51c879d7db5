using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Convergence;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Partitions;
using StreamHouse.Client;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Regions;

/// <summary>
/// Chooses the replica id of a topic's local writes. This region may be a copy that has forgotten writes under its stored id, and a new write would
/// replace them. So a new leader uses that id only after it has caught up with all regions. Until then it holds writes, or uses an id of its own.
/// </summary>
internal sealed class ReplicaIds(TopicId topic, LinkServices services)
{
    private static readonly TimeSpan HoldMax = TimeSpan.FromSeconds(1.5);

    private long _drawn;
    private volatile bool _wasOld;

    /// <summary>Draws the id that the topic's row gets next. No lost run can have used it.</summary>
    public long Draw()
    {
        long id = DrawAny();
        Volatile.Write(ref _drawn, id);
        return id;
    }

    /// <summary>Notes the age of the row that a leader has found, before the row is renewed.</summary>
    public void NoteFound(StoredRegion? row, TopicConfig config)
    {
        if (config.Merge == MergeKind.Lww && (services.Clock.GetUtcNow() - row?.AliveAt)?.TotalMilliseconds > config.DeleteRetentionMs)
        {
            _wasOld = true;
        }
    }

    /// <summary>Prepares a loaded state. The last writer of a key replaces all earlier writes anyway.</summary>
    public void Begin(MergeState state, long replica, TopicConfig config)
    {
        Invariant.Check(replica != 0, "A leader begins with a replica id.", services.Loops.Latch);
        if (config.Merge != MergeKind.Lww && config.Regions.Length > 1 && replica != Volatile.Read(ref _drawn))
        {
            state.Doubt(DrawAny(), services.Clock.GetTimestamp());
        }
    }

    /// <summary>Lets a partition write under the stored id, or at least ends its hold. For the keeper only.</summary>
    public void Follow(PartitionWriter writer, IEnumerable<RegionFollower> followers)
    {
        MergeState state = KeyMerger.Of(writer)!.State;
        long? heldSince = state.HeldSince;
        if (services.Book.FindRegion(topic) is { Replica: not 0 } row
            && (row.Replica == Volatile.Read(ref _drawn) || followers.All(static f => f.HasCaughtUp)))
        {
            state.Confirm(row.Replica);
        }
        else if (heldSince is { } since
            && (services.Clock.GetElapsedTime(since) >= HoldMax
                || followers.Any(static f => f.Report.State is not (MirroringState.Starting or MirroringState.Copying))))
        {
            state.EndHold();
        }
        if (heldSince is not null && state.HeldSince is null)
        {
            writer.SequenceWaiting();
        }
    }

    /// <summary>Ends an id whose positions show that this region has lost records. All links then read from the start.</summary>
    public async Task EndAsync(long lost, string name, CancellationToken ct)
    {
        long next = 0;
        StoredRegion row = await services.Book.ChangeRegionAsync(
            topic, r => r.Replica == lost ? r with { Replica = next = Draw(), IsOutdated = r.IsOutdated || _wasOld } : r, ct);
        if (row.Replica == next)
        {
            Following.Log.CopyNoticed(services.Logger, name);
        }
    }

    private long DrawAny() => 1 + (long)(services.Ports.Random.NextDouble() * (1L << 62));
}
