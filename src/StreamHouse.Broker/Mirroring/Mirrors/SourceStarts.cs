using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>
/// Follows the <see cref="ServerStarts"/> of a source, because compaction can remove the record by which a mirror would notice a copy of it. Without
/// compaction the records decide, so that a copy which has lost none of them stops no mirror.
/// </summary>
internal static class SourceStarts
{
    private const string Divergence = "The source has come back from a copy. It is compacted, so its records cannot show what it has lost.";
    private const int TopicsAtOnce = 16;

    /// <summary>Notes the source's last start in the mirror's row, or that the source has another history.</summary>
    /// <param name="services">What all links share.</param>
    /// <param name="before">The row as it was before the settings were read. A later row may know a start that they lack.</param>
    /// <param name="settings">The source's settings and facts.</param>
    /// <param name="beginsEpoch">Whether records of a new epoch may follow. A compacted mirror then needs a mark from after that epoch began.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <returns>Whether the mirror may copy the records of that start.</returns>
    public static async Task<bool> FollowAsync(
        LinkServices services, StoredMirror before, IReadOnlyDictionary<string, string>? settings, bool beginsEpoch, CancellationToken ct)
    {
        string? chain = settings?.GetValueOrDefault(LinkFacts.Starts);
        if (FindLast(settings) is not { } last)
        {
            return true;
        }
        bool isCompacted = IsCompacted(services, before, settings);
        string? mark = isCompacted && services.KnowsMarks() ? ServerStarts.FindMark(chain, settings!.GetValueOrDefault(LinkFacts.StartsVersion)) : last;
        await services.Book.ChangeMirrorAsync(before.Topic, Follow, ct);
        return services.Book.FindMirror(before.Topic) is { Divergence: null, SourceStart: var stored }
            && ServerStarts.StartOf(stored) == last && ServerStarts.Later(stored, mark) == stored;

        StoredMirror Follow(StoredMirror row)
        {
            bool isSame = (row.Generation, row.SourceStart) == (before.Generation, before.SourceStart);
            if (!isSame || row.Phase == MirrorPhase.Promoted || row.Divergence is not null)
            {
                return row;
            }
            if (isCompacted && ServerStarts.Contradicts(chain, row.SourceStart))
            {
                return row with { Divergence = Divergence };
            }

            // Many changes raise the source's version. The row follows it only for a new epoch.
            return ServerStarts.StartOf(row.SourceStart) != last ? row with { SourceStart = mark }
                : beginsEpoch || row.SourceStart == last ? row with { SourceStart = ServerStarts.Later(row.SourceStart, mark) }
                : row;
        }
    }

    /// <summary>Returns the start that a mirror remembers.</summary>
    public static string? FindLast(IReadOnlyDictionary<string, string>? settings) =>
        ServerStarts.FindLast(settings?.GetValueOrDefault(LinkFacts.Starts));

    /// <summary>Returns the copiers that may go on. The fetcher checks the others again later.</summary>
    public static async Task<List<Copier>> KeepSoundAsync(LinkServices services, IRemoteLog remote, List<Copier> copiers, CancellationToken ct)
    {
        List<Copier> sound = [.. copiers];
        IEnumerable<Copier[]> topics = copiers
            .Where(static copier => copier.Mirror.SourceStart is not null)
            .GroupBy(static copier => copier.Mirror.Topic, static (_, topic) => topic.ToArray());
        foreach (Copier[][] some in topics.Chunk(TopicsAtOnce))
        {
            bool[] verdicts = await TaskWaits.AllAsync(some.Select(topic => CheckAsync(services, remote, topic, ct)));
            HashSet<Copier> doubted = [.. some.Where((_, i) => !verdicts[i]).SelectMany(static topic => topic)];
            sound.RemoveAll(doubted.Contains);
        }
        return sound;
    }

    private static async Task<bool> CheckAsync(LinkServices services, IRemoteLog remote, Copier[] topic, CancellationToken ct)
    {
        StoredMirror before = services.Book.FindMirror(topic[0].Mirror.Topic) ?? topic[0].Mirror;
        try
        {
            IReadOnlyDictionary<string, string>? settings = await remote.ReadSettingsAsync(before.Source, ct);

            // After a pause or an outage, the records would arrive before the steward has read their masks.
            await services.FollowMasksAsync(services.Catalog.Find(before.Topic)?.Name, before.Link, settings, ct);
            return await FollowAsync(services, before, settings, beginsEpoch: true, ct);
        }
        catch (IOException) when (!IsCompacted(services, before, settings: null))
        {
            return true;
        }
        catch (Exception e) when (e is IOException or BrokerException)
        {
            string problem = $"The mirror cannot check the history and the masks of its source. {e.Message}";
            Array.ForEach(topic, copier => copier.Stall(MirroringState.Waiting, problem));
            return false;
        }
    }

    private static bool IsCompacted(LinkServices services, StoredMirror mirror, IReadOnlyDictionary<string, string>? settings) =>
        services.Catalog.Find(mirror.Topic)?.Config.CleanupPolicy.HasFlag(CleanupPolicy.Compact) == true
        || settings?.GetValueOrDefault("cleanup.policy")?.Contains("compact", StringComparison.Ordinal) == true;
}
