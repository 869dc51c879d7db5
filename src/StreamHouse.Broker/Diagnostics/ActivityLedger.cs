using System.Runtime.InteropServices;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Diagnostics;

/// <summary>An append that a front end has answered.</summary>
/// <param name="AnsweredAt">A timestamp of the clock.</param>
internal readonly record struct TimedAppend(
    TopicPartition Partition, long Offset, int Records, int Bytes, AckDurability Durability, AppendSteps Steps, long AnsweredAt);

/// <summary>
/// Counts the traffic of topics and the times of appends until the next sample takes them. Thread-safe. Counting allocates nothing, unless more
/// topics are active than in the last step.
/// </summary>
internal sealed class ActivityLedger
{
    private const int SlowestMax = ActivitySample.SlowestMax;

    private readonly Lock _trafficLock = new();
    private readonly Dictionary<TopicId, Traffic> _traffic = [];
    private readonly Lock _latencyLock = new();
    private readonly LatencyHistogram _latency = new();

    // The slowest appends of each durability, the slowest first. An empty place has no records.
    private readonly TimedAppend[] _slowest = new TimedAppend[Enum.GetValues<AckDurability>().Length * SlowestMax];

    /// <summary>Returns the microseconds between two timestamps of a clock.</summary>
    public static long Microseconds(TimeProvider clock, long from, long to) => clock.GetElapsedTime(from, to).Ticks / TimeSpan.TicksPerMicrosecond;

    public void CountAppended(TopicId topic, int records, int bytes) => Count(topic, new Traffic(records, bytes, 0, 0));

    public void CountRead(TopicId topic, long records, long bytes) => Count(topic, new Traffic(0, 0, records, bytes));

    public void CountAnswered(in TimedAppend append)
    {
        long total = append.Steps.Total;
        Span<TimedAppend> slowest = _slowest.AsSpan((int)append.Durability * SlowestMax, SlowestMax);
        lock (_latencyLock)
        {
            _latency.Add(append.Durability, append.Steps);
            int place = SlowestMax;
            while (place > 0 && (slowest[place - 1].Records == 0 || slowest[place - 1].Steps.Total < total))
            {
                place--;
            }
            if (place < SlowestMax)
            {
                slowest[place..^1].CopyTo(slowest[(place + 1)..]);
                slowest[place] = append;
            }
        }
    }

    /// <summary>Returns the traffic of the topics that were active since the last call.</summary>
    public KeyValuePair<TopicId, Traffic>[] TakeTraffic()
    {
        lock (_trafficLock)
        {
            KeyValuePair<TopicId, Traffic>[] taken = [.. _traffic];
            _traffic.Clear();
            return taken;
        }
    }

    /// <summary>Returns the appends that were answered since the last call.</summary>
    public (LatencyBucket[] Buckets, TimedAppend[] Slowest) TakeLatency()
    {
        lock (_latencyLock)
        {
            TimedAppend[] slowest = Array.FindAll(_slowest, static a => a.Records > 0);
            Array.Clear(_slowest);
            return (_latency.Take(), slowest);
        }
    }

    private void Count(TopicId topic, in Traffic more)
    {
        lock (_trafficLock)
        {
            ref Traffic traffic = ref CollectionsMarshal.GetValueRefOrAddDefault(_traffic, topic, out _);
            traffic = traffic.Add(more);
        }
    }
}
