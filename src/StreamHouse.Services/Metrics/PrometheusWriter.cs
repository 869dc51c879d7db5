using System.Globalization;
using System.Text;

namespace StreamHouse.Services.Metrics;

/// <summary>Writes metrics in Prometheus' text format, version 0.0.4.</summary>
internal static class PrometheusWriter
{
    /// <summary>The writer's own metric.</summary>
    public const string DiscardedName = "streamhouse_metrics_discarded_total";

    /// <summary>Description of <see cref="DiscardedName"/>.</summary>
    public const string DiscardedHelp = "Measurements discarded because a metric has too many combinations of labels.";

    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    public static string Write(IReadOnlyList<MetricFamily> families)
    {
        var text = new StringBuilder(16 * 1024);
        foreach (MetricFamily family in families)
        {
            MetricSeries[] series = family.Series;
            if (series.Length == 0)
            {
                continue;
            }
            WriteFamily(text, family.Name, family.Kind, family, series);
            if (family.Alias is { } alias)
            {
                WriteFamily(text, alias.Name, alias.Kind, family, series);
            }
        }
        WriteDiscarded(text, families);
        return text.ToString();
    }

    /// <summary>Escapes a help text or, with <paramref name="quotes"/>, a label value.</summary>
    public static string Escape(string text, bool quotes)
    {
        string escaped = text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal);
        return quotes ? escaped.Replace("\"", "\\\"", StringComparison.Ordinal) : escaped;
    }

    public static string Number(double value) => value switch
    {
        double.PositiveInfinity => "+Inf",
        double.NegativeInfinity => "-Inf",
        double.NaN => "NaN",
        _ => value.ToString("R", CultureInfo.InvariantCulture),
    };

    private static void WriteFamily(StringBuilder text, string name, MetricKind kind, MetricFamily family, MetricSeries[] series)
    {
        text.Append("# HELP ").Append(name).Append(' ').Append(Escape(family.Help, quotes: false)).Append('\n');
        text.Append("# TYPE ").Append(name).Append(' ').Append(TypeOf(kind)).Append('\n');
        foreach (MetricSeries one in series)
        {
            if (kind == MetricKind.Histogram)
            {
                WriteHistogram(text, name, family, one);
            }
            else
            {
                WriteSample(text, name, "", one.Tags, null, one.ReadValue());
            }
        }
    }

    private static void WriteHistogram(StringBuilder text, string name, MetricFamily family, MetricSeries series)
    {
        // The count is the sum of the buckets as read here. Otherwise concurrent measurements could make it differ from the +Inf bucket.
        long count = 0;
        for (int i = 0; i < family.Bounds.Length; i++)
        {
            count += series.ReadBucket(i);
            WriteSample(text, name, "_bucket", series.Tags, Number(family.Bounds[i]), count);
        }
        count += series.ReadBucket(family.Bounds.Length);
        WriteSample(text, name, "_bucket", series.Tags, "+Inf", count);
        WriteSample(text, name, "_sum", series.Tags, null, series.ReadValue());
        WriteSample(text, name, "_count", series.Tags, null, count);
    }

    private static void WriteSample(
        StringBuilder text, string name, string suffix, KeyValuePair<string, string>[] tags, string? bound, double value)
    {
        text.Append(name).Append(suffix);
        if (tags.Length > 0 || bound is not null)
        {
            char separator = '{';
            foreach ((string label, string labelValue) in tags)
            {
                text.Append(separator).Append(PrometheusName.Clean(label)).Append("=\"").Append(Escape(labelValue, quotes: true)).Append('"');
                separator = ',';
            }
            if (bound is not null)
            {
                text.Append(separator).Append("le=\"").Append(bound).Append('"');
            }
            text.Append('}');
        }
        text.Append(' ').Append(Number(value)).Append('\n');
    }

    private static void WriteDiscarded(StringBuilder text, IReadOnlyList<MetricFamily> families)
    {
        text.Append("# HELP ").Append(DiscardedName).Append(' ').Append(DiscardedHelp).Append('\n');
        text.Append("# TYPE ").Append(DiscardedName).Append(" counter\n");
        WriteSample(text, DiscardedName, "", [], null, families.Sum(f => f.Discarded));
    }

    /// <summary>The type's name in Prometheus.</summary>
    public static string TypeOf(MetricKind kind) => kind switch
    {
        MetricKind.Counter or MetricKind.ObservedCounter => "counter",
        MetricKind.SummedGauge or MetricKind.Gauge => "gauge",
        MetricKind.Histogram => "histogram",
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "Not a kind of metric."),
    };
}
