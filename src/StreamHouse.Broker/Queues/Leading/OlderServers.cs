using System.Collections.Immutable;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>
/// Remembers the servers that read only pages of version 1. One that has stopped can start again with the same program, so it counts until it
/// returns upgraded. If it holds no replicas, it counts for an hour. Thread-safe.
/// </summary>
internal sealed class OlderServers(TimeProvider clock)
{
    private static readonly TimeSpan Memory = TimeSpan.FromHours(1);

    private ImmutableDictionary<string, long> _lastSeen = ImmutableDictionary<string, long>.Empty;
    private IClusterView? _viewWithoutOlder;

    /// <summary>Takes note of a view, and names an older server. Null if there is none.</summary>
    public string? Find(IClusterView? view)
    {
        if (view is null || ReferenceEquals(view, _viewWithoutOlder))
        {
            return null;
        }
        ImmutableInterlocked.Update(ref _lastSeen, Follow, view);
        string? older = _lastSeen.Keys.Min(StringComparer.Ordinal);
        _viewWithoutOlder = older is null ? view : null;
        return older;
    }

    private ImmutableDictionary<string, long> Follow(ImmutableDictionary<string, long> known, IClusterView view)
    {
        foreach ((string name, long seenAt) in known)
        {
            known = clock.GetElapsedTime(seenAt) > Memory && view.Holders.All(holder => holder.AgentId != name) ? known.Remove(name) : known;
        }
        foreach (ClusterNode node in view.Nodes)
        {
            bool isOlder = Version.TryParse(node.Session.Version, out Version? version) && version is { Major: 0, Minor: < 7 };
            known = isOlder ? known.SetItem(node.AgentId, clock.GetTimestamp()) : known.Remove(node.AgentId);
        }
        return known;
    }
}
