using Microsoft.Extensions.Logging;
using StreamHouse.PlainText;

namespace StreamHouse.Client.Handlers;

/// <summary>
/// Lets the records of a type without a handler wait for another worker, because a deploy runs two versions of a program. Thread-safe.
/// </summary>
/// <remarks>
/// A record's wait counts from when this worker first met it. A worker that skips other types may get very many of them. So it stops waiting for a
/// type once one of its records has waited in vain, for as long as they keep coming. So does a consumer, in which the waits of one key would add up.
/// </remarks>
internal sealed class UnknownTypes(HandlerSet handlers, TimeSpan wait, TimeProvider clock, ILogger log)
{
    /// <summary>The wait in a queue, if the program sets none.</summary>
    public static readonly TimeSpan DefaultWait = TimeSpan.FromMinutes(5);

    /// <summary>A consumer waits less, because the record holds up its key and the commits of its partition.</summary>
    public static readonly TimeSpan ConsumerWait = TimeSpan.FromSeconds(30);

    /// <summary>The most records whose waits it counts. Further ones wait until there is room.</summary>
    public const int RecordsMax = 10_000;

    // Other programs choose the names.
    private const int NamesMax = 256;
    private const int PauseMsMin = 250, PauseMsMax = 30_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<(Guid Topic, int Partition, long Offset), long> _metAt = [];
    private readonly Dictionary<string, long?> _foreignAt = new(StringComparer.Ordinal);
    private long _sweptAt = clock.GetTimestamp();

    /// <summary>Returns when a record shall be offered again. Null if it has waited long enough.</summary>
    public TimeSpan? PauseOf(string type, (Guid Topic, int Partition, long Offset) record)
    {
        lock (_gate)
        {
            if (wait == TimeSpan.Zero)
            {
                return null;
            }
            if (_foreignAt.GetValueOrDefault(type) is { } lastAt && clock.GetElapsedTime(lastAt) < wait)
            {
                _foreignAt[type] = clock.GetTimestamp();
                return null;
            }
            if (_foreignAt.Count < NamesMax && _foreignAt.TryAdd(type, null))
            {
                Log.TypeWaits(log, handlers.Group, ForeignText.Printable(type), handlers.Topic, wait);
            }
            if (WaitOf(record) is not { } waited)
            {
                return TimeSpan.FromMilliseconds(PauseMsMax);
            }
            if (waited < wait)
            {
                return TimeSpan.FromMilliseconds(Math.Clamp(waited.TotalMilliseconds / 4, PauseMsMin, PauseMsMax));
            }
            _metAt.Remove(record);
            if (_foreignAt.ContainsKey(type) && (handlers.Shared.SkipOtherTypes || !handlers.IsQueue))
            {
                _foreignAt[type] = clock.GetTimestamp();
            }
            return null;
        }
    }

    // Returns null if there is no room to count it.
    private TimeSpan? WaitOf((Guid, int, long) record)
    {
        if (_metAt.TryGetValue(record, out long metAt))
        {
            return clock.GetElapsedTime(metAt);
        }
        ForgetTaken();
        return _metAt.Count < RecordsMax && _metAt.TryAdd(record, clock.GetTimestamp()) ? TimeSpan.Zero : null;
    }

    // A record that has not come back long after its wait has found its worker.
    private void ForgetTaken()
    {
        TimeSpan kept = (2 * wait) + TimeSpan.FromMilliseconds(PauseMsMax);
        if (clock.GetElapsedTime(_sweptAt) < wait)
        {
            return;
        }
        _sweptAt = clock.GetTimestamp();
        foreach (((Guid, int, long) record, long metAt) in _metAt)
        {
            if (clock.GetElapsedTime(metAt) > kept)
            {
                _metAt.Remove(record);
            }
        }
    }
}

/// <summary>A record waits for a worker that knows its type.</summary>
internal sealed class UnknownTypeException(TimeSpan pause) : Exception("This worker has no handler for the record's type.")
{
    public TimeSpan Pause => pause;
}
