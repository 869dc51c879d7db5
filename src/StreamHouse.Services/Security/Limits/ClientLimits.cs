using System.Net;
using StreamHouse.Contracts;

namespace StreamHouse.Services.Security.Limits;

/// <summary>Counts what the clients of this server use, against their quotas and <see cref="LimitOptions"/>. Thread-safe.</summary>
internal sealed class ClientLimits(Func<QuotaIndex> quotas, LimitOptions options, SecurityMetrics metrics, TimeProvider clock)
{
    private const double ConnectionBurstSeconds = 20;

    private static readonly TimeSpan ConnectionWaitMax = TimeSpan.FromSeconds(1);

    private readonly RateTable<QuotaBucket> _used = new(clock);
    private readonly RateTable<(IPAddress Machine, double Rate)> _connections = new(clock);
    private readonly RateTable<IPAddress> _failures = new(clock);
    private readonly RateTable<string> _passwordChanges = new(clock);

    /// <summary>Creates the brake of a new connection.</summary>
    public FailureBrake CreateBrake(IPAddress address) => new(address.Machine(), _failures, options, metrics, clock);

    /// <summary>Counts a change of a user's own password. It needs no right, and every server must read the rules again after it.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.QuotaExceeded"/>: more than five at once, and then one a minute.</exception>
    public void AdmitPasswordChange(string user)
    {
        if (!_passwordChanges.TryCharge(user, costSeconds: 60, burstSeconds: 240))
        {
            throw new BrokerException(BrokerErrorCode.QuotaExceeded, "The password has changed too often. Try again in a minute.");
        }
    }

    /// <summary>Returns a client's quota. Null if it has none.</summary>
    public double? RateOf(QuotaKind kind, string user, string clientId, string? alias = null) => quotas().Find(kind, user, clientId, alias)?.Rate;

    /// <summary>Counts an amount against a client's quota, and returns how long the client must wait now.</summary>
    public TimeSpan Charge(QuotaKind kind, string user, string clientId, double amount, string? alias = null)
    {
        if (quotas().Find(kind, user, clientId, alias) is not { } bucket)
        {
            return TimeSpan.Zero;
        }
        TimeSpan debt = _used.Charge(bucket, amount / bucket.Rate, kind.BurstSeconds, kind.CostSecondsMax);
        if (debt > TimeSpan.Zero && amount > 0)
        {
            metrics.Slowed(kind.Slowdown);
        }
        return debt < kind.PauseMax ? debt : kind.PauseMax;
    }

    /// <summary>Counts a new connection. Waits if its address opens them too fast, but not longer than a second.</summary>
    /// <returns>False if the connection must be closed.</returns>
    public async ValueTask<bool> AdmitConnectionAsync(IPAddress address)
    {
        double? quota = quotas().FindConnectionRate(address.Unmapped());
        (IPAddress, double Rate) key = quota is { } rate ? (address.Unmapped(), rate) : (address.Machine(), options.ConnectionsPerSecondMax);
        double burst = quota is null ? ConnectionBurstSeconds : QuotaKind.Connections.BurstSeconds;

        // A refused connection costs nothing. Otherwise a flood would lock its address out for long after its end.
        bool isAdmitted = _connections.DebtOf(key, burst) < ConnectionWaitMax;
        TimeSpan wait = isAdmitted ? _connections.Charge(key, 1 / key.Rate, burst) : ConnectionWaitMax;
        if (wait > TimeSpan.Zero)
        {
            metrics.Slowed(Slowdown.Connections);
            await Task.Delay(wait < ConnectionWaitMax ? wait : ConnectionWaitMax, clock);
        }
        return isAdmitted;
    }
}
