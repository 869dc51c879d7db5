using System.Text.RegularExpressions;
using StreamHouse.ReleaseGuard.Promises;
using StreamHouse.ReleaseGuard.Running;

namespace StreamHouse.ReleaseGuard;

/// <summary>The folder with the data and the promises of one release. Each kind of promise is a text file with one fact a line.</summary>
public sealed class Baseline(string folder)
{
    public string Folder { get; } = folder;

    public Features Features => Enum.Parse<Features>(string.Join(',', Read("features")));

    public IReadOnlyList<string> Read(string kind) => File.ReadAllLines(PathOf(kind));

    /// <summary>
    /// Returns the promises of a kind that today's facts break. The optional file <c>KIND.accepted.txt</c> lists stored facts that show differently.
    /// Each line is a regular expression that drops facts, or <c>EXPRESSION => TEXT</c>, which rewrites them. A line that changes nothing is a break.
    /// </summary>
    public IReadOnlyList<string> FindBreaks(string kind, IEnumerable<string> today)
    {
        List<string> now = [.. today];
        List<string> promised = [.. Read(kind)];
        List<string> idle = [];
        IEnumerable<string> rules = File.Exists(PathOf($"{kind}.accepted")) ? Read($"{kind}.accepted") : [];
        foreach (string rule in rules.Where(line => line is not ("" or ['#', ..])))
        {
            string[] parts = rule.Split(" => ");
            Regex pattern = new(parts[0]);
            if (!promised.Except(now).Any(pattern.IsMatch))
            {
                idle.Add($"{kind}.accepted.txt excuses nothing with: {rule}");
            }
            promised = parts.Length == 1
                ? promised.FindAll(fact => !pattern.IsMatch(fact))
                : promised.ConvertAll(fact => pattern.Replace(fact, parts[1]));
        }
        return [.. Comparison.FindBreaks(promised, now), .. idle];
    }

    internal void Write(string kind, IEnumerable<string> facts)
    {
        string[] lines = [.. facts.Distinct().Order(StringComparer.Ordinal)];
        File.WriteAllLines(
            PathOf(kind), lines.Length > 0 ? lines : throw new InvalidOperationException($"The release shows no facts for {kind}.txt."));
    }

    private string PathOf(string kind) => Path.Combine(Folder, kind + ".txt");
}
