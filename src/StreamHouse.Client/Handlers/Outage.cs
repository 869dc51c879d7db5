using System.Data.Common;
using System.Net;
using System.Net.Sockets;
using System.Numerics;

namespace StreamHouse.Client.Handlers;

/// <summary>Tells an outage from poison records, and paces the probes. See <c>docs/internals/client.md</c> for the reasons. Thread-safe.</summary>
internal sealed class Outage(TimeProvider clock)
{
    /// <summary>The failures in a row after which an outage pauses the worker.</summary>
    public const int PauseAfter = 16;

    private const int Window = 0xFFFF, NearlyAll = 13, LastTwo = 0b11;
    private const double PauseMsMin = 250, ProbeMsMax = 5000, RetryMsMax = 30_000;

    // After this time without a failure, the failing records are dead or with other workers.
    private static readonly TimeSpan Quiet = TimeSpan.FromMinutes(2);

    // The failing records may be all that a consumer can try, so that no success would ever end this outage.
    private static readonly TimeSpan DoubtfulAgeMax = TimeSpan.FromMinutes(2);

    private readonly Lock _gate = new();

    // A bit for each of the last events, the newest lowest: 1 for the first failure of a record, and 0 for a success.
    private volatile int _recent, _failuresInRow;
    private volatile string? _cause, _partialCause;
    private (Guid, int, long)? _newest;
    private long _beganAt, _failedAt, _newProbedAt, _oldProbedAt;

    public bool IsOn => _failuresInRow > 0 && ((_recent & LastTwo) == LastTwo || BitOperations.PopCount((uint)_recent) >= NearlyAll);

    /// <summary>The text for the health check, or null.</summary>
    public string? Trouble => clock.GetElapsedTime(Volatile.Read(ref _failedAt)) >= Quiet ? null
        : IsOn ? $"Nearly all records fail. {_cause}"
        : _partialCause is { } cause ? $"Some records wait for a service. {cause}" : null;

    /// <summary>Whether an exception tells of a service that does not answer.</summary>
    public static bool IsRemote(Exception? error) => error switch
    {
        null => false,
        HttpRequestException http => http.StatusCode is null or HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests or >= (HttpStatusCode)500,
        SocketException or IOException or TimeoutException or DbException { IsTransient: true } or StreamHouseException { IsRetriable: true } => true,
        _ => error is InboxUnavailableException || IsRemote(error.InnerException),
    };

    /// <summary>Whether an exception says that a service is down. No record can be at fault then, even if others succeed without that service.</summary>
    public static bool IsDown(Exception? error) => error switch
    {
        null => false,
        SocketException or InboxUnavailableException => true,
        HttpRequestException { StatusCode: HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout } => true,
        _ => IsDown(error.InnerException),
    };

    /// <summary>Returns the pause of a record whose service is down. Null once its pauses can add up to <paramref name="waitMax"/>.</summary>
    public TimeSpan? SpareAlone(Job job, string cause, TimeSpan waitMax)
    {
        bool isSpared = job.Failures * RetryMsMax < waitMax.TotalMilliseconds;
        _partialCause = isSpared ? cause : null;
        return isSpared ? TimeSpan.FromMilliseconds(Math.Min(Math.ScaleB(PauseMsMin, job.Failures), RetryMsMax)) : null;
    }

    /// <summary>Notes that a record has succeeded after a failure.</summary>
    public void Recovered() => _partialCause = null;

    /// <summary>Returns how long failures may be spared. A few records with other exceptions are more likely poison.</summary>
    public TimeSpan AgeMaxOf(bool isRemote, TimeSpan most) =>
        isRemote || BitOperations.PopCount((uint)_recent) >= NearlyAll || most < DoubtfulAgeMax ? most : DoubtfulAgeMax;

    /// <summary>Lets the next record probe at once, because this one has called no handler.</summary>
    public void ReturnProbe()
    {
        if (IsOn)
        {
            lock (_gate)
            {
                _newProbedAt = _beganAt;
            }
        }
    }

    public void Succeeded()
    {
        if (_recent != 0 || _failuresInRow != 0)
        {
            lock (_gate)
            {
                (_recent, _failuresInRow, _newest) = ((_recent << 1) & Window, 0, null);
            }
        }
    }

    /// <summary>Notes a failure. Returns the record's pause if it belongs to an outage that is younger than <paramref name="ageMax"/>.</summary>
    public TimeSpan? Failed(Job job, bool isCertain, string cause, TimeSpan ageMax)
    {
        lock (_gate)
        {
            // A rebalance or a redrive brings a record again, which is no new evidence.
            (long now, bool isFirst) = (clock.GetTimestamp(), job.Failures == 0);
            _beganAt = _failuresInRow == 0 || (isFirst && clock.GetElapsedTime(_failedAt) > Quiet) ? now : _beganAt;
            _recent = (isFirst && job.Id != _newest ? ((_recent << 1) | 1) & Window : _recent) | (isCertain ? LastTwo : 0);
            _newest = isFirst ? job.Id : _newest;
            (_failedAt, _cause) = (now, cause);
            _failuresInRow = Math.Min(_failuresInRow + 1, PauseAfter);
            return IsOn && clock.GetElapsedTime(_beganAt) < ageMax ? Interval(RetryMsMax) : null;
        }
    }

    /// <summary>Returns null if a record may run now. Records that have failed take their own turns, so that poison cannot hide a recovery.</summary>
    public TimeSpan? PauseOf(bool hasFailed)
    {
        if (_failuresInRow < PauseAfter || !IsOn)
        {
            return null;
        }
        lock (_gate)
        {
            ref long probedAt = ref hasFailed ? ref _oldProbedAt : ref _newProbedAt;
            TimeSpan interval = Interval(ProbeMsMax);
            if (clock.GetElapsedTime(probedAt) < interval)
            {
                // The jitter gives each waiting record a chance to be the next probe.
                return interval * (0.5 + (Random.Shared.NextDouble() / 2));
            }
            probedAt = clock.GetTimestamp();
            return null;
        }
    }

    private TimeSpan Interval(double msMax) =>
        TimeSpan.FromMilliseconds(Math.Clamp(clock.GetElapsedTime(_beganAt).TotalMilliseconds / 20, PauseMsMin, msMax));
}
