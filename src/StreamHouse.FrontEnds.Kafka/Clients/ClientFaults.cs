using System.Net;
using StreamHouse.Services.Security.Limits;

namespace StreamHouse.FrontEnds.Kafka.Clients;

/// <summary>
/// Logs why the server has closed connections, because their clients only report that they were closed. Each client and cause is a warning once a
/// minute, so that one noisy client does not hide the others. Thread-safe.
/// </summary>
internal sealed class ClientFaults(ILogger log, TimeProvider clock)
{
    private const double RepeatSeconds = 60;

    // All clients together cause twenty warnings at once, and then ten a minute.
    private const double WarningSeconds = 6;
    private const double BurstSeconds = 19 * WarningSeconds;

    private readonly Lock _lock = new();
    private readonly RateTable<(IPAddress, string?, string)> _causes = new(clock, keysMax: 1000);
    private readonly RateTable<bool> _all = new(clock);

    /// <summary>Logs that the server closes a client's connection.</summary>
    /// <param name="client">The client.</param>
    /// <param name="reason">Sentences that say what the client did. Reasons that differ only in their numbers are one cause.</param>
    public void Report(KafkaClient client, string reason)
    {
        if (TryEnter((client.Remote.Address, client.Id, string.Concat(reason.Where(c => !char.IsAsciiDigit(c))))))
        {
            log.ClosedForFault(client, reason);
        }
        else
        {
            log.Rejected(client.Remote, reason);
        }
    }

    private bool TryEnter((IPAddress, string?, string) cause)
    {
        lock (_lock)
        {
            return _causes.DebtOf(cause, burstSeconds: 0) == TimeSpan.Zero
                && _all.TryCharge(true, WarningSeconds, BurstSeconds) && _causes.TryCharge(cause, RepeatSeconds, burstSeconds: 0);
        }
    }
}
