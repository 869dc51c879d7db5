namespace StreamHouse.Raft.Hosting.Liveness;

/// <summary>Learns how late a peer's heartbeats are, as a normal distribution with a moving mean and variance. Not thread-safe.</summary>
internal sealed class PhiAccrual
{
    /// <summary>A peer is suspected above this phi.</summary>
    public const double Threshold = 8;

    /// <summary>The weight of a new sample. The last hundred or so count.</summary>
    private const double Weight = 0.01;

    /// <summary>The least deviation, in intervals. With it, a punctual peer may miss one heartbeat, and be late with the next.</summary>
    private const double DeviationMin = 0.3193;

    private double _mean;
    private double _variance;

    public void Add(TimeSpan lateness)
    {
        double difference = Math.Max(0, lateness.TotalMilliseconds) - _mean;
        _mean += Weight * difference;
        _variance = (1 - Weight) * (_variance + (Weight * difference * difference));
    }

    /// <summary>Returns phi: by the samples, a live peer is this late once in ten to the power of phi heartbeats.</summary>
    public double PhiOf(TimeSpan lateness, TimeSpan interval)
    {
        double deviations = (lateness.TotalMilliseconds - _mean) / Math.Max(Math.Sqrt(_variance), DeviationMin * interval.TotalMilliseconds);

        // The logistic approximation of the normal distribution's tail.
        return Math.Log10(1 + Math.Exp(deviations * (1.5976 + (0.070566 * deviations * deviations))));
    }
}
