using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Rpc.Tls;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>A real server with mutual TLS on all listeners. The commands of docs/operate/tls.md add kcat and curl as clients.</summary>
public sealed class MutualTlsTests : FolderTest
{
    private const int HangUp = 1;

    private IRunningServer _server = null!;

    public MutualTlsTests() => IssueAll(days: 1);

    private TlsFiles ClientFiles => new($"{Folder}/client.pem", $"{Folder}/client.key", $"{Folder}/ca.pem");

    private TestSite Site =>
        TestSite.Quiet.With($"TlsCertificatePath={Folder}/server.pem", $"TlsKeyPath={Folder}/server.key", $"TlsAuthorityPath={Folder}/ca.pem");

    [Fact]
    public async Task Only_clients_of_the_authority_get_in_and_the_others_learn_why()
    {
        await using EmbeddedServer server = await Site.StartEmbeddedAsync();
        _server = server;
        using TestAuthority stranger = new(Folder, "stranger");
        (string certificate, string key) = stranger.Issue("x");
        (await FindAnsweringAsync(ClientFiles)).ShouldBe(["Kafka", "Grpc", "Http"]);
        (await FindAnsweringAsync(ClientFiles with { Certificate = "", Key = "" })).ShouldBeEmpty();
        foreach (string listener in (string[])["Kafka", "Grpc", "Http"])
        {
            string line = $"as a client of {listener}: it has shown no certificate";
            await Eventually.TrueAsync(() => server.Log.Contains(line, StringComparison.Ordinal), line, () => server.Log);
        }
        (await FindAnsweringAsync(ClientFiles with { Certificate = certificate, Key = key })).ShouldBeEmpty();

        string[] all = ["status", "--tls-ca", ClientFiles.Authority, "--tls-cert", ClientFiles.Certificate, "--tls-key", ClientFiles.Key];
        Uri clear = new UriBuilder(_server.Grpc) { Scheme = "http" }.Uri;
        (await CliRun.RunAsync(_server.Grpc, all)).Output.ShouldContain("https://127.0.0.1");
        (await CliRun.RunAsync(_server.Grpc, all[..5])).Error.ShouldContain("client.pem' cannot be used");
        (await CliRun.RunAsync(_server.Grpc, all[..3])).Error.ShouldContain("pass your certificate with --tls-cert");
        (await CliRun.RunAsync(_server.Grpc, all[..1])).Error.ShouldContain("Pass its authority with --tls-ca");
        (await CliRun.RunAsync(new UriBuilder(_server.Grpc) { Host = "localhost" }.Uri, all)).Error.ShouldContain("must name 'localhost'");
        (await CliRun.RunAsync(clear, all[..1])).Error.ShouldContain("This port uses TLS");
        (await CliRun.RunAsync(clear, all)).Error.ShouldContain("does not use TLS");

        ServiceCollection services = new();
        services.AddLogging().AddStreamHouse(options => Configure(options));
        services.AddStreamHouse("wary", options => Configure(options).TlsAuthorityPath = stranger.Path);
        services.AddHealthChecks().AddStreamHouse(timeout: TimeSpan.FromMinutes(1)).AddStreamHouse("wary", timeout: TimeSpan.FromSeconds(1));
        await using ServiceProvider provider = services.BuildServiceProvider();
        HealthReport health = await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        (health.Entries["streamhouse"].Status, health.Entries["streamhouse-wary"].Status).ShouldBe((HealthStatus.Healthy, HealthStatus.Unhealthy));
    }

    [Fact]
    public async Task New_authority_and_certificates_work_after_SIGHUP_and_open_connections_stay()
    {
        await using ServerProcess server = await Site.StartProcessAsync();
        _server = server;
        using HttpClient connected = new(new SocketsHttpHandler { ConnectCallback = ConnectOnce(ClientFiles.Read()) });
        await ShouldReportExpiryAsync(connected);
        await using StreamHouseClient createdBefore = new(Configure(new StreamHouseClientOptions()));
        TlsFiles old = ClientFiles with { Certificate = $"{Folder}/old.pem", Key = $"{Folder}/old.key" };
        File.Copy(ClientFiles.Certificate, old.Certificate);
        File.Copy(ClientFiles.Key, old.Key);

        IssueAll(days: 30);
        server.Signal(HangUp);
        await server.WaitForLogAsync("after SIGHUP");

        (await FindAnsweringAsync(old)).ShouldBeEmpty();
        await Eventually.TrueAsync(async () => (await createdBefore.Admin.GetStatusAsync()).IsReady, "The server is ready");
        await ShouldReportExpiryAsync(connected);
        File.Delete($"{Folder}/server.key");
        server.Signal(HangUp);
        await server.WaitForLogAsync("for Http cannot be used, so the old one stays in use");
        (await FindAnsweringAsync(ClientFiles)).ShouldBe(["Kafka", "Grpc", "Http"]);
        (await server.StopAsync()).ShouldBe(ExitCode.Success, server.Log);
    }

    // These credentials are useless after the renewal, so later requests succeed only on the first connection.
    private static Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>> ConnectOnce(TlsCredentials credentials) =>
        async (context, ct) => await OpenAsync(context.DnsEndPoint.Port, credentials, SslApplicationProtocol.Http11, ct);

    private static Task<SslStream> OpenAsync(int port, TlsCredentials credentials, SslApplicationProtocol protocol, CancellationToken ct)
    {
        SslClientAuthenticationOptions options = credentials.ForClient("127.0.0.1");
        options.ApplicationProtocols = [protocol];
        return TlsConnector.OpenAsync(new DnsEndPoint("127.0.0.1", port), options, ct);
    }

    private async Task ShouldReportExpiryAsync(HttpClient http)
    {
        using X509Certificate2 certificate = X509CertificateLoader.LoadCertificateFromFile($"{Folder}/server.pem");
        long expiry = new DateTimeOffset(certificate.NotAfter).ToUnixTimeSeconds();
        string metrics = await http.GetStringAsync(new Uri(_server.Http, "/metrics"));
        foreach (string listener in (string[])["kafka-internal", "grpc", "http"])
        {
            metrics.ShouldContain($"streamhouse_certificate_expiry_timestamp_seconds{{listener=\"{listener}\"}} {expiry}");
        }
    }

    // Sends a request to each listener, because with TLS 1.3 a refused client finishes its handshake too.
    private async Task<List<string>> FindAnsweringAsync(TlsFiles files)
    {
        (string, int, byte[])[] requests =
        [
            ("Kafka", IPEndPoint.Parse(_server.Kafka).Port, [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0]),
            ("Grpc", _server.Grpc.Port, [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8]),
            ("Http", _server.Http.Port, [.. "GET /health/live HTTP/1.0\r\n\r\n"u8]),
        ];
        List<string> answering = [];
        foreach ((string name, int port, byte[] request) in requests)
        {
            try
            {
                await using SslStream stream = await OpenAsync(
                    port, files.Read(), name == "Grpc" ? SslApplicationProtocol.Http2 : SslApplicationProtocol.Http11, CancellationToken.None);
                await stream.WriteAsync(request);
                await stream.ReadExactlyAsync(new byte[1]);
                answering.Add(name);
            }
            catch (Exception e) when (e is IOException or AuthenticationException)
            {
                // The listener has refused this client.
            }
        }
        return answering;
    }

    private StreamHouseClientOptions Configure(StreamHouseClientOptions options)
    {
        options.Addresses = [_server.Grpc.ToString()];
        (options.TlsCertificatePath, options.TlsKeyPath, options.TlsAuthorityPath) = ClientFiles;
        return options;
    }

    private void IssueAll(int days)
    {
        using TestAuthority authority = new(Folder, "ca") { Address = IPAddress.Loopback };
        authority.Issue("server", validUntil: TimeSpan.FromDays(days));
        authority.Issue("client");
    }
}
