using StreamHouse.IntegrationTests.Guides;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Packaging;

public sealed class Arm64Tests
{
    /// <summary><c>STREAMHOUSE_TEST_ARCHIVES</c> can name a folder that has the archive.</summary>
    [Fact]
    [Long("It packs an archive, and runs it in an emulator.")]
    public async Task The_archive_runs_the_first_stream_and_keeps_its_records_through_a_kill()
    {
        RequiredTools.Require("qemu-aarch64", "micromamba", "kcat", "jq", "curl");
        string[] folder = Environment.GetEnvironmentVariable("STREAMHOUSE_TEST_ARCHIVES") is { Length: > 0 } given ? [given] : [];

        string output = await Tool.OutputAsync(Path.Combine(GuidePages.Root, "eng/try-arm64.sh"), folder, GuidePages.Root, TimeSpan.FromMinutes(45));

        TestContext.Current.TestOutputHelper?.Write(output);
        output.ShouldContain("Everything works as the page says.");
    }
}
