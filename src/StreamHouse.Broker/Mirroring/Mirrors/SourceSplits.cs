using System.Collections.Immutable;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>Gives a mirror the splits of its source, so that groups read each key in order there too.</summary>
internal static class SourceSplits
{
    /// <summary>Reads the splits from a source's settings and facts. Null if it has none, or if they make no sense.</summary>
    /// <param name="settings">The settings and facts.</param>
    /// <param name="known">The splits that the mirror has. They keep their times.</param>
    /// <param name="now">The time of the others.</param>
    public static TopicSplits? Read(IReadOnlyDictionary<string, string>? settings, TopicSplits? known, DateTimeOffset now)
    {
        if (settings is null || KeyPartitioner.FindHash(settings.GetValueOrDefault(TopicConfig.PartitionerName)) is not { } hash
            || FactText.ReadRows(settings, LinkFacts.SplitOffsets, columns: 2) is not { Count: > 0 } rows
            || rows.Keys.Min() is not (> 0 and < 1 << 20))
        {
            return null;
        }
        ImmutableArray<PartitionSplit>.Builder children = ImmutableArray.CreateBuilder<PartitionSplit>(rows.Count);
        for (int parents = (int)rows.Keys.Min(); children.Count < rows.Count; parents *= 2)
        {
            for (int parent = 0; parent < parents; parent++)
            {
                if (rows.GetValueOrDefault(parents + parent) is not [_, long offset])
                {
                    return null;
                }
                PartitionSplit? before = known?.Of(parents + parent);
                children.Add(new PartitionSplit(
                    parents + parent, parent, before?.StartedAt ?? now, offset < 0 ? null : offset, offset < 0 ? null : before?.OpenedAt ?? now));
            }
        }
        return new TopicSplits(hash, children.ToImmutable());
    }

    /// <summary>Whether the facts cover all partitions. They may come from a server that has not heard of the last split.</summary>
    public static bool Cover(IReadOnlyDictionary<string, string>? settings, int partitions) =>
        (FactText.ReadNumber(settings, LinkFacts.Partitions) ?? partitions) >= partitions;

    /// <summary>Stores the splits that a mirror lacks, together with their partitions.</summary>
    public static Task FollowAsync(
        LinkServices services, TopicAdmin topics, TopicId mirror, IReadOnlyDictionary<string, string>? settings, CancellationToken ct)
    {
        TopicSplits? known = services.Catalog.Find(mirror)?.Splits;
        if (Read(settings, known, services.Clock.GetUtcNow()) is not { } splits || splits.Equals(known) || known?.IsContinuedBy(splits) == false)
        {
            return Task.CompletedTask;
        }
        int count = splits.Children[^1].Child + 1;
        return topics.ChangeSplitsAsync(
            mirror,
            present => services.Metadata.CopySplitsAsync(
                mirror, splits, count > present.Partitions ? topics.PlanAdded(present, count, lists: null) : null, CancellationToken.None),
            ct);
    }
}
