namespace StreamHouse.IntegrationTests.Guides;

/// <summary>Runs the guide of the .NET client, which installs packages into an empty cache. A class of its own, to run beside the other pages.</summary>
public sealed class DotnetGuideTests
{
    public const string Page = "docs/use/dotnet-client.md";

    [Fact]
    public Task Client_installs_and_runs_as_the_guide_says() => GuidePage.CheckAsync(Page);
}
