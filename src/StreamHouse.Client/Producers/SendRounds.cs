using System.Runtime.InteropServices;
using StreamHouse.Client.Async;
using StreamHouse.Client.Transport;

namespace StreamHouse.Client.Producers;

/// <summary>
/// Under load, lets the partitions of a topic send their small batches together, once a millisecond. A round costs one write and one sync, while
/// single batches would keep all cores busy. Thread-safe. Its lock comes after those of the partitions.
/// </summary>
/// <remarks>
/// The senders' records begin the rounds, because timers are milliseconds late. Senders that wait for their acknowledgements stop before the next
/// round. A timer then sends their batches, and the rounds rest for a while.
/// </remarks>
internal sealed class SendRounds(TimeProvider clock, CancellationToken closing)
{
    /// <summary>The number of records in an interval from which rounds begin.</summary>
    public const int LoadMin = 8;

    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(1);

    // Reading the clock for each record would slow down the fastest senders.
    private const int RecordsPerLook = 4;

    // After this many rounds on time, a late one counts as an accident.
    private const int SteadyRounds = 256;

    private static readonly TimeSpan RestMin = 4 * Interval;
    private static readonly TimeSpan RestMax = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private List<Member> _waiting = [];
    private List<Member>? _spare;
    private long _begunAt = clock.GetTimestamp();
    private int _records;
    private int _roundsOnTime;
    private long _lateAt;
    private TimeSpan _rest;
    private bool _isWatching;
    private volatile bool _isOn;

    /// <summary>Whether a majority of replicas acknowledges the batches. A round then costs several syncs, so rounds are half as frequent.</summary>
    public bool IsReplicated { get; set; }

    private TimeSpan Gap => IsReplicated ? 2 * Interval : Interval;

    /// <summary>Notes a partition for the next round. Returns false if there are no rounds now, so that it sends at once.</summary>
    public bool TryJoin(PartitionProducer partition)
    {
        if (!_isOn)
        {
            return false;
        }
        lock (_gate)
        {
            if (_isOn)
            {
                _waiting.Add(new Member(partition, default));
            }
            return _isOn;
        }
    }

    /// <summary>Counts a record. It sends the next round once the interval has passed, so the caller must hold no lock.</summary>
    /// <returns>Whether it has sent a round.</returns>
    public bool NoteRecord() =>
        Interlocked.Increment(ref _records) % RecordsPerLook == 0 && IsOlderThan(Gap) && TrySend(isLate: false);

    private bool IsOlderThan(TimeSpan age) => clock.GetElapsedTime(Volatile.Read(ref _begunAt)) >= age;

    private bool TrySend(bool isLate)
    {
        List<Member> round;
        bool startsWatch;
        lock (_gate)
        {
            if (!IsOlderThan(isLate ? 2 * Gap : Gap))
            {
                return false;
            }
            Begin(isLate);
            startsWatch = _isOn && !_isWatching;
            _isWatching |= startsWatch;
            (round, _waiting, _spare) = (_waiting, _spare ?? [], null);
        }
        if (startsWatch)
        {
            _ = WatchAsync();
        }
        using (new SendGroup())
        {
            foreach (ref Member member in CollectionsMarshal.AsSpan(round))
            {
                member.Work = member.Partition.SendRound();
            }
        }
        round.ForEach(static member => member.Partition.Do(member.Work));
        bool hasSent = round.Count > 0;
        round.Clear();
        Volatile.Write(ref _spare, round);
        return hasSent;
    }

    private void Begin(bool isLate)
    {
        long now = clock.GetTimestamp();
        double load = Interlocked.Exchange(ref _records, 0) / (clock.GetElapsedTime(_begunAt, now) / Interval);
        Volatile.Write(ref _begunAt, now);
        if (isLate)
        {
            TimeSpan longer = TimeSpan.FromTicks(Math.Clamp(2 * _rest.Ticks, RestMin.Ticks, RestMax.Ticks));
            _rest = _roundsOnTime >= SteadyRounds ? RestMin : longer;
            _lateAt = now;
            _roundsOnTime = 0;
        }
        _isOn = load >= LoadMin && !isLate && (_rest == TimeSpan.Zero || clock.GetElapsedTime(_lateAt, now) >= _rest);
        _roundsOnTime = Math.Min(SteadyRounds, _roundsOnTime + (_isOn ? 1 : 0));
    }

    private async Task WatchAsync()
    {
        do
        {
            await Task.Delay(IsOlderThan(Gap) ? Gap : 2 * Gap, clock, closing).EndOffContext();
        }
        while (!closing.IsCancellationRequested && KeepsWatch());
    }

    // False ends the caller's role.
    private bool KeepsWatch()
    {
        if (_isOn)
        {
            TrySend(isLate: true);
        }
        lock (_gate)
        {
            return _isWatching = _isOn;
        }
    }

    private record struct Member(PartitionProducer Partition, PartitionWork Work);
}
