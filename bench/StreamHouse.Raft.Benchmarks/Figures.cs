using System.Globalization;

namespace StreamHouse.Raft.Benchmarks;

/// <summary>The measurements of all rounds, by row and system.</summary>
internal sealed class Figures
{
    private readonly Dictionary<(string Row, string System), List<double>> _values = [];

    public void Add(string row, string system, double value)
    {
        lock (_values)
        {
            _values.TryAdd((row, system), []);
            _values[(row, system)].Add(value);
        }
        Console.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{system}: {row}: {value:N2}"));
    }

    public double Last(string row, string system) => _values[(row, system)][^1];

    /// <summary>Prints a table with the median, the minimum and the maximum of each row.</summary>
    public void Print(params string[] systems)
    {
        Console.WriteLine($"| | {string.Join(" | ", systems)} |\n| --- |{string.Concat(systems.Select(_ => " --- |"))}");
        foreach (string row in _values.Keys.Select(k => k.Row).Distinct())
        {
            IEnumerable<string> cells = systems.Select(s => _values.TryGetValue((row, s), out List<double>? values) ? Summary(values) : "");
            Console.WriteLine($"| {row} | {string.Join(" | ", cells)} |");
        }
    }

    private static string Summary(List<double> values)
    {
        double[] sorted = [.. values.Order()];
        double median = (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
        string Text(double value) => value.ToString(median < 10 ? "N2" : "N0", CultureInfo.InvariantCulture);
        return sorted.Length == 1 ? Text(median) : $"{Text(median)} ({Text(sorted[0])} to {Text(sorted[^1])})";
    }
}
