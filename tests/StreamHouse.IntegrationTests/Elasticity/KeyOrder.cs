using System.Globalization;

namespace StreamHouse.IntegrationTests.Elasticity;

/// <summary>Notes the records that one reader or one group gets. A value is a key and a number, and the numbers of a key grow.</summary>
internal sealed class KeyOrder
{
    private readonly Lock _lock = new();
    private readonly HashSet<string> _seen = [];
    private readonly Dictionary<string, int> _last = [];
    private readonly List<string> _late = [];
    private readonly SortedDictionary<int, int> _delivered = [];

    /// <summary>The records that came after a newer one of their key.</summary>
    public IReadOnlyList<string> Late
    {
        get
        {
            lock (_lock)
            {
                return [.. _late];
            }
        }
    }

    /// <summary>Ignores a record that comes again, as it may after a rebalance.</summary>
    public void Note(string value, int partition)
    {
        string[] parts = value.Split(' ');
        (string key, int number) = (parts[0], int.Parse(parts[1], CultureInfo.InvariantCulture));
        lock (_lock)
        {
            bool isNew = _seen.Add(value);
            _delivered[partition] = _delivered.GetValueOrDefault(partition) + (isNew ? 1 : 0);
            if (isNew && number < _last.GetValueOrDefault(key))
            {
                _late.Add($"{value} in partition {partition}, after {_last[key]}");
            }
            _last[key] = Math.Max(number, _last.GetValueOrDefault(key));
        }
    }

    public string Describe(IEnumerable<string> values)
    {
        lock (_lock)
        {
            return $"{CountMissing(values)} missing. Distinct records by partition: {string.Join(", ", _delivered)}";
        }
    }

    public int CountMissing(IEnumerable<string> values)
    {
        lock (_lock)
        {
            return values.Count(value => !_seen.Contains(value));
        }
    }
}
