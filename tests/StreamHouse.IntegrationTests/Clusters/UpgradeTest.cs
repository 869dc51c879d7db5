using System.Net;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Clusters;

/// <summary>Real servers that a test restarts with another program. The test's output gets the log of each run.</summary>
public abstract class UpgradeTest : IAsyncDisposable
{
    private readonly List<(string Name, ServerProcess Process)> _runs = [];

    private protected ClusterSite Site { get; } = TestSite.Busy.CreateClusterSite(voters: 3);

    /// <summary>The latest run of each server.</summary>
    private protected Dictionary<string, ServerProcess> Servers { get; } = [];

    private protected Dictionary<string, int> KafkaPorts { get; } = "abc".ToDictionary(name => $"{name}", _ => FreePorts.Next());

    private protected string Bootstrap => string.Join(',', KafkaPorts.Values.Select(port => $"127.0.0.1:{port}"));

    public virtual async ValueTask DisposeAsync()
    {
        foreach ((string name, ServerProcess process) in _runs)
        {
            await process.DisposeAsync();
            TestContext.Current.TestOutputHelper?.WriteLine($"--- a run of {name}\n{process.Log}");
        }
        Site.Dispose();
    }

    private protected static async Task UntilHealthyAsync(ServerProcess server)
    {
        using HttpClient http = new() { BaseAddress = server.Http };
        await Eventually.ValueAsync(() => http.GetAsync(new Uri("/health/ready", UriKind.Relative)), ready => ready.StatusCode == HttpStatusCode.OK);
    }

    private protected async Task<ServerProcess> LaunchAsync(string name, string program, params string[] settings)
    {
        ServerProcess process = Site.NodeOf(name, settings).LaunchProcess(shell: $"exec '{program}' \"$@\"");
        _runs.Add((name, Servers[name] = process));
        await process.WaitUntilReadyAsync();
        return process;
    }

    private protected Task<CliRun> RunAsync(string name, string line) => CliRun.CheckAsync(Servers[name].Grpc, $"{line} --timeout 100s");
}
