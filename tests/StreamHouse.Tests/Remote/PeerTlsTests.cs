using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Peers.Release060;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Rpc.Tls;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Starting;
using StreamHouse.Services.Tls;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Remote;

/// <summary>TLS between servers: each side accepts only certificates of the fleet's authority.</summary>
public sealed class PeerTlsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("peer-tls-").FullName;
    private readonly TestAuthority _fleet;
    private readonly TestAuthority _stranger;
    private readonly LogLines _log = new();

    public PeerTlsTests()
    {
        _fleet = new TestAuthority(_folder, "fleet");
        _stranger = new TestAuthority(_folder, "stranger");
    }

    public void Dispose()
    {
        _fleet.Dispose();
        _stranger.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Servers_of_one_authority_accept_each_other_whatever_their_names()
    {
        await using Server server = Listen(_fleet, "a", out Func<Task<IPEndPoint>> start);

        (await AskAsync(TlsOf(_fleet, "b"), await start())).ShouldBe("answer");
        _log.All.ShouldBeEmpty();
    }

    [Fact]
    public async Task Certificate_of_another_authority_is_refused_with_a_message_on_both_sides()
    {
        await using Server server = Listen(_fleet, "a", out Func<Task<IPEndPoint>> start);
        IPEndPoint address = await start();

        HttpRequestException refused = await Should.ThrowAsync<HttpRequestException>(
            () => AskAsync(TlsOf(_stranger, "b"), address));

        refused.ToString().ShouldContain($"No connection to {address}: its certificate is not valid here");
        await ShouldLogAsync($"No connection to the server at {address}: its certificate is not valid here");
        await ShouldLogAsync("as a server of this fleet: ");
    }

    [Theory]
    [InlineData("none", "it has shown no certificate")]
    [InlineData("stranger", "its certificate is not valid here")]
    [InlineData("expired", "its certificate is not valid here: certificate has expired")]
    public async Task Server_answers_nobody_without_a_valid_certificate(string certificate, string reason)
    {
        await using Server server = Listen(_fleet, "a", out Func<Task<IPEndPoint>> start);
        (string Certificate, string Key)? files = certificate switch
        {
            "none" => null,
            "expired" => _fleet.Issue("x", TimeSpan.FromDays(-2), TimeSpan.FromDays(-1)),
            _ => _stranger.Issue("x"),
        };
        using TcpClient client = new();
        await client.ConnectAsync(await start());
        await using SslStream stream = new(client.GetStream(), false, (_, presented, _, _) => presented is not null);

        await Should.ThrowAsync<Exception>(async () =>
        {
            await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = "a",
                ApplicationProtocols = [SslApplicationProtocol.Http2],
                ClientCertificateContext = files is { } f ? new TlsFiles(f.Certificate, f.Key, "").Read().Own : null,
            });
            await stream.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());
            if (await stream.ReadAsync(new byte[100]) == 0)
            {
                throw new AuthenticationException("The server has closed the connection.");
            }
        });

        await ShouldLogAsync(reason);
    }

    [Fact]
    public async Task Port_without_TLS_refuses_the_requests_of_servers()
    {
        await using Peering peering = new(TlsOf(_fleet, "a"), () => "", _log);
        await using WebListener server = Listen(null, app => ClearTextPeers.Guard(app.MapPost("/{service}/{method}", static () => "answer"), peering));
        IPEndPoint address = await server.StartAsync(CancellationToken.None);
        using HttpClient client = new(new PeerRefusals(_log, new SocketsHttpHandler()));

        using HttpResponseMessage response = await client.SendAsync(new HttpRequestMessage(HttpMethod.Post, $"http://{address}/streamhouse.peer.v1.PeerService/AwaitNews")
        {
            Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        });

        response.Headers.GetValues("grpc-status").ShouldBe(["16"]);
        await ShouldLogAsync("as a server of this fleet: it uses the gRPC port, without a certificate");
        await ShouldLogAsync($"No connection to the server at {address}: This server accepts other servers only with a certificate");
    }

    [Fact]
    public async Task Renewed_certificate_is_used_without_a_restart_and_a_damaged_one_is_not()
    {
        ListenerTls certificates = Open(OptionsOf(_fleet, "a"));
        string first = SerialOf(certificates);

        _fleet.Issue("a");
        string second = SerialOf(certificates);
        File.WriteAllText(Path.Combine(_folder, "a.key"), "damaged");
        string third = SerialOf(certificates);

        second.ShouldNotBe(first);
        third.ShouldBe(second);
        await ShouldLogAsync("Using the renewed certificate");
        await ShouldLogAsync("so the old one stays in use");
    }

    [Theory]
    [InlineData("1.3.6.1.5.5.7.3.2", "nistP384", "is not for servers")]
    [InlineData("1.3.6.1.5.5.7.3.1", "nistP384", "is not for clients")]
    [InlineData(null, "1024", "RSA key of 1024 bits")]
    [InlineData(null, "secp256k1", "a curve that clients refuse")]
    [InlineData(null, "2048", null)]
    [InlineData(null, "nistP384", null)]
    public void Renewed_certificate_is_used_only_if_the_other_end_can_accept_it(string? usage, string key, string? fault)
    {
        ListenerTls certificates = Open(OptionsOf(_fleet, "a"));
        string first = SerialOf(certificates);
        _fleet.Usage = usage;
        _fleet.CreateKey = () => int.TryParse(key, out int bits) ? RSA.Create(bits) : ECDsa.Create(ECCurve.CreateFromFriendlyName(key));

        _fleet.Issue("a");

        (SerialOf(certificates) == first).ShouldBe(fault is not null);
        _log.All.ShouldHaveSingleItem().ShouldContain(fault ?? "Using the renewed certificate");
    }

    /// <summary>The clock of the authority may be ahead of this server's.</summary>
    [Fact]
    public void Renewed_certificate_that_comes_early_is_used_once_it_is_valid()
    {
        JumpingClock clock = new();
        clock.Shift(TimeSpan.FromHours(-2));
        ListenerTls certificates = Open(OptionsOf(_fleet, "a"), clock);
        string first = SerialOf(certificates);
        _fleet.Issue("a", validFrom: TimeSpan.FromHours(-1));
        (SerialOf(certificates), SerialOf(certificates)).ShouldBe((first, first));
        _log.All.ShouldHaveSingleItem();

        clock.Shift(TimeSpan.FromHours(2));

        SerialOf(certificates).ShouldNotBe(first);
    }

    [Fact]
    public async Task Certificate_of_a_stranger_cannot_make_the_server_fetch_a_URL()
    {
        using TcpListener target = new(IPAddress.Loopback, 0);
        target.Start();
        _stranger.Url = $"http://{target.LocalEndpoint}/authority";

        await Server_answers_nobody_without_a_valid_certificate("stranger", "its certificate is not valid here");

        target.Pending().ShouldBeFalse();
    }

    [Fact]
    public void Unusable_files_stop_the_start_with_their_names()
    {
        PeerOptions good = OptionsOf(_fleet, "a");
        (string expired, string expiredKey) = _fleet.Issue("expired", TimeSpan.FromDays(-2), TimeSpan.FromDays(-1));

        Refuse(good with { TlsKeyPath = Path.Combine(_folder, "missing.key") }).ShouldContain("missing.key");
        Refuse(good with { TlsKeyPath = expiredKey }).ShouldContain("cannot be used");
        Refuse(good with { TlsCertificatePath = expired, TlsKeyPath = expiredKey }).ShouldContain("not now. Renew it.");
        Refuse(good with { TlsAuthorityPath = _stranger.Path }).ShouldContain("does not come from the authority");
        Refuse(good with { TlsAuthorityPath = expiredKey }).ShouldContain("contains no certificate");

        string Refuse(PeerOptions options)
        {
            StartupException refusal = Should.Throw<StartupException>(() => Open(options));
            refusal.ExitCode.ShouldBe(ExitCode.InvalidConfiguration);
            refusal.Message.ShouldContain("Peers:Tls");
            return refusal.Message;
        }
    }

    private static string SerialOf(ListenerTls certificates)
    {
        certificates.Renew();
        return certificates.ForServer(_ => { }).ServerCertificateContext!.TargetCertificate.SerialNumber;
    }

    private ListenerTls Open(PeerOptions options, TimeProvider? clock = null) =>
        new(ListenerTls.PeersSection, options.GetFiles(), clock ?? TimeProvider.System, _log);

    private PeerTls TlsOf(TestAuthority authority, string name) => new(LinkTrust.Everybody.Keys, Open(OptionsOf(authority, name)), _log);

    private static PeerOptions OptionsOf(TestAuthority authority, string name)
    {
        (string certificate, string key) = authority.Issue(name);
        return new PeerOptions { TlsCertificatePath = certificate, TlsKeyPath = key, TlsAuthorityPath = authority.Path };
    }

    private static async Task<string> AskAsync(PeerTls tls, IPEndPoint server)
    {
        using HttpClient client = new(new SocketsHttpHandler { ConnectCallback = tls.ConnectAsync });
        using HttpResponseMessage response = await client.SendAsync(new HttpRequestMessage(HttpMethod.Get, $"http://{server}/")
        {
            Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        });
        return await response.Content.ReadAsStringAsync();
    }

    private Server Listen(TestAuthority authority, string name, out Func<Task<IPEndPoint>> start)
    {
        Peering port = new(TlsOf(authority, name), () => "", _log);
        port.Listen(new(IPAddress.Loopback, 0));
        WebListener listener = Listen(port.Grpc, static app => app.MapGet("/", static () => "answer"));
        start = () => listener.StartAsync(CancellationToken.None);
        return new(port, listener);
    }

    private static WebListener Listen(StreamConnections? connections, Action<WebApplication> map) => new(
        new("peer", "Peers:Port", new(IPAddress.Loopback, 0), 100) { Connections = connections }, new LogLines(),
        services => services.Configure<KestrelServerOptions>(kestrel => kestrel.ConfigureEndpointDefaults(listen => listen.Protocols = HttpProtocols.Http2)), map);

    private Task<string> ShouldLogAsync(string text) =>
        Eventually.ValueAsync(() => Task.FromResult(string.Join('\n', _log.All)), log => log.Contains(text, StringComparison.Ordinal), text);

    private sealed record Server(Peering Port, WebListener Web) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await Port.DisposeAsync();
            await Web.DisposeAsync();
        }
    }
}
