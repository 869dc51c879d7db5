using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Guides;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>The demos and the soak succeed. They end with checks of their own.</summary>
[Collection(AuditSuite.Name)]
public sealed class DemoTests(ITestOutputHelper output)
{
    [Fact]
    public Task Demo_of_one_server_succeeds() => Demo_succeeds("complete");

    [Theory]
    [Long("Each needs the machine alone for about a minute.")]
    [InlineData("cluster")]
    [InlineData("distributed")]
    [InlineData("elastic")]
    [InlineData("queue")]
    [InlineData("recovery")]
    [InlineData("regions")]
    public async Task Demo_succeeds(string name)
    {
        ToolRun demo = await Tool.RunAsync(Path.Combine(GuidePages.Root, "demo.sh"), [name], "", patience: TimeSpan.FromMinutes(4));

        demo.ExitCode.ShouldBe(0, demo.Output + demo.Error);
        output.WriteLine(demo.Output);
    }

    [Theory]
    [Long("Each takes an hour.")]
    [InlineData("cluster")]
    [InlineData("fleet")]
    public async Task Soak_succeeds(string kind)
    {
        ToolRun soak = await Tool.RunAsync(Path.Combine(GuidePages.Root, "soak.sh"), [kind], "", patience: TimeSpan.FromMinutes(70));

        soak.ExitCode.ShouldBe(0, soak.Output + soak.Error);
        output.WriteLine(soak.Output);
    }
}
