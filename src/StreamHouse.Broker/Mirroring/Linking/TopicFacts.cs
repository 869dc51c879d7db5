using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Linking;

/// <summary>Reads the <see cref="LinkFacts"/> of a topic. Once the book is read, an ordinary topic costs only links a query.</summary>
internal static class TopicFacts
{
    public static async Task<IReadOnlyDictionary<string, string>> ReadAsync(
        LinkServices services, TopicDescription topic, bool isForLink, CancellationToken ct)
    {
        SortedDictionary<string, string> facts = new(StringComparer.Ordinal);
        if (isForLink)
        {
            facts[LinkFacts.Partitions] = FactText.Of(topic.Partitions);
        }
        if (topic.Splits is { } splits)
        {
            facts[LinkFacts.SplitOffsets] = FactText.Of(splits.Children.Select(long[] (split) => [split.Child, split.SplitOffset ?? -1]));
        }
        if (topic.Config.IsSealed && await services.Metadata.ReadFinalOffsetsAsync(topic.Id, ct) is { } final)
        {
            facts[LinkFacts.FinalOffsets] = FactText.Of(final.OrderBy(end => end.Key).Select(long[] (end) => [end.Key, end.Value]));
            facts[LinkFacts.FinalPartitions] = FactText.Of(topic.Partitions);
        }
        if (isForLink && await ReadStartsAsync(services, topic, ct) is { } settings && settings.TryGetValue(ServerStarts.Name, out string? starts))
        {
            facts[LinkFacts.Starts] = starts;
            facts[LinkFacts.StartsVersion] = settings.GetValueOrDefault(ServerStarts.VersionName, "0");
        }
        if (topic.Config.Merge == MergeKind.None && services.Book.IsRead && services.Book.FindMirror(topic.Id) is null)
        {
            return facts;
        }
        try
        {
            await services.Book.ReadAsync(ct);
        }
        catch (IOException) when (!services.Book.IsRead && services.Ports.Links.Count == 0)
        {
            // The settings of an ordinary topic must not depend on the metadata.
            return facts;
        }
        if (services.Book.FindRegion(topic.Id) is { } region)
        {
            facts[LinkFacts.Replica] = region.IsOutdated ? LinkFacts.Outdated : FactText.Of(region.Replica);
            facts[LinkFacts.Removed] = string.Join(',', region.Removed);
        }
        if (services.Book.FindMirror(topic.Id) is { } mirror)
        {
            facts[LinkFacts.MirrorOf] = mirror.SourceTopic.ToString("D");
            facts[LinkFacts.Generation] = FactText.Of(mirror.Generation);
            if (mirror.PromotedAt is { } at && (await services.Metadata.ReadLinkProgressAsync(topic.Id, ct)).Promotions is var promoted
                && promoted.Count == mirror.PromotedPartitions)
            {
                facts[LinkFacts.PromotedOffsets] = FactText.Of(promoted.Select(long[] (p) => [p.Partition.Partition, p.Offset, p.SourceEpoch]));
                facts[LinkFacts.PromotedAt] = FactText.Of(at.ToUnixTimeMilliseconds());
                if (isForLink && ServerStarts.StartOf(mirror.SourceStart) is { } start)
                {
                    facts[LinkFacts.PromotedStart] = start;
                }
            }
        }
        return facts;
    }

    private static async Task<IReadOnlyDictionary<string, string>?> ReadStartsAsync(LinkServices services, TopicDescription topic, CancellationToken ct)
    {
        try
        {
            return await StoredStarts.ReadAsync(services.Metadata, ct);
        }
        catch (IOException) when (!topic.Config.CleanupPolicy.HasFlag(CleanupPolicy.Compact))
        {
            // Only the mirror of a compacted topic has to wait for the starts.
            return null;
        }
    }
}
