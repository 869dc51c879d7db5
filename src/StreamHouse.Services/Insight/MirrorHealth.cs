using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Services.Health;

namespace StreamHouse.Services.Insight;

/// <summary>Adds mirrors and active-active topics to the health. Thread-safe.</summary>
internal sealed class MirrorHealth
{
    private const int NamesMax = 10;

    private static readonly TimeSpan Age = TimeSpan.FromSeconds(2), ReadWaitMax = TimeSpan.FromMilliseconds(300);

    /// <summary>A source that restarts is no fault.</summary>
    private static readonly TimeSpan WaitingMax = TimeSpan.FromMinutes(1);

    private readonly IBroker _broker;
    private readonly TimeProvider _clock;
    private readonly Reused<Copy[]> _reads;
    private volatile Copy[] _last = [];

    public MirrorHealth(IBroker broker, TimeProvider clock)
    {
        (_broker, _clock) = (broker, clock);
        _reads = new(ReadAsync, Age, clock);
    }

    /// <summary>A copy that has stopped fails a check, and a paused one gets a warning. Only the topics that the caller may see are named.</summary>
    public async Task<FleetHealth> AddToAsync(FleetHealth health, Func<string, bool> maySee, CancellationToken ct)
    {
        // The health matters most when the metadata hangs.
        await ((Task)_reads.ReadAsync()).WaitAsync(ReadWaitMax, _clock, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Copy[] all = _last;
        if (Name(all.Where(copy => copy.State == MirroringState.Paused), maySee) is { } paused)
        {
            string warning = $"These mirrors are paused: {paused}. 'streamctl mirror resume' continues them.";
            health = health with { Warnings = [.. health.Warnings, warning] };
        }
        return Name(all.Where(copy => copy.HasStopped), maySee) is not { } stopped ? health : health with
        {
            State = health.State == HealthState.Ready ? HealthState.Degraded : health.State,
            Checks = [.. health.Checks, new FleetCheck("mirrors", $"These topics do not copy: {stopped}. See 'streamctl mirror status'.", [])],
        };
    }

    private static string? Name(IEnumerable<Copy> copies, Func<string, bool> maySee)
    {
        string[] all = [.. copies.Select(copy => copy.Topic).Distinct()];
        string[] named = [.. all.Where(maySee).Take(NamesMax)];
        return all.Length == 0 ? null
            : string.Join(", ", named.Length < all.Length ? [.. named, $"{all.Length - named.Length} not named here"] : named);
    }

    private async Task<Copy[]> ReadAsync()
    {
        try
        {
            return _last = _broker.Mirrors is { } mirrors && await mirrors.DescribeAsync(topic: null, CancellationToken.None) is var all
                ? [.. all.Mirrors.Select(m => new Copy(m.Topic, m.State, m.Lag)), .. all.Regions.Select(r => new Copy(r.Topic, r.State, r.Lag))]
                : [];
        }
        catch (BrokerException)
        {
            // The check of the metadata shows the error.
            return _last;
        }
    }

    private sealed record Copy(string Topic, MirroringState State, TimeSpan Lag)
    {
        public bool HasStopped => State is MirroringState.Failed or MirroringState.Behind or MirroringState.Diverged
            || (State == MirroringState.Waiting && Lag > WaitingMax);
    }
}
