using System.Diagnostics;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Support;

[assembly: AssemblyFixture(typeof(Azurite))]

namespace StreamHouse.IntegrationTests.Objects;

/// <summary>Microsoft's emulator of Azure Blob Storage, on loopback and in memory. The first test that needs it installs and starts it.</summary>
public sealed class Azurite : IAsyncDisposable
{
    public const string Account = "streamhouse";

    private static readonly Lazy<Task<string>> Program = new(InstallAsync);

    private readonly Lazy<Task<string>> _endpoint;
    private Process? _process;

    public Azurite() => _endpoint = new(StartAsync);

    public string Key { get; } = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    /// <summary>A certificate and its key. With them, the emulator uses https and accepts the tokens of identities.</summary>
    public (string Certificate, string Key)? Tls { get; init; }

    /// <summary>The environment variables that make a server use a container with its key.</summary>
    public static Dictionary<string, string> VariablesOf(AzureStoreOptions options) => new()
    {
        ["STREAMHOUSE_CONTAINER"] = options.Container,
        ["AZURE_STORAGE_CONNECTION_STRING"] =
            $"DefaultEndpointsProtocol=http;AccountName={Account};AccountKey={options.AccountKey};BlobEndpoint={options.EndpointUrl}",
    };

    /// <summary>Returns the settings of a container that does not exist yet.</summary>
    public async Task<AzureStoreOptions> NextContainerAsync()
    {
        RequiredTools.Require("node", "npm");
        return new() { Container = $"test-{Guid.NewGuid():N}", EndpointUrl = await _endpoint.Value, AccountKey = Key, AllowHttp = true };
    }

    /// <summary>Returns the settings of a new, empty container.</summary>
    public async Task<AzureStoreOptions> CreateContainerAsync()
    {
        AzureStoreOptions options = await NextContainerAsync();
        using IBucket container = options.Open(TimeProvider.System, NullLoggerFactory.Instance);
        await container.CreateBucketAsync(TestContext.Current.CancellationToken);
        return options;
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }
    }

    private static async Task<string> InstallAsync()
    {
        string folder = Path.Combine(GuidePages.Root, "tests/StreamHouse.IntegrationTests/Objects/azurite");
        folder = await PackageInstaller.InstallAsync(folder);
        return Path.Combine(folder, "node_modules/azurite/dist/src/blob/main.js");
    }

    private async Task<string> StartAsync()
    {
        string[] arguments =
        [
            await Program.Value, "--blobHost", "127.0.0.1", "--blobPort", "0", "--inMemoryPersistence", "--silent", "--skipApiVersionCheck",
            "--disableTelemetry",
            .. Tls is (string certificate, string key) ? ["--cert", certificate, "--key", key, "--oauth", "basic"] : Array.Empty<string>(),
        ];
        ProcessStartInfo start = new("node", arguments) { RedirectStandardOutput = true, WorkingDirectory = Path.GetTempPath() };
        start.Environment["AZURITE_ACCOUNTS"] = $"{Account}:{Key}";
        _process = Process.Start(start)!;
        while (await _process.StandardOutput.ReadLineAsync().WaitAsync(Eventually.Limit) is { } line)
        {
            if (line.Split(" successfully listens on ") is [_, string address])
            {
                return $"{address}/{Account}";
            }
        }
        throw new InvalidOperationException("Azurite ended before it listened. Its standard error says why.");
    }
}
