namespace StreamHouse.FrontEnds.Kafka.Offsets;

/// <summary>Answers the questions of a request about many partitions. Deduplicates them and runs several concurrently.</summary>
internal static class PartitionQuestions
{
    /// <summary>Maximum number of concurrent questions per request. Each may read from objects.</summary>
    public const int AtOnceMax = 16;

    /// <summary>Answers all questions.</summary>
    /// <param name="questions">The questions, in request order.</param>
    /// <param name="answer">Answers one question. Called in request order.</param>
    /// <param name="gone">Cancelled when the client has disconnected.</param>
    /// <returns>The answers, in request order.</returns>
    public static async ValueTask<TAnswer[]> AnswerAsync<TQuestion, TAnswer>(
        IReadOnlyList<TQuestion> questions, Func<TQuestion, ValueTask<TAnswer>> answer, CancellationToken gone)
        where TQuestion : struct, IEquatable<TQuestion>
    {
        var answers = new TAnswer[questions.Count];
        int[] first = new int[questions.Count];
        Dictionary<TQuestion, int> asked = new(questions.Count);
        List<Task> atWork = [];
        for (int i = 0; i < answers.Length; i++)
        {
            gone.ThrowIfCancellationRequested();
            if (!asked.TryAdd(questions[i], i))
            {
                first[i] = asked[questions[i]];
                continue;
            }
            first[i] = i;
            if (atWork.Count == AtOnceMax)
            {
                atWork.Remove(await Task.WhenAny(atWork));
            }
            ValueTask<TAnswer> answering = answer(questions[i]);
            if (answering.IsCompletedSuccessfully)
            {
                answers[i] = answering.Result;
            }
            else
            {
                atWork.Add(KeepAsync(answering, answers, i));
            }
        }
        await Task.WhenAll(atWork);
        for (int i = 0; i < answers.Length; i++)
        {
            answers[i] = answers[first[i]];
        }
        return answers;
    }

    private static async Task KeepAsync<TAnswer>(ValueTask<TAnswer> answering, TAnswer[] answers, int at) => answers[at] = await answering;
}
