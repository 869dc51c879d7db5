using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>Checks that a source still has the records that its mirror has copied. Otherwise the mirror would join two histories.</summary>
internal static class HistoryCheck
{
    /// <summary>The last copied records become readable with their upload. The first retries wait for that without a report.</summary>
    private const int QuietRetries = 4;

    /// <summary>Says why a topic is not the mirror's source. Null if it is, or if the source has no ids that tell.</summary>
    /// <param name="isFinal">False if the link may only lead to the wrong cluster.</param>
    public static string? Compare(StoredMirror mirror, string clusterId, Guid topicId, out bool isFinal)
    {
        bool hasIds = mirror.SourceTopic != Guid.Empty && topicId != Guid.Empty;
        bool isOtherCluster = mirror.SourceCluster.Length > 0 && clusterId.Length > 0 && clusterId != mirror.SourceCluster;
        isFinal = !isOtherCluster;
        return hasIds && topicId == mirror.SourceTopic ? null
            : isOtherCluster ? "The link leads to another cluster than before. Correct its address, or reset the mirror."
            : hasIds ? $"'{mirror.Source}' was deleted and created again at the source."
            : null;
    }

    /// <summary>See <see cref="FollowerCheck{T}"/>.</summary>
    public static async Task RunAsync(IRemoteLog remote, IRemoteBroker broker, RemoteCluster cluster, List<Copier> copiers, CancellationToken ct)
    {
        List<Copier> asked = [], sound = [];
        copiers.ForEach(copier => copier.IsChecked = false);
        foreach (Copier copier in copiers)
        {
            if (Compare(copier.Mirror, cluster.ClusterId, copier.Target.TopicId, out bool isFinal) is { } other)
            {
                copier.Stall(isFinal ? MirroringState.Diverged : MirroringState.Waiting, isFinal ? $"{other} {Copier.ResetAdvice}" : other);
            }
            else if (copier.Target.LeaderEpoch >= 0 && copier.Target.LeaderEpoch < copier.LastEpoch)
            {
                // A former leader that has not heard of its successor would look like a shorter log.
                copier.Stall(
                    MirroringState.Waiting, "The source's leader has an older epoch than the copied records. If that lasts, reset the mirror.");
            }
            else if (copier.LastEpoch >= 0)
            {
                asked.Add(copier);
            }
            else
            {
                sound.Add(copier);
            }
        }
        IReadOnlyList<RemoteOffset>? ends =
            asked.Count == 0 ? null : await broker.FindEpochEndsAsync(asked.ConvertAll(c => c.Target with { Offset = c.LastEpoch!.Value }), ct);
        for (int i = 0; i < asked.Count; i++)
        {
            sound.AddRange(ends is null || Continues(asked[i], ends[i]) ? [asked[i]] : []);
        }
        LinkServices services = copiers[0].Services;
        await CompareRecordsAsync(broker, await SourceStarts.KeepSoundAsync(services, remote, sound, ct), services.Probe, ct);
    }

    // A source that comes back from a copy gives its new records the epoch and the offsets of the lost ones.
    private static async Task CompareRecordsAsync(IRemoteBroker broker, List<Copier> copiers, LogProbe probe, CancellationToken ct)
    {
        List<(Follower Follower, Fingerprint Print)> asked = [];
        foreach (Copier[] some in copiers.Chunk(16))
        {
            foreach ((Copier copier, Fingerprint? print) in some.Zip(await TaskWaits.AllAsync(some.Select(c => FindLastAsync(c, ct)))))
            {
                asked.AddRange(print is null ? [] : [(copier, print)]);
            }
        }

        // After a failback in place, the last epoch is -1 until the first copy. The log start is then the topic's own, not the source's.
        await CompareStartsAsync(broker, copiers.FindAll(static c => c.IsChecked && c.LastEpoch >= 0 && c.LogStart > 0), ct);

        // A mirror without a record whose log start is sound still has to compare its gap.
        asked.RemoveAll(static one => !one.Print.HasRecord && !one.Follower.IsChecked);
        asked.ForEach(static one => one.Follower.IsChecked = false);
        foreach (((Follower follower, Fingerprint print), Likeness found) in asked.Zip(await probe.CompareAsync(broker, asked, ct)))
        {
            Invariant.Check(!follower.IsChecked, "A mirror copies nothing while its last record is compared.", probe.Latch);
            if (found == Likeness.Other)
            {
                ((Copier)follower).Diverge(
                    $"The source has another record at offset {print.FirstOffset} or near it, so it has come back from a copy and lost records. "
                    + "Earlier offsets can differ too.");
            }

            // The fetch explains a shorter log. The source's new leader may only lack its high watermark.
            follower.IsChecked = found is Likeness.Same or Likeness.Removed or Likeness.Shorter;
        }
    }

    // A mirror that has followed a trim to its end has no record to compare. But a source that comes back from a copy has lost that trim too.
    // A new leader of Kafka may begin earlier as well, until its retention has caught up. So the mirror only waits.
    private static async Task CompareStartsAsync(IRemoteBroker broker, List<Copier> emptied, CancellationToken ct)
    {
        emptied.ForEach(static copier => copier.IsChecked = false);
        IReadOnlyList<RemoteOffset> starts =
            emptied.Count == 0 ? [] : await broker.FindOffsetsAsync(emptied.ConvertAll(static c => c.Target), isEarliest: true, ct);
        foreach ((Copier copier, RemoteOffset start) in emptied.Zip(starts))
        {
            copier.IsChecked = start.Problem is null && start.Offset >= copier.LogStart;
            if (!copier.IsChecked)
            {
                copier.Stall(
                    MirroringState.Waiting,
                    start.Problem ?? $"The source has records below offset {copier.LogStart}, which were deleted. If that lasts, reset the mirror.");
            }
        }
    }

    // Returns null if there is nothing to compare, or not yet. A copier that has no record counts as checked so far.
    private static async Task<Fingerprint?> FindLastAsync(Copier copier, CancellationToken ct)
    {
        var log = copier.Writer.Describe();
        if (log.HighWatermark < log.LogEndOffset)
        {
            if (copier.Failures >= QuietRetries)
            {
                copier.Stall(MirroringState.Waiting, "This cluster cannot store the records now. Check its health.");
            }
            return null;
        }
        try
        {
            Fingerprint? last = await copier.Services.Probe.FindLastAsync(copier.Writer, ct);
            copier.IsChecked = last is not { HasRecord: true };
            return last;
        }
        catch (Exception e) when (e is BrokerException or IOException)
        {
            copier.Stall(MirroringState.Waiting, $"The mirror cannot read its last record, to compare it with the source. {e.Message}");
            return null;
        }
    }

    private static bool Continues(Copier copier, RemoteOffset end)
    {
        if (end.Problem is not null || end.Offset < 0)
        {
            copier.Stall(
                MirroringState.Waiting, end.Problem ?? "The source does not know the epoch of the copied records. If that lasts, reset the mirror.");
            return false;
        }
        if (end.Offset < copier.LogEnd || (end.Epoch >= 0 && end.Epoch != copier.LastEpoch))
        {
            // A new replica of Kafka learns its epochs from the batches that are left.
            string reason = end.Offset >= copier.LogEnd && copier.Writer.Config.CleanupPolicy.HasFlag(CleanupPolicy.Compact)
                ? $"Either the source has lost copied records, or compaction has emptied their epoch {copier.LastEpoch} and the partition has moved."
                : "The source has lost copied records.";
            copier.Diverge($"{reason} Its epoch {end.Epoch} ends at offset {end.Offset}, and the mirror at {copier.LogEnd}.");
            return false;
        }
        return true;
    }
}
