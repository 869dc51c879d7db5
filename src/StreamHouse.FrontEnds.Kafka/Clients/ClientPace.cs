using StreamHouse.FrontEnds.Kafka.Logins;
using StreamHouse.Kafka;
using StreamHouse.Services.Security.Limits;

namespace StreamHouse.FrontEnds.Kafka.Clients;

/// <summary>
/// Tells when a connection may start its next request. As in Kafka, a request beyond a quota is served, its response names the pause, and the server
/// reads nothing more until that has passed. Thread-safe, except for <see cref="MustWait"/>, which only the read loop calls.
/// </summary>
internal sealed class ClientPace(KafkaLogin login, FailureBrake brake, TimeProvider clock)
{
    // A waiting connection notices a changed quota after this time.
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    // Timestamps, or 0.
    private long _throttledUntil;
    private long _brakedUntil;
    private bool _hasProduced;
    private bool _hasFetched;
    private bool _hasLoggedIn;

    /// <summary>The pause that a response must name now.</summary>
    public int ThrottleTimeMs => (int)Math.Ceiling(TimeUntil(Volatile.Read(ref _throttledUntil)).TotalMilliseconds);

    /// <summary>Counts an amount against the client's quota.</summary>
    public void Charge(QuotaKind kind, double amount) => Extend(ref _throttledUntil, login.Payer?.Charge(kind, amount) ?? TimeSpan.Zero);

    /// <summary>Counts the time that a thread has spent on a request since a timestamp.</summary>
    public void ChargeTimeSince(long began)
    {
        if (login.Payer is { } caller && caller.HasQuota(QuotaKind.RequestTime))
        {
            Extend(ref _throttledUntil, caller.ChargeTime(clock.GetElapsedTime(began)));
        }
    }

    /// <summary>Counts a request that has failed.</summary>
    public void NoteFailure() => Extend(ref _brakedUntil, brake.NoteFailure());

    /// <summary>Whether the next request must wait.</summary>
    public bool MustWait(ApiKey api)
    {
        // A new connection inherits the debt of its client. Otherwise a client could escape its quota by connecting again.
        if (api == ApiKey.Produce && !_hasProduced)
        {
            _hasProduced = true;
            Charge(QuotaKind.ProducedBytes, 0);
        }
        else if (api is ApiKey.Fetch or ApiKey.ShareFetch && !_hasFetched)
        {
            _hasFetched = true;
            Charge(QuotaKind.FetchedBytes, 0);
        }
        if (!_hasLoggedIn && login.Caller is not null)
        {
            _hasLoggedIn = true;
            Charge(QuotaKind.RequestTime, 0);
        }
        return Pause() > TimeSpan.Zero;
    }

    /// <summary>Waits until the next request may start, or <paramref name="ct"/> is cancelled.</summary>
    public async Task WaitAsync(CancellationToken ct)
    {
        while (!ct.IsCancellationRequested && Pause() is { Ticks: > 0 } pause)
        {
            // Timers count whole milliseconds.
            TimeSpan wait = pause < Slice ? TimeSpan.FromMilliseconds(Math.Ceiling(pause.TotalMilliseconds)) : Slice;
            await Task.Delay(wait, clock, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (login.Payer is { } caller && QuotaKind.OfClients.All(kind => caller.DebtOf(kind) == TimeSpan.Zero))
            {
                Volatile.Write(ref _throttledUntil, 0);
            }
        }
    }

    private TimeSpan Pause() => TimeUntil(Math.Max(Volatile.Read(ref _throttledUntil), Volatile.Read(ref _brakedUntil)));

    private TimeSpan TimeUntil(long timestamp) =>
        timestamp != 0 && clock.GetTimestamp() is long now && now < timestamp ? clock.GetElapsedTime(now, timestamp) : TimeSpan.Zero;

    private void Extend(ref long until, TimeSpan pause)
    {
        if (pause > TimeSpan.Zero)
        {
            lock (_lock)
            {
                Volatile.Write(ref until, Math.Max(until, clock.GetTimestamp() + (long)(pause.TotalSeconds * clock.TimestampFrequency)));
            }
        }
    }
}
