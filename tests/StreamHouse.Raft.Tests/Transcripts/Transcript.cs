using StreamHouse.Tests.Server;

namespace StreamHouse.Raft.Tests.Transcripts;

/// <summary>Plays the files in <c>Scripts</c>: one sentence a line, and comments after <c>#</c>.</summary>
internal static class Transcript
{
    public static string Folder { get; } = Repository.PathOf("tests/StreamHouse.Raft.Tests/Transcripts/Scripts");

    public static IReadOnlyList<Sentence> Language { get; } = [.. Actions.All, .. Expectations.All];

    public static IEnumerable<string> Names =>
        Directory.EnumerateFiles(Folder, "*.txt", SearchOption.AllDirectories).Select(f => Path.GetRelativePath(Folder, f)[..^4].Replace('\\', '/'))
            .Order(StringComparer.Ordinal);

    public static string[] LinesOf(string name) => File.ReadAllLines(Path.Combine(Folder, name + ".txt"));

    public static string SentenceOf(string line) => line.Split('#')[0].Trim();

    /// <summary>Returns null if every line holds, and otherwise the first that does not.</summary>
    public static string? FindFailure(string name) => Play(LinesOf(name));

    public static string? Play(string[] lines)
    {
        Stage stage = new();
        foreach ((int index, string text) in lines.Select(SentenceOf).Index().Where(line => line.Item.Length > 0))
        {
            try
            {
                Sentence sentence = Language.FirstOrDefault(s => s.Matches(text))
                    ?? throw new InvalidOperationException("The language lacks this sentence.");
                if (!text.StartsWith("expect ", StringComparison.Ordinal))
                {
                    stage.Sent.Clear();
                    stage.Refusals.Clear();
                }
                sentence.Play(stage, text);
                stage.Settle();
            }
            catch (Exception e)
            {
                return $"Line {index + 1}, \"{text}\": {e.Message}";
            }
        }
        return null;
    }
}
