namespace StreamHouse.TestReport;

/// <summary>A failed test, or a suite that failed as a whole.</summary>
/// <param name="Repeat">The command that runs it again.</param>
internal sealed record Failure(string Name, string Message, IReadOnlyList<string> Frames, string Output, string Repeat)
{
    private const int DetailedMax = 20;
    private const int FramesMax = 6;
    private const int HeadLength = 1000;
    private const int TailLength = 3000;

    /// <summary>Prints each failure with its command. The first ones also get their messages and their output.</summary>
    public static void PrintAll(IEnumerable<Failure> failures, TextWriter writer)
    {
        foreach ((int index, Failure failure) in failures.Index())
        {
            writer.WriteLine($"FAILED {failure.Name}");
            if (index < DetailedMax)
            {
                PrintPart(failure.Message, writer);
                PrintPart(string.Join('\n', failure.Frames.Take(FramesMax)), writer);
                PrintPart(failure.Output, writer);
            }
            writer.WriteLine($"  To repeat it: {failure.Repeat}");
            writer.WriteLine();
        }
    }

    private static void PrintPart(string text, TextWriter writer)
    {
        // librdkafka reports each broken connection. These lines would crowd out the cause.
        string part = string.Join('\n', text.Split('\n').Where(line => !line.Contains("|FAIL|rdkafka", StringComparison.Ordinal)));
        if (part.Length > HeadLength + TailLength)
        {
            // A script's output has its cause at the end.
            part = $"{part[..HeadLength]}\n[artifacts/test-results has the whole text]\n{part[^TailLength..]}";
        }
        foreach (string line in part.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            writer.WriteLine($"  | {line}");
        }
    }
}
