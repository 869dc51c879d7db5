namespace StreamHouse.Services.Metrics;

/// <summary>The measurements of one combination of tags. Recording takes no lock and allocates nothing.</summary>
internal sealed class MetricSeries
{
    private const int Value = 0;

    // Measurements that replace the value need no cells.
    private static readonly ShardedSum NoSums = new(1);

    private readonly MetricKind _kind;
    private readonly double[] _bounds;
    private readonly ShardedSum _sums;
    private long _observed;

    /// <param name="kind">How measurements change the value.</param>
    /// <param name="bounds">For a histogram: the upper bounds of its buckets, ascending, without infinity.</param>
    /// <param name="tags">Names and values, in the order of the measurements.</param>
    public MetricSeries(MetricKind kind, double[] bounds, KeyValuePair<string, string>[] tags)
    {
        _kind = kind;
        _bounds = bounds;
        Tags = tags;

        // A histogram has its sum in cell 0 and the bucket counts, including infinity's, after it.
        _sums = kind is MetricKind.Gauge or MetricKind.ObservedCounter
            ? NoSums : new ShardedSum(kind == MetricKind.Histogram ? bounds.Length + 2 : 1);
    }

    public KeyValuePair<string, string>[] Tags { get; }

    public void Record(double measurement)
    {
        switch (_kind)
        {
            case MetricKind.Histogram:
                _sums.Add(1 + BucketOf(measurement), 1);
                _sums.AddDouble(Value, measurement);
                break;
            case MetricKind.Gauge or MetricKind.ObservedCounter:
                Volatile.Write(ref _observed, BitConverter.DoubleToInt64Bits(measurement));
                break;
            default:
                _sums.AddDouble(Value, measurement);
                break;
        }
    }

    public double ReadValue() =>
        _kind is MetricKind.Gauge or MetricKind.ObservedCounter ? BitConverter.Int64BitsToDouble(Volatile.Read(ref _observed)) : _sums.ReadDouble(Value);

    /// <summary>Number of measurements in one bucket. The bucket after the last bound is infinity's.</summary>
    public long ReadBucket(int index) => _sums.Read(1 + index);

    private int BucketOf(double measurement)
    {
        int at = Array.BinarySearch(_bounds, measurement);
        return at >= 0 ? at : ~at; // bounds are inclusive
    }
}
