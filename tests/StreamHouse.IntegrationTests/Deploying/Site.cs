using System.Text.RegularExpressions;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>
/// Stands in for an operator's machines, database and bucket. Each machine or container gets its own loopback address, so that the ports of the files
/// are free. The examples of the guides are replaced by real values.
/// </summary>
internal sealed partial class Site(S3Server bucket, string database) : IAsyncDisposable
{
    public const string Deployment = "docs/operate/deployment.md";
    public const string Helm = "docs/operate/helm.md";
    public const string Migration = "docs/operate/migration.md";

    private readonly string _network = $"127.{Random.Shared.Next(100, 250)}.{Random.Shared.Next(250)}";
    private readonly List<string> _hosts = [];
    private readonly List<ServerProcess> _servers = [];

    /// <summary>The guides that need a site. The tests of this folder check them instead of <see cref="GuideTests"/>.</summary>
    public static IReadOnlyList<string> Pages { get; } = [Deployment, Helm, Migration];

    public string Folder { get; } = Directory.CreateTempSubdirectory("streamhouse-site-").FullName;

    public S3Server Bucket => bucket;

    public string Database => database;

    /// <summary>The variables that name the database and the bucket.</summary>
    public Dictionary<string, string> Stores => new(bucket.Environment) { ["DATABASE_URL"] = database };

    public static async Task<Site> CreateAsync(S3Gateway gateway)
    {
        S3Server bucket = new(gateway);
        await bucket.InitializeAsync();
        return new Site(bucket, await PostgresServer.CreateDatabaseAsync());
    }

    /// <summary>The commands right below a heading of a guide.</summary>
    public static string CommandsOf(string page, string heading)
    {
        string[] lines = File.ReadAllLines(Path.Combine(GuidePages.Root, page));
        string commands = string.Concat(GuidePages.BlocksOf(page)
            .Where(block => lines[..block.Line].Last(l => l.StartsWith('#')).TrimStart('#', ' ') == heading).Select(block => block.Text));
        commands.ShouldNotBeEmpty($"{page}: {heading}");
        return commands;
    }

    /// <summary>Runs streamctl, which must succeed. Returns its output.</summary>
    public static async Task<string> StreamctlAsync(IRunningServer server, string arguments)
    {
        CliRun run = await CliRun.RunAsync(server.Grpc, [.. arguments.Split(' '), "--timeout", "1m"]);
        run.ExitCode.ShouldBe(0, $"{arguments}: {run.Error}\n{server.Log}");
        return run.Output;
    }

    public string AddressOf(string host)
    {
        if (!_hosts.Contains(host))
        {
            _hosts.Add(host);
        }
        return $"{_network}.{_hosts.IndexOf(host) + 1}";
    }

    /// <summary>Replaces the examples in a text, as the reader would.</summary>
    public string Fill(string text) => Example().Replace(text, example => example.Value switch
    {
        "my-bucket" => bucket.Bucket,
        "MY-KEY" => bucket.Options.AccessKeyId!,
        "MY-SECRET" => bucket.Options.SecretAccessKey!,
        "https://s3.example.org" => bucket.Endpoint,
        ['/', ..] => Folder + example.Value,
        ['n', ..] => AddressOf(example.Value),
        _ => database,
    });

    /// <summary>Runs commands, which must all succeed. Returns their output.</summary>
    public async Task<string> ShellAsync(string commands)
    {
        string programs = Path.Combine(Folder, "streamhouse");
        if (!Directory.Exists(programs))
        {
            // Scripts, because the programs of a test build do not work outside their folders.
            Directory.CreateDirectory(programs);
            await File.WriteAllTextAsync(Path.Combine(programs, "streamhouse"), $"#!/bin/sh\nexec '{ServerProcess.Executable}' \"$@\"\n");
            await File.WriteAllTextAsync(Path.Combine(programs, "streamctl"), $"#!/bin/sh\nexec '{CliRun.Executable}' \"$@\"\n");
            await File.WriteAllTextAsync(Path.Combine(programs, "libe_sqlite3.so"), "");
            Directory.CreateSymbolicLink(Path.Combine(Folder, "deploy"), DeployFiles.PathOf(""));
        }
        string prelude = $$"""
            streamhouse() { sh streamhouse/streamhouse "$@"; }
            streamctl() { sh streamhouse/streamctl "$@"; }
            export AWS_ENDPOINT_URL={{bucket.Endpoint}} AWS_ALLOW_HTTP=true no_proxy='*'
            """;
        ToolRun run = await Tool.RunAsync("bash", ["-euc", $"{prelude}\n{Fill(commands)}"], "", Folder, TimeSpan.FromMinutes(5));
        run.ExitCode.ShouldBe(0, $"{commands}\n{run.Output}\n{run.Error}");
        return run.Output;
    }

    /// <summary>Starts a server with a container's variables. It listens at the host's address instead of all interfaces.</summary>
    public async Task<ServerProcess> StartAsync(string host, IReadOnlyDictionary<string, string> variables)
    {
        string address = AddressOf(host), folder = Directory.CreateDirectory(Path.Combine(Folder, host)).FullName;
        variables["STREAMHOUSE_BIND"].ShouldBe("*");
        ServerProcess server = TestSite.Busy.WithUsualPorts().In(folder)
            .With($"EndpointsFile={folder}/endpoints.json")
            .LaunchProcess(
                variables.ToDictionary(v => v.Key, v => v.Value.Replace("0.0.0.0", address, StringComparison.Ordinal)), args: ["--bind", address]);
        _servers.Add(server);
        await server.WaitUntilReadyAsync();
        server.Log.ShouldNotContain("Ignoring the environment variable");
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_servers.Select(s => s.DisposeAsync().AsTask()));
        Directory.Delete(Folder, recursive: true);
    }

    [GeneratedRegex(@"my-bucket|MY-KEY|MY-SECRET|https://s3\.example\.org|/etc/|/usr/local/|node-\d\.example\.org|postgres://[^'\s]+")]
    private static partial Regex Example();
}
