using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Cluster;

/// <summary>
/// The session of a unified server whose metadata other processes can reach. It keeps them out while the server renews it. If another process ends the
/// session, the server must end too.
/// </summary>
internal sealed class SoleSession : IRenewedSession, IAsyncDisposable
{
    private readonly ISessionStore _store;
    private readonly ClusterMembership _times;
    private readonly Guid _incarnation;
    private readonly TimeProvider _clock;
    private readonly Action<Exception> _fail;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _renewing;
    private long _renewedAt;

    /// <summary>Starts to renew a registered session.</summary>
    public SoleSession(
        ISessionStore store, ClusterMembership times, Guid incarnation, long registeredAt, TimeProvider clock, BackgroundLoops loops,
        Action<Exception> fail, ILogger logger)
    {
        (_store, _times, _incarnation, _renewedAt, _clock, _fail, _logger) = (store, times, incarnation, registeredAt, clock, fail, logger);
        _renewing = loops.RepeatAsync(BackgroundLoop.SessionRenewal, () => times.RenewInterval, RenewAsync, _stop.Token);
    }

    /// <summary>True while the session cannot have expired.</summary>
    public bool IsSure => SinceRenewal < _times.SessionTimeToLive;

    /// <summary>Time since the last successful renewal was sent.</summary>
    public TimeSpan SinceRenewal => _clock.GetElapsedTime(Interlocked.Read(ref _renewedAt));

    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        await _renewing;
        _stop.Dispose();
    }

    private async Task RenewAsync(CancellationToken ct)
    {
        long sent = _clock.GetTimestamp();
        try
        {
            SessionRenewal renewal = await _store.RenewSessionAsync(_incarnation, _times.SessionTimeToLive, SessionReport.None, ct);
            if (renewal.Outcome == RenewalOutcome.Ended)
            {
                _fail(new SupersededException(
                    "Another process has taken over the metadata of this unified server, because the server did not renew its session. This server ends."));
                return;
            }
            Interlocked.Exchange(ref _renewedAt, sent);
        }
        catch (IOException e)
        {
            Log.RenewalUnanswered(_logger, e.Message);
        }
    }
}
