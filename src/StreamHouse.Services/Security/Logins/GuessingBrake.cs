using System.Collections.Concurrent;
using System.Net;
using StreamHouse.Contracts;
using StreamHouse.Services.Security.Limits;

namespace StreamHouse.Services.Security.Logins;

/// <summary>
/// Limits how fast passwords can be guessed. An attempt waits before it is checked: an attacker would not wait for a slow refusal. It also limits
/// the processors that hash passwords. Thread-safe.
/// </summary>
internal sealed class GuessingBrake(LimitOptions options, SecurityMetrics metrics, TimeProvider clock) : IDisposable
{
    private const double BurstAttempts = 10;
    private const double WideFactor = 10;
    private const int KnownMax = 10_000;

    // Tokens cannot be guessed, but each check takes processor time.
    private const double TokenFactor = 500;

    // A waiting attempt holds memory that other logins need.
    private const int WaitingMax = 256;
    private const int WaitingPerMachineMax = 16;
    private const double SuspicionSeconds = 600;

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private readonly RateTable<(IPAddress? Machine, string? User)> _failures = new(clock);
    private readonly RateTable<IPAddress> _suspects = new(clock);
    private readonly RateTable<IPAddress> _wrongTokens = new(clock);
    private readonly List<IPAddress> _waiting = [];
    private readonly SemaphoreSlim _checking = new(Math.Max(1, Environment.ProcessorCount / 2));

    // Users who have logged in from an address. Failures of other users and of other addresses do not slow them down.
    private readonly ConcurrentDictionary<(IPAddress, string), bool> _known = new();

    private double Cost => 1 / options.WrongPasswordsPerSecondMax;

    /// <summary>Runs a check as soon as earlier failures allow it.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/>: that takes too long. The check has not run.</exception>
    public async ValueTask<bool> CheckAsync(IPAddress address, string user, Func<bool> check, CancellationToken ct)
    {
        IPAddress machine = address.Machine();
        long began = clock.GetTimestamp();
        while (true)
        {
            TimeSpan debt = DebtOf(machine, user);
            if (clock.GetElapsedTime(began) > WaitMax)
            {
                throw Refuse();
            }
            if (debt > TimeSpan.Zero)
            {
                await WaitAsync(machine, debt < WaitMax ? debt : WaitMax, ct);
            }
            else if (await TryCheckAsync(machine, user, check, ct) is { } isRight)
            {
                return isRight;
            }
        }
    }

    /// <summary>Refuses to check a token from an address that sends wrong ones without a pause.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/>.</exception>
    public void AdmitToken(IPAddress address)
    {
        if (_wrongTokens.DebtOf(address.Machine(), BurstAttempts * Cost) > TimeSpan.Zero)
        {
            metrics.Slowed(Slowdown.WrongPasswords);
            throw Refuse();
        }
    }

    public void NoteWrongToken(IPAddress address) => _wrongTokens.Charge(address.Machine(), Cost / TokenFactor, 0);

    public void Dispose() => _checking.Dispose();

    private static BrokerException Refuse() =>
        new(BrokerErrorCode.Overloaded, "Too many logins have failed for this user or address. Try again later.");

    private async Task WaitAsync(IPAddress machine, TimeSpan wait, CancellationToken ct)
    {
        metrics.Slowed(Slowdown.WrongPasswords);
        lock (_waiting)
        {
            _waiting.Add(_waiting.Count < WaitingMax && _waiting.Count(machine.Equals) < WaitingPerMachineMax ? machine : throw Refuse());
        }
        try
        {
            // The jitter gives each waiting attempt a chance.
            await Task.Delay(wait + TimeSpan.FromMilliseconds(Random.Shared.Next(250)), clock, ct);
        }
        finally
        {
            lock (_waiting)
            {
                _waiting.Remove(machine);
            }
        }
    }

    // Null if other attempts have failed while this one waited for its turn.
    private async ValueTask<bool?> TryCheckAsync(IPAddress machine, string user, Func<bool> check, CancellationToken ct)
    {
        await _checking.WaitAsync(ct);
        try
        {
            return DebtOf(machine, user) > TimeSpan.Zero ? null : Note(machine, user, check());
        }
        finally
        {
            _checking.Release();
        }
    }

    private bool Note(IPAddress machine, string user, bool isRight)
    {
        if (!isRight)
        {
            _suspects.TryCharge(machine, SuspicionSeconds, 0);
            _failures.Charge((machine, user), Cost, 0);
            _failures.Charge((machine, null), Cost / WideFactor, 0);
            _failures.Charge((null, user), Cost / WideFactor, 0);
        }
        else if (_known.TryAdd((machine, user), true) && _known.Count > KnownMax)
        {
            _known.Clear();
        }
        return isRight;
    }

    private TimeSpan DebtOf(IPAddress machine, string user)
    {
        double burst = BurstAttempts * Cost;
        TimeSpan own = _failures.DebtOf((machine, user), burst);

        // An address without a recent failure gets one attempt. Otherwise an attacker could lock a user out.
        return own > TimeSpan.Zero || _known.ContainsKey((machine, user)) || _suspects.DebtOf(machine, 0) == TimeSpan.Zero
            ? own : _failures.DebtOf((machine, null), burst) + _failures.DebtOf((null, user), burst);
    }
}
