using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Regions;

/// <summary>What another region says about its copy of an active-active topic.</summary>
/// <param name="State"><see cref="MirroringState.Copying"/> if its records may be merged.</param>
/// <param name="Problem">Why not.</param>
/// <param name="Replica">Its replica id.</param>
/// <param name="HasSameRegions">Whether it names the same regions.</param>
internal sealed record PeerFacts(MirroringState State, string? Problem, long Replica = 0, bool HasSameRegions = false)
{
    /// <summary>Compares the two copies.</summary>
    /// <param name="topic">The local topic.</param>
    /// <param name="row">Its row.</param>
    /// <param name="own">This region's name.</param>
    /// <param name="remote">The other region's topic.</param>
    /// <param name="settings">Its settings and facts.</param>
    public static PeerFacts Judge(
        TopicDescription topic, StoredRegion row, string own, RemoteTopic remote, IReadOnlyDictionary<string, string> settings)
    {
        string[] regions =
            [.. TopicSetting.Items(settings.GetValueOrDefault(TopicConfig.RegionsName, "").ToLowerInvariant()).Order(StringComparer.Ordinal)];
        string? problem = Differs(TopicConfig.MergeName) ?? Differs(TopicConfig.PartitionerName) ?? FindMismatch() ?? FindLostHistory();
        if (problem is not null)
        {
            return new PeerFacts(MirroringState.Failed, problem);
        }
        return FactText.ReadNumber(settings, LinkFacts.Replica) is { } replica and not 0
            ? new PeerFacts(MirroringState.Copying, null, replica, regions.SequenceEqual(topic.Config.Regions))
            : new PeerFacts(MirroringState.Waiting, "The other region has not opened the topic yet.");

        string? FindMismatch()
        {
            if (remote.Id == topic.Id.Value)
            {
                return "The link leads to this cluster, or to a copy of it. Each region needs a topic of its own.";
            }
            if (remote.Leaders.Count != topic.Partitions)
            {
                return $"The other region's topic has {remote.Leaders.Count} partitions, but this one {topic.Partitions}.";
            }
            return regions.Contains(own) ? null : $"The other region's {TopicConfig.RegionsName} does not name '{own}'.";
        }

        string? FindLostHistory()
        {
            const string Rejoin = "Delete the topic there and create it again, and the other regions fill it.";
            if (row.IsOutdated)
            {
                return "This region was restored from a copy older than delete.retention.ms. Delete the topic and create it again.";
            }
            if (settings.GetValueOrDefault(LinkFacts.Replica) == LinkFacts.Outdated)
            {
                return $"The other region was restored from an old copy. {Rejoin}";
            }
            if (row.Removed.Contains(remote.Id.ToString("D")))
            {
                return $"The other region was removed before, so it may have deleted keys. {Rejoin}";
            }
            bool wasRemoved = settings.GetValueOrDefault(LinkFacts.Removed, "").Contains(topic.Id.ToString(), StringComparison.Ordinal);
            return wasRemoved ? "This region was removed before, so it may have deleted keys. Delete the topic and create it again." : null;
        }

        string? Differs(string name) => settings.GetValueOrDefault(name) is var theirs && theirs == topic.Config[name] ? null
            : $"The other region has {name}={theirs ?? "nothing"}, but this one {topic.Config[name]}.";
    }
}

/// <summary>The two replicas that a position belongs to. If either changes, the link reads from the start.</summary>
internal readonly record struct PositionOwner(long Reader, long Source)
{
    /// <summary>The beginning of a <see cref="PositionNote"/>.</summary>
    public override string ToString() => FactText.Of([[Reader, Source]]);
}
