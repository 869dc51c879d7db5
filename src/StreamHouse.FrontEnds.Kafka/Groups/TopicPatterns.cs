using System.Text.RegularExpressions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;

namespace StreamHouse.FrontEnds.Kafka.Groups;

/// <summary>
/// Finds the topics whose whole name matches a client's regular expression. Searches never backtrack, hold no lock, and run one after the other, so
/// that they use at most one core. Members with the same expression share its result until the topics change. Thread-safe.
/// </summary>
internal sealed class TopicPatterns(ITopicCatalog topics, TimeProvider clock)
{
    // Limits the size of the cached results. Each name, and each character of an expression, counts about one.
    private const int WeightMax = 500_000;
    private const int WaitingMax = 1000;

    private static readonly TimeSpan SearchTimeMax = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly TaskScheduler _searches = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
    private readonly Dictionary<string, Task<string[]>> _results = new(StringComparer.Ordinal);
    private long _version;
    private long _weight;
    private int _waiting;

    /// <summary>Returns the names of all matching topics.</summary>
    /// <exception cref="PartRefusedException">The expression is invalid or too complex, or the server is too busy for the search.</exception>
    public async Task<IReadOnlyList<string>> MatchAsync(string pattern, CancellationToken ct) => await FindAsync(pattern).WaitAsync(ct);

    /// <summary>Like <see cref="MatchAsync"/>, but returns null if the server is too busy to finish the search soon.</summary>
    /// <exception cref="PartRefusedException">The expression is invalid or too complex.</exception>
    public async Task<IReadOnlyList<string>?> TryMatchSoonAsync(string pattern, CancellationToken ct)
    {
        try
        {
            return await FindAsync(pattern).WaitAsync(SearchTimeMax, clock, ct);
        }
        catch (Exception e) when (e is TimeoutException or PartRefusedException { Code: not KafkaErrorCode.InvalidRegularExpression })
        {
            return null;
        }
    }

    private static PartRefusedException Invalid(string why) =>
        new(KafkaErrorCode.InvalidRegularExpression, $"The regular expression is not valid RE2 syntax, or too complex. {why}");

    private static PartRefusedException Busy(string why) => new(KafkaErrors.OfGroup(BrokerErrorCode.Overloaded), why);

    private static Regex Compile(string pattern)
    {
        try
        {
            return new Regex($@"\A(?:{Re2Syntax.Translate(pattern)})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant, SearchTimeMax);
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

    private Task<string[]> FindAsync(string pattern)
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
                if (_waiting >= WaitingMax)
                {
                    throw Busy("Too many regular expressions wait for their search. Try again soon.");
                }
                _waiting++;
                _weight += 100 + pattern.Length;
                _results.Add(pattern, result = Task.Factory.StartNew(
                    () => Search(pattern), CancellationToken.None, TaskCreationOptions.RunContinuationsAsynchronously, _searches));
            }
        }
        return result;
    }

    private string[] Search(string pattern)
    {
        string[] names = [];
        try
        {
            Regex regex = Compile(pattern);
            long start = clock.GetTimestamp();
            names =
            [
                .. topics.List().Select(t => t.Name)
                    .Where(name => clock.GetElapsedTime(start) < SearchTimeMax ? regex.IsMatch(name) : throw new RegexMatchTimeoutException()),
            ];
            return names;
        }
        catch (RegexMatchTimeoutException)
        {
            // The process may only have been paused. So the error is retriable, and the client's next request searches again.
            lock (_lock)
            {
                _results.Remove(pattern);
            }
            throw Busy($"The search for the topics of the regular expression took more than {SearchTimeMax.TotalSeconds} s. Simplify it.");
        }
        finally
        {
            lock (_lock)
            {
                _waiting--;
                _weight += names.Length;
            }
        }
    }
}
