using System.Text.RegularExpressions;

namespace StreamHouse.IntegrationTests.Guides;

/// <summary>Runs the programs of the pages whose server is in the same process. A comment after <c>WriteLine</c> says what the line prints.</summary>
public sealed partial class EmbeddingGuideTests
{
    [Theory]
    [InlineData("docs/use/testing.md")]
    [InlineData("docs/use/embedding.md")]
    [InlineData(WolverineGuideTests.Page)]
    public async Task Programs_print_what_their_comments_say(string page)
    {
        using TempFolder folder = new();
        GuideBlock[] programs = [.. GuidePages.BlocksOf(page).Where(block => block.Language == "csharp" && !WolverineGuideTests.IsSample(block))];
        programs.ShouldNotBeEmpty();
        foreach (GuideBlock program in programs)
        {
            string text = program.Text.Replace("\"events-data\"", $"\"{folder.Path}\"").Replace("=shop.db", $"={folder.Path}/shop.db");
            IReadOnlyList<string> printed = await GuideCompiler.RunAsync(text);

            printed.ShouldNotBeEmpty();
            printed.ShouldBe(Expected().Matches(program.Text).Select(match => match.Groups[1].Value), program.ToString());
        }
    }

    [GeneratedRegex(@"WriteLine\(.*\); // (.*)")]
    private static partial Regex Expected();
}
