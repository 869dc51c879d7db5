using System.Globalization;

namespace StreamHouse.Services.Metrics;

/// <summary>One metric of Prometheus: an instrument with one series for each combination of tags.</summary>
internal sealed class MetricFamily(string name, MetricKind kind, string help, double[] bounds)
{
    private readonly Lock _adding = new();
    private volatile MetricSeries[] _series = [];
    private long _discarded;
    private List<MetricSeries>? _observed;

    /// <summary>Maximum combinations of tags. Measurements of further combinations are counted and discarded, so that memory stays bounded.</summary>
    public const int SeriesMax = 256;

    public string Name { get; } = name;

    public MetricKind Kind { get; } = kind;

    public string Help { get; } = help;

    public double[] Bounds { get; } = bounds;

    public MetricSeries[] Series => _series;

    public long Discarded => Volatile.Read(ref _discarded);

    /// <summary>Whether the instrument lists all its series at each collection. It limits their number itself.</summary>
    public bool IsObserved { get; init; }

    /// <summary>A second name and type under which the same series are served. Null for none.</summary>
    public (string Name, MetricKind Kind)? Alias { get; init; }

    /// <summary>Replaces the series of an observed instrument with those since the last call. One collection at a time.</summary>
    public void EndCollection()
    {
        if (IsObserved)
        {
            _series = _observed?.ToArray() ?? [];
            _observed = null;
        }
    }

    public void Record(double measurement, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        MetricSeries? series = IsObserved ? AddObserved(tags) : Find(_series, tags) ?? Add(tags);
        if (series is null)
        {
            Interlocked.Increment(ref _discarded);
            return;
        }
        series.Record(measurement);
    }

    private MetricSeries? Add(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        lock (_adding)
        {
            MetricSeries? existing = Find(_series, tags);
            if (existing is not null || _series.Length >= SeriesMax)
            {
                return existing;
            }
            MetricSeries added = Create(tags);
            _series = [.. _series, added];
            return added;
        }
    }

    private MetricSeries AddObserved(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        MetricSeries added = Create(tags);
        (_observed ??= []).Add(added);
        return added;
    }

    private MetricSeries Create(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var own = new KeyValuePair<string, string>[tags.Length];
        for (int i = 0; i < tags.Length; i++)
        {
            own[i] = new(tags[i].Key, Text(tags[i].Value));
        }
        return new MetricSeries(Kind, Bounds, own);
    }

    private static MetricSeries? Find(MetricSeries[] series, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        foreach (MetricSeries one in series)
        {
            if (Same(one.Tags, tags))
            {
                return one;
            }
        }
        return null;
    }

    private static bool Same(KeyValuePair<string, string>[] own, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        if (own.Length != tags.Length)
        {
            return false;
        }
        for (int i = 0; i < own.Length; i++)
        {
            // Both sides are usually the same string objects, so comparing references is enough.
            if (own[i].Key != tags[i].Key || own[i].Value != Text(tags[i].Value))
            {
                return false;
            }
        }
        return true;
    }

    private static string Text(object? value) => value as string ?? Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
}
