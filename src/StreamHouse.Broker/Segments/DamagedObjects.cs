using Microsoft.Extensions.Logging;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// Tells the operator about objects that reads found missing or damaged: each at most once a minute, and a few a minute altogether, because readers
/// retry and a lost bucket has many objects. Bounded and thread-safe.
/// </summary>
/// <param name="nameOf">Returns a topic's name, or null.</param>
/// <param name="clock">The clock.</param>
/// <param name="logger">Gets the warnings.</param>
internal sealed class DamagedObjects(Func<TopicId, string?> nameOf, TimeProvider clock, ILogger logger)
{
    /// <summary>An object counts for this long after the last read that failed.</summary>
    public static readonly TimeSpan Remembered = TimeSpan.FromHours(1);

    /// <summary>Warnings in a minute.</summary>
    public const int WarningsMax = 10;

    private const int ObjectsMax = 10_000;
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<Guid, Found> _found = [];
    private long? _minute;
    private int _warnings;

    /// <summary>Number of objects that reads found missing or damaged within <see cref="Remembered"/>.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                ForgetOld();
                return _found.Count;
            }
        }
    }

    /// <summary>Gets the key of each reported object.</summary>
    public Action<string>? Reported { get; init; }

    /// <summary>Notes that a slice could not be read.</summary>
    /// <param name="row">The slice.</param>
    /// <param name="reason">What is wrong with its object.</param>
    public void Report(SegmentRow row, string reason)
    {
        Reported?.Invoke(row.Key);
        lock (_lock)
        {
            long now = clock.GetTimestamp();
            bool isKnown = _found.TryGetValue(row.ObjectId, out Found found);
            bool warn = (!isKnown || found.WarnedAt is not { } at || clock.GetElapsedTime(at, now) >= Pause) && MayWarn(now);
            if (!isKnown && _found.Count >= ObjectsMax)
            {
                ForgetOld();
            }
            if (isKnown || _found.Count < ObjectsMax)
            {
                _found[row.ObjectId] = new Found(now, warn ? now : found.WarnedAt);
            }
            if (!warn)
            {
                return;
            }
        }
        string topic = nameOf(row.Partition.Topic) ?? row.Partition.Topic.ToString();
        Log.Unreadable(logger, topic, row.Partition.Partition, row.BaseOffset, row.EndOffset, row.Key, reason);
    }

    private bool MayWarn(long now)
    {
        if (_minute is not { } began || clock.GetElapsedTime(began, now) >= Pause)
        {
            _minute = now;
            _warnings = 0;
        }
        return _warnings++ < WarningsMax;
    }

    private void ForgetOld()
    {
        foreach ((Guid id, Found found) in _found)
        {
            if (clock.GetElapsedTime(found.At) >= Remembered)
            {
                _found.Remove(id);
            }
        }
    }

    private readonly record struct Found(long At, long? WarnedAt);
}
