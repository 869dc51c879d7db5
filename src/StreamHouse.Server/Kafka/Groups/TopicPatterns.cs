using System.Text.RegularExpressions;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;

namespace StreamHouse.Server.Kafka.Groups;

/// <summary>
/// Finds the topics whose whole name matches a client's regular expression. The search never backtracks, holds no lock, and runs on the thread pool.
/// Members with the same expression share its result until the topics change. Thread-safe.
/// </summary>
internal sealed class TopicPatterns(ITopicCatalog topics, TimeProvider clock)
{
    // The remembered results have at most this weight: one for each name and for each character of an expression.
    private const int WeightMax = 500_000;

    private static readonly TimeSpan SearchTimeMax = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Task<string[]>> _results = new(StringComparer.Ordinal);
    private long _version;
    private long _weight;

    /// <summary>Returns the names of all matching topics.</summary>
    /// <exception cref="PartRefusedException">The expression is invalid, or too complex.</exception>
    public async Task<IReadOnlyList<string>> MatchAsync(string pattern, CancellationToken ct)
    {
        if (pattern.Length > MemberHeartbeat.PatternLengthMax)
        {
            throw Invalid($"It has more than {MemberHeartbeat.PatternLengthMax} characters.");
        }
        Task<string[]>? result;
        lock (_lock)
        {
            if (_version != topics.Version || _weight > WeightMax)
            {
                (_version, _weight) = (topics.Version, 0);
                _results.Clear();
            }
            if (!_results.TryGetValue(pattern, out result))
            {
                _weight += 100 + pattern.Length;
                _results.Add(pattern, result = Task.Run(() => Search(pattern), CancellationToken.None));
            }
        }
        return await result.WaitAsync(ct);
    }

    private static PartRefusedException Invalid(string why) =>
        new(KafkaErrorCode.InvalidRegularExpression, $"The regular expression is not valid RE2 syntax, or too complex. {why}");

    private string[] Search(string pattern)
    {
        long start = clock.GetTimestamp();
        try
        {
            Regex regex = new($@"\A(?:{Re2Syntax.Translate(pattern)})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, SearchTimeMax);
            string[] names =
            [
                .. topics.List().Select(t => t.Name)
                    .Where(name => clock.GetElapsedTime(start) < SearchTimeMax ? regex.IsMatch(name) : throw new RegexMatchTimeoutException()),
            ];
            lock (_lock)
            {
                _weight += names.Length;
            }
            return names;
        }
        catch (RegexMatchTimeoutException)
        {
            throw Invalid($"The search took more than {SearchTimeMax.TotalSeconds} s.");
        }
        catch (RegexParseException e)
        {
            throw Invalid($"The error is {e.Error}.");
        }
        catch (Exception e) when (e is FormatException or NotSupportedException)
        {
            throw Invalid(e.Message);
        }
    }
}
