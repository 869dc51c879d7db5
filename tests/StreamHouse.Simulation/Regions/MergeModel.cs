using System.Globalization;
using System.Text.Json;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Regions;

/// <summary>Chooses the writes to an active-active topic, and knows which values its keys may have once all regions have all of them.</summary>
internal sealed class MergeModel(MergeKind kind, SimRandom random)
{
    private const string Contested = "contested";

    private readonly Dictionary<string, long> _sums = [];
    private readonly Dictionary<string, HashSet<string>> _members = [];

    // Each region's last write to a key, unless a later write has seen it.
    private readonly Dictionary<(string Key, string Region), string?> _candidates = [];
    private int _values;

    /// <summary>Makes a write, which the caller repeats until it is acknowledged.</summary>
    /// <param name="region">The writer's region.</param>
    /// <param name="key">The key.</param>
    /// <param name="seen">A value of the key that the writer has read in its region.</param>
    public Entry Write(string region, string key, string? seen)
    {
        switch (kind)
        {
            case MergeKind.Counter:
                long difference = random.Between(-50, 100);
                _sums[key] = _sums.GetValueOrDefault(key) + difference;
                return new Entry(key, difference.ToString(CultureInfo.InvariantCulture));
            case MergeKind.Set:
                string added = $"m{_values++}";
                string[] removed = [.. JsonSerializer.Deserialize<string[]>(seen ?? "[]")!.Where(_ => random.Chance(0.3))];
                HashSet<string> members = _members[key] = _members.GetValueOrDefault(key, []);
                members.Add(added);
                members.ExceptWith(removed);
                return new Entry(
                    key, JsonSerializer.Serialize(new { add = random.Chance(0.3) ? new[] { added, Contested } : [added], remove = removed }));
            default:
                return Overwrite(region, key, seen, random.Chance(0.25) ? null : $"{region}{_values++}");
        }
    }

    /// <summary>Makes a write of the last writer's kind with a certain value.</summary>
    public Entry Overwrite(string region, string key, string? seen, string? value)
    {
        _candidates.Where(c => c.Key.Key == key && seen is not null && c.Value == seen).Select(c => c.Key).ToList().ForEach(
            c => _candidates.Remove(c));
        return new Entry(key, _candidates[(key, region)] = value);
    }

    /// <summary>Says what is wrong with a key's value, or returns null.</summary>
    public string? Check(string key, string? value)
    {
        List<string?> allowed = kind switch
        {
            MergeKind.Counter => [_sums.TryGetValue(key, out long sum) ? sum.ToString(CultureInfo.InvariantCulture) : null],
            MergeKind.Set => _members.TryGetValue(key, out HashSet<string>? members) ? [Text(members), Text(members.Append(Contested))] : [null],
            _ => [.. _candidates.Where(c => c.Key.Key == key).Select(c => c.Value).DefaultIfEmpty()],
        };
        return allowed.Contains(value) ? null : $"'{key}' is {value ?? "missing"}, not {string.Join(" or ", allowed.Select(a => a ?? "missing"))}.";

        static string Text(IEnumerable<string> members) => JsonSerializer.Serialize(members.Order(StringComparer.Ordinal));
    }
}
