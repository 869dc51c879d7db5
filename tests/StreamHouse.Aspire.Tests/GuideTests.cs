namespace StreamHouse.Aspire.Tests;

/// <summary>The guide's C# needs code that Aspire's SDK generates. So it quotes the sample, which <see cref="AppHostTests"/> runs.</summary>
public sealed class GuideTests
{
    [Fact]
    public void CSharp_of_the_guide_is_part_of_the_sample()
    {
        string sample = Path.GetDirectoryName(Projects.AppHost.ProjectPath)!;
        string sources = File.ReadAllText(Path.Combine(sample, "AppHost", "AppHost.cs"))
            + File.ReadAllText(Path.Combine(sample, "OrderWorker", "Program.cs"));
        string page = File.ReadAllText(Path.Combine(sample, "../../docs/use/aspire.md"));

        string[] blocks = [.. page.Split("```csharp\n").Skip(1).Select(b => b.Split("```")[0])];

        blocks.ShouldNotBeEmpty();
        blocks.ShouldAllBe(block => sources.Contains(block, StringComparison.Ordinal));
    }
}
