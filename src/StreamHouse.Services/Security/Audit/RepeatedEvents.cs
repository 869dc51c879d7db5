using System.Net;

namespace StreamHouse.Services.Security.Audit;

/// <summary>
/// Keeps frequent events from flooding the audit log. The first few of a kind are written at once. The others are counted, and written as one event
/// at the end of the minute. Thread-safe.
/// </summary>
/// <param name="kindsMax">The most kinds in a minute. One address or user may have a twentieth of them.</param>
internal sealed class RepeatedEvents(int kindsMax = 1000)
{
    /// <summary>How often <see cref="TakeSummaries"/> must be called.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    private const int WrittenMax = 5;

    private readonly Lock _lock = new();
    private Dictionary<Kind, (AuditEvent Last, int Count)> _seen = [];
    private Dictionary<Kind, int> _kindsBySource = [];

    /// <summary>Counts an event, and returns whether it must be written now.</summary>
    public bool Add(AuditEvent next)
    {
        next = next with { Resource = AuditEvent.Shorten(next.Resource, 300), Details = AuditEvent.Shorten(next.Details) };
        IPAddress machine = next.Origin!.Address.Machine();
        lock (_lock)
        {
            // An attacker can invent names without end. Its events must not hide those of other addresses and users.
            Kind kind = new(next.Action, next.Outcome, machine, next.User, next.Resource);
            if (!_seen.ContainsKey(kind))
            {
                Kind source = new(next.Action, next.Outcome, machine, next.IsFailedLogin ? null : next.User);
                kind = _seen.Count >= kindsMax ? new Kind(next.Action, next.Outcome)
                    : (_kindsBySource[source] = _kindsBySource.GetValueOrDefault(source) + 1) > kindsMax / 20 ? source : kind;
            }
            int count = _seen.GetValueOrDefault(kind).Count + 1;
            _seen[kind] = (next, count);
            return count <= WrittenMax;
        }
    }

    /// <summary>Begins a new minute. Returns the last event of each kind, with the number of those that were not written.</summary>
    public IEnumerable<AuditEvent> TakeSummaries()
    {
        Dictionary<Kind, (AuditEvent Last, int Count)> seen;
        lock (_lock)
        {
            (seen, _seen, _kindsBySource) = (_seen, [], []);
        }
        return seen.Values.Where(s => s.Count > WrittenMax).Select(s => s.Last with { Count = s.Count - WrittenMax });
    }

    private readonly record struct Kind(
        AuditAction Action, AuditOutcome Outcome, IPAddress? Machine = null, string? User = null, string? Resource = null);
}
