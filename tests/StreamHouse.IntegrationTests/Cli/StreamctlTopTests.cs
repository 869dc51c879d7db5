using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.IntegrationTests.Deploying;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Cli;

/// <summary><c>streamctl top</c> and <c>streamctl health</c> against a real server.</summary>
public sealed class StreamctlTopTests
{
    [Fact]
    public async Task Top_shows_traffic_and_health_follows_the_server_from_ready_to_gone()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        await Site.StreamctlAsync(server, "topic create orders --partitions 2");
        await Eventually.TrueAsync(
            async () =>
            {
                await Site.StreamctlAsync(server, "produce orders a b c");
                return (await Site.StreamctlAsync(server, "top --count 2 --interval 500ms")).Contains("\norders ", StringComparison.Ordinal);
            },
            "top shows the topic");
        string[] lines = (await Site.StreamctlAsync(server, "top -n 2 --interval 10ms -o json")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        lines.Select(line => JsonElement.Parse(line).GetProperty("servers")[0].GetProperty("partitions").GetInt32()).ShouldBe([2, 2]);
        (await CliRun.RunAsync(server.Grpc, "top", "--topics", "0")).ExitCode.ShouldBe(ExitCode.Usage);

        await UntilHealthAsync(server.Grpc, ExitCode.Success, "ready\nCHECK");
        await UntilHealthAsync(server.Grpc, 0, "STREAMHOUSE OK - ready\n", "--nagios");

        // A file in the place of the folder breaks the object store. The local topic still accepts records.
        string objects = Path.Combine(server.DataFolder, "objects");
        Directory.Move(objects, $"{objects}.away");
        await File.WriteAllTextAsync(objects, "", TestContext.Current.CancellationToken);
        await UntilHealthAsync(server.Grpc, ExitCode.Degraded, "\"status\": \"failing\"", "-o", "json");
        await UntilHealthAsync(server.Grpc, 1, "STREAMHOUSE WARNING - degraded; objectStore: unified: ", "--nagios");

        await server.DisposeAsync();
        await UntilHealthAsync(server.Grpc, ExitCode.Unreachable, "");
        await UntilHealthAsync(server.Grpc, 2, "STREAMHOUSE CRITICAL - No server runs", "--nagios");
    }

    /// <summary>Waits until <c>streamctl health</c> prints a text and exits with a code.</summary>
    internal static Task UntilHealthAsync(Uri server, int exitCode, string text, params string[] more) => Eventually.TrueAsync(
        async () => await CliRun.RunAsync(server, ["health", .. more]) is var run && run.ExitCode == exitCode
            && run.Output.Contains(text, StringComparison.Ordinal),
        $"streamctl health exits with {exitCode} and prints '{text}'");
}
