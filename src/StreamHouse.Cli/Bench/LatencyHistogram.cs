using HdrHistogram;

namespace StreamHouse.Cli.Bench;

/// <summary>Counts durations. Percentiles are exact to 0.1 %; the sum and the maximum are exact. Recording allocates nothing. Not thread-safe.</summary>
internal sealed class LatencyHistogram
{
    // More than three days in nanoseconds.
    private const long ValueMax = 1L << 48;

    private readonly LongHistogram _counts = new(ValueMax, numberOfSignificantValueDigits: 3);

    /// <summary>Number of recorded values.</summary>
    public long Count => _counts.TotalCount;

    /// <summary>The largest value. 0 if there is none.</summary>
    public long Max { get; private set; }

    /// <summary>Sum of all values.</summary>
    public double Sum { get; private set; }

    /// <summary>Records a value. A negative one counts as 0.</summary>
    public void Record(long value)
    {
        value = Math.Max(value, 0);
        _counts.RecordValue(Math.Min(value, ValueMax));
        Sum += value;
        Max = Math.Max(Max, value);
    }

    /// <summary>Returns a quantile: the upper end of its bucket, at most <see cref="Max"/>.</summary>
    /// <param name="quantile">0 to 1.</param>
    public long ValueAt(double quantile)
    {
        // The library rounds to the nearest rank. Rounding up keeps the slowest of a few records in the high percentiles.
        double rank = Math.Max(1, Math.Ceiling(quantile * Count));
        return Count == 0 ? 0 : Math.Min(_counts.GetValueAtPercentile(100 * (rank - 0.25) / Count), Max);
    }
}
