using System.Collections.Concurrent;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Mirroring.Following;

/// <summary>The readers of all links, for followers of one kind. Only the keeper adds followers.</summary>
internal sealed class LinkReaders<T>(FollowerCheck<T> check, LinkServices services)
    where T : Follower
{
    private readonly ConcurrentDictionary<string, LinkReader<T>> _readers = new(StringComparer.OrdinalIgnoreCase);

    // In the order of their creation, so that a simulation wakes them in the same order in each run.
    private readonly List<LinkReader<T>> _ordered = [];

    public long ReceivedBytes(string link) => _readers.GetValueOrDefault(link)?.ReceivedBytes ?? 0;

    public void Add(T follower, CancellationToken ct)
    {
        Invariant.Check(!follower.IsChecked && follower.Failures == 0, "Only a new follower joins a reader.", services.Loops.Latch);
        string link = follower.Report.Link;
        if (!services.Ports.Links.TryGetValue(link, out IRemoteLog? remote))
        {
            follower.Stall(MirroringState.Waiting, LinkServices.ExplainMissing(link));
            return;
        }
        if (!_readers.TryGetValue(link, out LinkReader<T>? reader))
        {
            _ordered.Add(_readers[link] = reader = new LinkReader<T>(remote, check, services));
            _ = services.Start(reader.RunAsync, ct);
        }
        reader.Add(follower);
    }

    /// <summary>See <see cref="LinkReader{T}.Wake"/>.</summary>
    public void Wake() => _ordered.ForEach(static reader => reader.Wake());
}
