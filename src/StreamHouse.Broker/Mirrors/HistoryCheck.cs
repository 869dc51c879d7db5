using StreamHouse.Broker.Links;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirrors;

/// <summary>Checks that a source still has the records that its mirror has copied. Otherwise the mirror would join two histories.</summary>
internal static class HistoryCheck
{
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

    /// <summary>See <see cref="Following.FollowerCheck{T}"/>.</summary>
    public static async Task RunAsync(IRemoteLog remote, IRemoteBroker broker, RemoteCluster cluster, List<Copier> copiers, CancellationToken ct)
    {
        List<Copier> asked = [];
        foreach (Copier copier in copiers)
        {
            if (Compare(copier.Mirror, cluster.ClusterId, copier.Target.TopicId, out bool isFinal) is { } other)
            {
                copier.Stall(isFinal ? MirrorState.Diverged : MirrorState.Waiting, isFinal ? $"{other} {Copier.ResetAdvice}" : other);
            }
            else if (copier.Target.LeaderEpoch >= 0 && copier.Target.LeaderEpoch < copier.LastEpoch)
            {
                // A former leader that has not heard of its successor would look like a shorter log.
                copier.Stall(MirrorState.Waiting, "The source's leader has an older epoch than the copied records. If that lasts, reset the mirror.");
            }
            else if (copier.LastEpoch >= 0)
            {
                asked.Add(copier);
            }
            else
            {
                copier.IsChecked = true;
            }
        }
        IReadOnlyList<RemoteOffset>? ends =
            asked.Count == 0 ? null : await broker.FindEpochEndsAsync(asked.ConvertAll(c => c.Target with { Offset = c.LastEpoch!.Value }), ct);
        for (int i = 0; i < asked.Count; i++)
        {
            asked[i].IsChecked = ends is null || Continues(asked[i], ends[i]);
        }
    }

    private static bool Continues(Copier copier, RemoteOffset end)
    {
        if (end.Problem is not null || end.Offset < 0)
        {
            copier.Stall(
                MirrorState.Waiting, end.Problem ?? "The source does not know the epoch of the copied records. If that lasts, reset the mirror.");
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
