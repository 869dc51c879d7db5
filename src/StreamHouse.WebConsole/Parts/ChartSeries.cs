using System.Globalization;
using System.Text;

namespace StreamHouse.WebConsole.Parts;

/// <summary>A value at a time. NaN leaves a gap in the line.</summary>
public readonly record struct ChartPoint(DateTimeOffset Time, double Value);

/// <summary>A line of a <see cref="TimeChart"/>.</summary>
/// <param name="Name">Its name in the legend.</param>
/// <param name="Points">Its points, the oldest first. A few hundred are enough.</param>
public sealed record ChartSeries(string Name, IReadOnlyList<ChartPoint> Points);

/// <summary>Draws lines into an SVG of 1000 by 100 units, which the browser stretches.</summary>
internal static class ChartPaths
{
    public const string ViewBox = "0 0 1000 100";

    /// <summary>Returns the line through the points, and the area below it. Both coordinates run from 0 to 1.</summary>
    public static (string Line, string Area) Draw(IEnumerable<(double X, double Y)> points)
    {
        StringBuilder line = new(), area = new();
        bool isDrawing = false;
        foreach ((double x, double y) in points.Append((0, double.NaN)))
        {
            if (!double.IsFinite(y))
            {
                area.Append(isDrawing ? "V100Z" : "");
                isDrawing = false;
                continue;
            }
            (int left, double top) = ((int)(1000 * x), Math.Round(100 - (100 * Math.Clamp(y, 0, 1)), 1));
            if (!isDrawing)
            {
                line.Append(CultureInfo.InvariantCulture, $"M{left} {top}");
                area.Append(CultureInfo.InvariantCulture, $"M{left} 100");
            }
            line.Append(CultureInfo.InvariantCulture, $"L{left} {top}");
            area.Append(CultureInfo.InvariantCulture, $"L{left} {top}");
            isDrawing = true;
        }
        return (line.ToString(), area.ToString());
    }

    /// <summary>Returns a round number that is at least as large as all values. Its half is round too.</summary>
    public static double TopOf(IEnumerable<double> values)
    {
        double highest = values.Where(double.IsFinite).DefaultIfEmpty().Max();
        if (highest <= 0)
        {
            return 2;
        }
        double power = Math.Pow(10, Math.Floor(Math.Log10(highest)));
        return power * (highest / power) switch { <= 1 => 1, <= 2 => 2, <= 3 => 3, <= 4 => 4, <= 6 => 6, <= 8 => 8, _ => 10 };
    }
}
