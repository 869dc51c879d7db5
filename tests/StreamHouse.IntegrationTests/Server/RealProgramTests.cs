using Confluent.Kafka;
using StreamHouse.IntegrationTests.Browser;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Kafka.Transactions;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>The programs as a new user meets them. It is one test, because the start of the server costs more than all its steps.</summary>
[Quick]
public sealed class RealProgramTests
{
    [Fact]
    public async Task Server_serves_a_Kafka_client_streamctl_and_a_browser_and_stops_cleanly()
    {
        await using ServerProcess server = await TestSite.Busy.StartProcessAsync();
        string[] values = [.. Enumerable.Range(0, ConfluentCopier.RecordsPerTransaction).Select(i => $"record-{i}")];
        CommittedTopics topics = new(server.Kafka);
        await topics.CreateAsync("copy-in", "copy-out");
        await topics.WriteAsync("copy-in", values.Select(value => new Message<string, string> { Key = "key", Value = value }));

        using (ConfluentCopier copier = new(server.Kafka, "copy", (int)Eventually.Limit.TotalMilliseconds))
        {
            copier.Prepare();
            topics.Read("copy-out").ShouldBeEmpty();
            copier.Commit();
        }
        (await topics.ReadAsync("copy-out", read => read.Count >= values.Length)).Select(message => message.Value).ShouldBe(values);

        string timeout = $"{Eventually.Limit.TotalSeconds}s";
        ToolRun run = await Tool.RunAsync(CliRun.Executable, ["consume", "copy-out", "-o", "raw", "-a", $"{server.Grpc}", "--timeout", timeout], "");
        (run.ExitCode, run.Output).ShouldBe((0, $"{string.Join('\n', values)}\n"), run.Error);

        using HttpClient browser = ConsoleGateTests.Connect(server.Http);
        (await browser.GetStringAsync("/topics")).ShouldContain("_console/");

        (await server.StopAsync()).ShouldBe(0, server.Log);
    }
}
