namespace StreamHouse.FrontEnds.Kafka.Groups;

/// <summary>
/// Answers groups that a request names more than once. Kafka repeats the answer each time. Here the repetitions of one response share a budget, and
/// those above it are left out. Otherwise a small request could demand an unbounded response.
/// </summary>
/// <param name="sizeOf">Estimates the size of an answer, in bytes.</param>
internal sealed class RepeatedAnswers<T>(Func<T, long> sizeOf)
{
    private const long BytesMax = 1 << 20;

    private readonly Dictionary<string, T> _byGroup = new(StringComparer.Ordinal);
    private readonly List<T> _answers = [];
    private long _repeatedBytes;

    /// <summary>All answers, in the order of the request.</summary>
    public IReadOnlyList<T> Answers => _answers;

    /// <summary>Adds the answer for a group. <paramref name="answer"/> runs once for each group.</summary>
    public async ValueTask AddAsync(string group, Func<ValueTask<T>> answer)
    {
        if (!_byGroup.TryGetValue(group, out T? known))
        {
            known = await answer();
            _byGroup.Add(group, known);
            _answers.Add(known);
        }
        else if ((_repeatedBytes += sizeOf(known)) <= BytesMax)
        {
            _answers.Add(known);
        }
    }
}
