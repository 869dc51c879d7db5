using System.Diagnostics;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.KafkaAdmin;

/// <summary>Administers a real server with kafka-python and checks its report of each step.</summary>
public sealed class KafkaPythonAdminTests
{
    private const string Python = "/usr/bin/python3";

    [Fact]
    public async Task Topics_configs_offsets_and_groups_are_administered()
    {
        RequiredTools.Require(Python, "/usr/lib/python3/dist-packages/kafka/__init__.py");
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();

        string[] told = await RunAsync(Path.Combine(AppContext.BaseDirectory, "KafkaAdmin", "admin.py"), server.Kafka);

        told.ShouldBe(
        [
            """["create", [["admin", 0]]]""",
            """["invalid", "InvalidTopicError"]""",
            """["partitions", 3]""",
            """["setting", "60000"]""",
            """["compact", "compact"]""",
            """["altered", ["2048", "604800000"]]""",
            """["broker", ["true"]]""",
            """["cluster", [1]]""",
            """["consumed", [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]]""",
            """["by time", 1]""",
            """["ends", [0, 3]]""",
            """["group", ["Stable", "consumer", 1]]""",
            """["groups", [["group", "consumer"]]]""",
            """["offsets", [[0, 4], [1, 3], [2, 3]]]""",
            """["deleted groups", [["group", "NoError"], ["nope", "GroupIdNotFoundError"]]]""",
            """["topics", []]""",
        ]);
    }

    private static async Task<string[]> RunAsync(params string[] arguments)
    {
        using CancellationTokenSource limit = new(Eventually.Limit);
        using Process process = Process.Start(new ProcessStartInfo(Python, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        Task<string> output = process.StandardOutput.ReadToEndAsync(limit.Token);
        Task<string> errors = process.StandardError.ReadToEndAsync(limit.Token);
        try
        {
            await process.WaitForExitAsync(limit.Token);
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill();
            }
        }
        process.ExitCode.ShouldBe(0, await errors);
        return (await output).Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
