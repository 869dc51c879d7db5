namespace StreamHouse.Raft.Tests.Transcripts;

public sealed class TranscriptTests
{
    public static TheoryData<string> Names => [.. Transcript.Names];

    [Theory]
    [MemberData(nameof(Names))]
    public void Transcript_holds(string name)
    {
        string[] lines = Transcript.LinesOf(name);

        lines[0].ShouldStartWith("# ", customMessage: "A transcript begins with what it shows.");
        lines.ShouldContain(line => line.StartsWith("expect ", StringComparison.Ordinal));
        string? failure = Transcript.FindFailure(name);
        Assert.True(failure is null, failure);
    }

    [Theory]
    [InlineData("expect B leads", "Line 3, \"expect B leads\": Expected 'Leader ', but found 'Follower '.")]
    [InlineData("B proposes x", "Line 3, \"B proposes x\": Expected 'accepted', but found 'not leader'.")]
    [InlineData("A sings", "Line 3, \"A sings\": The language lacks this sentence.")]
    public void A_wrong_line_is_named(string line, string failure) =>
        Transcript.Play(["the group has voters A B C", "A is elected", line]).ShouldBe(failure);

    [Fact]
    public void Every_sentence_of_the_language_is_used()
    {
        string[] used = [.. Transcript.Names.SelectMany(Transcript.LinesOf).Select(Transcript.SentenceOf).Distinct()];

        Transcript.Language.Where(sentence => !used.Any(sentence.Matches)).Select(sentence => sentence.Form).ShouldBeEmpty();
    }
}
