using System.Collections.Concurrent;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>
/// Tells whether any group needs records that a source has deleted before they were copied. Kafka Streams deletes what it has processed twice a
/// minute, so a short outage is enough. Thread-safe.
/// </summary>
internal sealed class SourceReaders(LinkServices services)
{
    private readonly ConcurrentDictionary<string, Reading> _last = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The number of links with a reading.</summary>
    public int Count => _last.Count;

    /// <summary>Forgets the readings of links that have no copier here any more.</summary>
    public void KeepOnly(IReadOnlyList<Copier> copiers)
    {
        foreach (string link in _last.Keys.Except(copiers.Select(static copier => copier.Mirror.Link), StringComparer.OrdinalIgnoreCase))
        {
            _last.TryRemove(link, out _);
        }
    }

    /// <summary>Whether groups of the source read a partition, and they and all local ones have reached an offset.</summary>
    /// <param name="mirror">The mirror.</param>
    /// <param name="number">The partition.</param>
    /// <param name="offset">The offset.</param>
    /// <param name="since">A timestamp of the clock. A reading that began later serves all partitions of the link.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <exception cref="LinkException">The groups cannot be read.</exception>
    public async Task<bool> HavePassedAsync(StoredMirror mirror, int number, long offset, long since, CancellationToken ct)
    {
        if (mirror.Groups.Length == 0)
        {
            return false;
        }
        if (!_last.TryGetValue(mirror.Link, out Reading? last) || last.BeganAt <= since || !last.Mirrors.Exists(m => m.Topic == mirror.Topic))
        {
            long beganAt = services.Clock.GetTimestamp();
            List<StoredMirror> mirrors =
                [mirror, .. services.Book.Rows.Mirrors.Where(m => m.Link == mirror.Link && m.Topic != mirror.Topic && m.Phase != MirrorPhase.Promoted)];
            SourceGroups read = await SourceGroups.ReadAsync(services, services.Ports.Links[mirror.Link], mirrors, ct);
            _last[mirror.Link] = last = new Reading(mirrors, read, beganAt);
        }
        (SourceGroups groups, TopicPartition partition) = (last.Groups, new(mirror.Topic, number));
        if (groups.Unread.TryGetValue(mirror.Topic, out string? failure))
        {
            throw new LinkException($"The source has deleted records that were not copied, and a group may need them. {failure}");
        }
        List<CopiedOffset> there = groups.Offsets.FindAll(o => o.Partition == partition && o.Offset >= 0);
        return groups.Problem is null && there.Count > 0 && there.TrueForAll(o => o.Offset >= offset)
            && groups.Stored.TrueForAll(o => o.Partition != partition || o.Offset >= offset || Follows(o));

        // A group that has committed here keeps that offset, wherever it is at the source.
        bool Follows(CommittedOffset here) => here.Origin != OffsetOrigin.Local && there.Exists(t => t.Group == groups.Prefix + here.Group);
    }

    private sealed record Reading(List<StoredMirror> Mirrors, SourceGroups Groups, long BeganAt);
}
