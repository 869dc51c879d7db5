namespace StreamHouse.IntegrationTests.Audits;

/// <summary>The crash audit with the files and locks of macOS and Windows. Runs 3 rounds, or 100 with <c>STREAMHOUSE_TEST_LONG=1</c>.</summary>
[Long("It starts many processes, and a shorter crash audit runs in CI.")]
public sealed class PortableAuditTests(ITestOutputHelper output)
{
    // Small files and uploads, so that the kills meet renames, commits and recycled files.
    private static readonly Dictionary<string, string> Settings = new()
    {
        ["STREAMHOUSE_PLATFORM"] = "Portable",
        ["STREAMHOUSE_NODE_LOG__FILE_BYTES"] = "1060864",
        ["STREAMHOUSE_NODE_LOG__FILES_MAX"] = "8",
        ["STREAMHOUSE_NODE_LOG__FRAME_BYTES_MAX"] = "65536",
        ["STREAMHOUSE_LOCAL_UPLOADS__FLUSH_BYTES"] = "65536",
        ["STREAMHOUSE_LOCAL_UPLOADS__FLUSH_INTERVAL"] = "30ms",
        ["STREAMHOUSE_TAIL__RETAINED_BYTES_MAX"] = "0",
    };

    [Fact]
    public async Task Killed_portable_server_keeps_everything_acknowledged()
    {
        bool isLong = Tier.IsLong;
        CrashAudit audit = new(isLong ? Random.Shared.Next() : 1, Settings, server =>
        {
            // The setting has taken effect: there is no event loop.
            string[] threads = [.. Directory.GetDirectories($"/proc/{server.Id}/task").Select(NameOf)];
            threads.ShouldContain("node log");
            threads.ShouldNotContain("kafka-io");
            return Task.CompletedTask;
        });

        output.WriteLine(await audit.RunAsync(isLong ? 100 : 3));
    }

    private static string NameOf(string thread)
    {
        try
        {
            return File.ReadAllText(Path.Combine(thread, "comm")).Trim();
        }
        catch (IOException)
        {
            // The thread has ended.
            return "";
        }
    }
}
