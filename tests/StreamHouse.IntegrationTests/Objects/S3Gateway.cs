using System.Diagnostics;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.Tests.Server;
using StreamHouse.Tests.Sites;

[assembly: AssemblyFixture(typeof(S3Gateway))]

namespace StreamHouse.IntegrationTests.Objects;

/// <summary>
/// A RADOS Gateway (eng/s3-server.sh) for all tests of a run. It starts when the first test class needs a bucket. eng/audit-stores.sh starts other
/// stores in its place, and names them in <c>STREAMHOUSE_TEST_S3_ENDPOINT</c>.
/// </summary>
public sealed class S3Gateway : IAsyncDisposable
{
    private static readonly string? Other = Environment.GetEnvironmentVariable("STREAMHOUSE_TEST_S3_ENDPOINT");

    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"streamhouse-s3-{Guid.NewGuid():N}");
    private readonly Lazy<Task<string>> _endpoint;
    private int _buckets;

    public S3Gateway() => _endpoint = new Lazy<Task<string>>(StartAsync);

    /// <summary>Its address.</summary>
    public Task<string> Endpoint => Other is null ? _endpoint.Value : Task.FromResult(Other);

    /// <summary>Returns a name that no other bucket has.</summary>
    public string NextBucket() => $"streamhouse-test-{Environment.ProcessId}-{Interlocked.Increment(ref _buckets)}";

    public async ValueTask DisposeAsync()
    {
        if (_endpoint.IsValueCreated)
        {
            await ScriptAsync("stop", _folder);
        }
    }

    private async Task<string> StartAsync()
    {
        int port = FreePorts.Next();
        await ScriptAsync("start", _folder, $"{port}");
        return $"http://127.0.0.1:{port}";
    }

    private static async Task ScriptAsync(params string[] arguments)
    {
        using Process script = Process.Start(
            new ProcessStartInfo(Repository.PathOf("eng/s3-server.sh"), arguments) { RedirectStandardError = true })!;
        string errors = await script.StandardError.ReadToEndAsync();
        await script.WaitForExitAsync();
        script.ExitCode.ShouldBe(0, errors);
    }
}
