using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using Grpc.Health.V1;
using Grpc.Net.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>How the real process starts, refuses to start, and stops.</summary>
public sealed partial class ServerLifetimeTests
{
    // The shorter timeout limits how long a start waits for another process.
    private static readonly TestSite Patient = TestSite.Quiet.With("StartTimeout=5m", "ShutdownTimeout=5m");

    [Fact]
    public async Task Start_on_an_empty_folder_serves_health_and_names_its_ports_in_a_file_until_it_stops()
    {
        await using ServerProcess server = await TestSite.Quiet.StartProcessAsync();

        using GrpcChannel channel = GrpcChannel.ForAddress(server.Grpc);
        HealthCheckResponse health = await new Health.HealthClient(channel).CheckAsync(new HealthCheckRequest(), cancellationToken: TestContext.Current.CancellationToken);

        health.Status.ShouldBe(HealthCheckResponse.Types.ServingStatus.Serving);
        server.Log.ShouldContain($"gRPC listens on {server.Grpc.GetLeftPart(UriPartial.Authority)} (this machine only");
        ReadyLine().IsMatch(server.Log).ShouldBeTrue(server.Log);
        string path = Path.Combine(server.DataFolder, "endpoints.json");
        JsonElement.Parse(await File.ReadAllTextAsync(path)).GetProperty("pid").GetInt32().ShouldBe(server.Id);
        using (TcpClient client = new())
        {
            await client.ConnectAsync(IPAddress.Loopback, server.Http.Port);
        }

        (await server.StopAsync()).ShouldBe(ExitCode.Success, server.Log);

        File.Exists(path).ShouldBeFalse();
    }

    [Fact]
    public async Task Log_can_be_JSON()
    {
        await using ServerProcess server = await TestSite.Quiet.StartProcessAsync(args: ["--log-format", "Json"]);

        foreach (string line in server.Log.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            using var entry = JsonDocument.Parse(line);
            entry.RootElement.GetProperty("time").GetDateTime().ShouldBe(DateTime.UtcNow, TimeSpan.FromMinutes(5));
            entry.RootElement.GetProperty("level").GetString().ShouldBeOneOf("Information", "Warning");
            entry.RootElement.GetProperty("message").GetString().ShouldNotBeNullOrEmpty();
        }
    }

    [Theory]
    [InlineData("--grpc-port", "gRPC")]
    [InlineData("--http-port", "HTTP")]
    [InlineData("--kafka-port", "Kafka")]
    public async Task Port_in_use_is_refused_with_its_flag(string flag, string protocol)
    {
        using TcpListener occupant = new(IPAddress.Loopback, 0);
        occupant.Start();
        int port = ((IPEndPoint)occupant.LocalEndpoint).Port;
        string[] others = [.. new[] { "--grpc-port", "--http-port", "--kafka-port" }.Where(f => f != flag).SelectMany(f => new[] { f, "0" })];

        await using ServerProcess server = TestSite.Quiet.With("StartTimeout=0s").LaunchProcess(args: [flag, $"{port}", .. others]);

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.AddressUnusable, server.Log);
        server.Log.ShouldContain($"The {protocol} address 127.0.0.1:{port} is in use by another process. Choose another port with {flag}");
        File.Exists(Path.Combine(server.DataFolder, "endpoints.json")).ShouldBeFalse();
    }

    [Fact]
    public async Task Data_folder_in_use_is_refused_with_the_holders_pid_and_sigterm_ends_a_start_that_waits_for_it()
    {
        await using EmbeddedServer first = await TestSite.Quiet.StartEmbeddedAsync();

        await using ServerProcess second = TestSite.Quiet.In(first.DataFolder).With("StartTimeout=0s").LaunchProcess();

        (await second.WaitForExitAsync()).ShouldBe(ExitCode.DataFolderInUse, second.Log);
        second.Log.ShouldContain($"(pid {Environment.ProcessId})");
        File.Exists(Path.Combine(first.DataFolder, "endpoints.json")).ShouldBeTrue();

        await using ServerProcess waiting = Patient.In(first.DataFolder).LaunchProcess();
        await waiting.WaitForLogAsync("Cannot start yet");
        (await waiting.StopAsync()).ShouldBe(ExitCode.Success, waiting.Log);
    }

    [Fact]
    public async Task Start_waits_for_the_folder_and_the_port_of_a_server_that_stops()
    {
        await using EmbeddedServer first = await Patient.With($"HttpPort={FreePorts.Next()}").StartEmbeddedAsync();
        string[] ports = ["--grpc-port", "0", "--http-port", $"{first.Http.Port}", "--kafka-port", "0"];
        await using ServerProcess sameFolder = Patient.In(first.DataFolder).LaunchProcess();
        await using ServerProcess samePort = Patient.LaunchProcess(args: ports);
        await sameFolder.WaitForLogAsync($"Cannot start yet: The data folder '{first.DataFolder}' is in use");
        await samePort.WaitForLogAsync("Cannot start yet: The HTTP address");

        await first.StopAsync();

        await sameFolder.WaitUntilReadyAsync();
        await samePort.WaitUntilReadyAsync();
        (await sameFolder.StopAsync()).ShouldBe(ExitCode.Success, sameFolder.Log);
    }

    [Fact]
    public async Task Killed_server_does_not_keep_its_folder_locked()
    {
        using TempFolder folder = new();
        await using (ServerProcess first = await TestSite.Quiet.In(folder.Path).StartProcessAsync())
        {
            await first.KillAsync();
        }

        await using EmbeddedServer second = await TestSite.Quiet.In(folder.Path).StartEmbeddedAsync();

        await second.StopAsync();
    }

    [Fact]
    public async Task Data_folder_that_is_a_file_is_refused()
    {
        using TempFile file = new();
        await using ServerProcess server = TestSite.Quiet.In(file.Path).LaunchProcess();

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.DataFolderUnusable, server.Log);
        server.Log.ShouldContain(file.Path);
    }

    [Fact]
    public async Task Data_folder_on_a_file_system_that_refuses_writes_is_refused()
    {
        // Root can write to read-only folders, but no user can create files in this one.
        await using ServerProcess server = TestSite.Quiet.In("/proc/self/fdinfo").LaunchProcess();

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.DataFolderUnusable, server.Log);
        server.Log.ShouldContain("--data-dir");
    }

    [Fact]
    public async Task Every_wrong_setting_is_reported_at_once_with_its_key()
    {
        await using ServerProcess server = TestSite.Quiet.WithUsualPorts()
            .With("NoSuchKey=1")
            .LaunchProcess(
                new Dictionary<string, string> { ["STREAMHOUSE_HTTP_PORT"] = "eighty", ["STREAMHOUSE_BIND"] = "nowhere" },
                args: ["--grpc-port", "70000"]);

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.InvalidConfiguration, server.Log);
        server.Log.ShouldContain("GrpcPort: 70000 is out of range, 0 to 65535 is allowed (--grpc-port)");
        server.Log.ShouldContain("NoSuchKey: there is no such setting (--set)");
        server.Log.ShouldContain("Bind: 'nowhere' is not an IP address");
        server.Log.ShouldContain("HttpPort: 'eighty' is not a whole number. (environment variable STREAMHOUSE_HTTP_PORT)");
    }

    [Fact]
    public async Task Missing_certificate_is_found_before_the_data_folder_is_created()
    {
        string folder = Path.Combine(Path.GetTempPath(), $"streamhouse-test-{Guid.NewGuid():N}");
        await using ServerProcess server = TestSite.Quiet.In(folder).With("Kafka:TlsCertificatePath=/no/such.pem").LaunchProcess();

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.InvalidConfiguration, server.Log);

        server.Log.ShouldContain("/no/such.pem");
        Directory.Exists(folder).ShouldBeFalse();
    }

    [Fact]
    public async Task Sigterm_does_not_wait_for_open_streams()
    {
        // A stop that waited for the stream would outlast the test.
        await using ServerProcess server = await TestSite.Quiet.With("ShutdownTimeout=5m").StartProcessAsync();
        using GrpcChannel channel = GrpcChannel.ForAddress(server.Grpc);
        using var watch = new Health.HealthClient(channel).Watch(new HealthCheckRequest(), cancellationToken: TestContext.Current.CancellationToken);
        (await watch.ResponseStream.MoveNext(TestContext.Current.CancellationToken)).ShouldBeTrue();

        int exit = await server.StopAsync();

        exit.ShouldBe(ExitCode.Success, server.Log);
    }

    [GeneratedRegex(@"Ready [\d.]+ s after the start of the command")]
    private static partial Regex ReadyLine();
}
