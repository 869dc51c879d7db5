using System.Diagnostics.Metrics;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Services.Security;

/// <summary>Why a client was slowed down.</summary>
internal enum Slowdown
{
    ProducedBytes,
    FetchedBytes,
    RequestTime,
    Mutations,
    Connections,
    Failures,
    WrongPasswords,
}

/// <summary>Metrics of logins, rights, limits and the audit log. They name no user, because clients could invent any number of names.</summary>
internal sealed class SecurityMetrics
{
    private static readonly EnumTags<Slowdown> Reasons = new("reason");
    private static readonly KeyValuePair<string, object?> Accepted = new("outcome", "accepted");
    private static readonly KeyValuePair<string, object?> Refused = new("outcome", "refused");

    private readonly Counter<long> _logins;
    private readonly Counter<long> _denials;
    private readonly Counter<long> _slowdowns;
    private readonly Counter<long> _dropped;

    public SecurityMetrics(Meter meter)
    {
        _logins = meter.CreateCounter<long>("streamhouse.logins", null, "Logins by outcome.");
        _denials = meter.CreateCounter<long>("streamhouse.denials", null, "Operations refused because the user lacks a right.");
        _slowdowns = meter.CreateCounter<long>(
            "streamhouse.slowdowns", null, "Requests and connections that a quota or a limit slowed down, by reason.");
        _dropped = meter.CreateCounter<long>("streamhouse.audit.dropped", null, "Audit events that the file or the topic could not take in time.");

        // A listener shows a metric from its first measurement on.
        _logins.Add(0, Accepted);
        _logins.Add(0, Refused);
        _denials.Add(0);
        _dropped.Add(0);
        foreach (Slowdown reason in Enum.GetValues<Slowdown>())
        {
            _slowdowns.Add(0, Reasons[reason]);
        }
    }

    public void LoggedIn(bool isAccepted) => _logins.Add(1, isAccepted ? Accepted : Refused);

    public void Denied() => _denials.Add(1);

    public void Slowed(Slowdown reason) => _slowdowns.Add(1, Reasons[reason]);

    public void AuditEventDropped() => _dropped.Add(1);
}
