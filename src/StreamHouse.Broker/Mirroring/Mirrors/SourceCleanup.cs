using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>
/// Asks a source how it treats tombstones. After a pause or an outage, the records arrive before the mirror's settings have followed. The copiers of
/// a topic share it. Thread-safe.
/// </summary>
internal sealed class SourceCleanup(StoredMirror mirror, LinkServices services)
{
    private volatile Answer? _last;

    /// <summary>Returns the mirror's settings with the source's <c>cleanup.policy</c> and <c>delete.retention.ms</c>.</summary>
    public async Task<TopicConfig> ReadAsync(TopicConfig local, CancellationToken ct)
    {
        if (_last is not { } last || services.Clock.GetElapsedTime(last.At) >= services.Options.SyncInterval)
        {
            IReadOnlyDictionary<string, string>? settings = await services.Ports.Links[mirror.Link].ReadSettingsAsync(mirror.Source, ct);
            _last = last = new Answer(settings, services.Clock.GetTimestamp());
        }
        return local.Apply(FollowedSettings.Compare(local, last.Settings).FindAll(static c => c.Name is "cleanup.policy" or "delete.retention.ms"));
    }

    private sealed record Answer(IReadOnlyDictionary<string, string>? Settings, long At);
}
