using StreamHouse.Broker.Metadata;
using StreamHouse.Client;

namespace StreamHouse.Broker.Mirroring.Following;

/// <summary>
/// Stores the reports of this process's followers, so that every server can show them, and logs their troubles. For the keeper only.
/// </summary>
internal sealed class ReportKeeper(LinkServices services)
{
    // Leaders move all the time. Only a longer wait is worth a line in the log.
    private static readonly TimeSpan WaitLogged = TimeSpan.FromSeconds(5);

    private Dictionary<Follower, MirroringState> _stored = [];
    private Dictionary<(string Topic, string Link), (long Since, MirroringState? Logged)> _troubles = [];
    private long _storedAt = services.Clock.GetTimestamp();

    public async Task StoreAsync(IReadOnlyList<Follower> followers, CancellationToken ct)
    {
        DateTimeOffset now = services.Clock.GetUtcNow();
        List<(Follower Follower, LinkReport Report)> reports = [.. followers.Select(f => (f, f.Report with { ReportedAt = now }))];
        LogTroubles(reports);
        if (services.Clock.GetElapsedTime(_storedAt) < services.Options.SyncInterval
            && reports.TrueForAll(r => _stored.GetValueOrDefault(r.Follower, MirroringState.Starting) == r.Report.State))
        {
            return;
        }
        _storedAt = services.Clock.GetTimestamp();
        foreach (IGrouping<Guid, LinkReport> held in reports.GroupBy(r => r.Follower.Writer.Holder, r => r.Report))
        {
            await services.Metadata.StoreLinkProgressAsync(held.Key, [.. held], [], ct);
        }
        _stored = reports.ToDictionary(r => r.Follower, r => r.Report.State);
    }

    private void LogTroubles(List<(Follower Follower, LinkReport Report)> reports)
    {
        Dictionary<(string, string), (long, MirroringState?)> troubles = [];
        foreach (IGrouping<(string Topic, string Link), LinkReport> link in reports.GroupBy(
            r => (r.Follower.Writer.Topic, r.Report.Link), r => r.Report))
        {
            LinkReport worst = link.MaxBy(r => r.State)!;
            (long since, MirroringState? logged) = _troubles.GetValueOrDefault(link.Key, (services.Clock.GetTimestamp(), null));
            if (worst.State == MirroringState.Copying)
            {
                if (logged is not null)
                {
                    Log.Resumed(services.Logger, link.Key.Topic, link.Key.Link);
                }
                continue;
            }
            if (worst.Problem is not null && logged != worst.State
                && (Follower.IsStop(worst.State) || services.Clock.GetElapsedTime(since) >= WaitLogged))
            {
                logged = worst.State;
                Log.Stalled(services.Logger, link.Key.Topic, link.Key.Link, worst.State, worst.Problem);
            }
            troubles[link.Key] = (since, logged);
        }
        _troubles = troubles;
    }
}
