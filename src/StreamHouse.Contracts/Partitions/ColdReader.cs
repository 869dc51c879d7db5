using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Partitions;

/// <summary>
/// A connection whose client may be sent to a cold server. A client that returns without progress cannot reach that server, or ignores the hint.
/// It is then served here for a while. One fetch at a time.
/// </summary>
/// <param name="endpoint">The client's listener, as a key of a session's endpoints.</param>
public sealed class ColdReader(string endpoint)
{
    // Clients return at once while their metadata lacks the cold server.
    private const int TriesMax = 3;
    private const int PartitionsMax = 10_000;

    private static readonly TimeSpan QuickReturn = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StayMin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StayMax = TimeSpan.FromMinutes(5);

    private Dictionary<TopicPartition, Attempt>? _attempts;

    /// <summary>The client's listener.</summary>
    public string Endpoint => endpoint;

    /// <summary>The client's zone. Empty if it has named none.</summary>
    public string Zone { get; set; } = "";

    /// <summary>Notes a redirect. Returns false if the client must be served here instead. Each such stay is twice as long as the last one.</summary>
    internal bool TrySendAway(TopicPartition partition, long offset, TimeProvider clock)
    {
        _attempts = _attempts is { Count: < PartitionsMax } ? _attempts : [];
        Attempt last = _attempts.GetValueOrDefault(partition);
        TimeSpan elapsed = clock.GetElapsedTime(last.At);
        if (last is { Tries: 0, Stay.Ticks: > 0 } && elapsed < last.Stay)
        {
            return false;
        }
        int tries = last.Offset == offset ? last.Tries : 0;
        bool hasFailed = tries >= TriesMax || (tries > 0 && elapsed >= QuickReturn);
        _attempts[partition] = hasFailed
            ? new Attempt(offset, 0, clock.GetTimestamp(), TimeSpan.FromTicks(Math.Clamp(2 * last.Stay.Ticks, StayMin.Ticks, StayMax.Ticks)))
            : new Attempt(offset, tries + 1, clock.GetTimestamp(), last.Stay);
        return !hasFailed;
    }

    /// <summary>The redirects of a partition at one offset. With 0 tries, a stay has begun.</summary>
    private readonly record struct Attempt(long Offset, int Tries, long At, TimeSpan Stay);
}
