using System.Net;
using StreamHouse.Hosting.Settings;
using StreamHouse.Server.CommandLine;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Tls;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Server;

public sealed class ServerTlsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("server-tls-").FullName;
    private readonly ManualTimeProvider _clock = new();
    private readonly LogLines _log = new();
    private readonly TestAuthority _authority;

    public ServerTlsTests()
    {
        _authority = new TestAuthority(_folder, "ca");
        _clock.JumpWallClock(DateTimeOffset.UtcNow - _clock.GetUtcNow());
    }

    public void Dispose()
    {
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void Sections_override_the_files_of_the_top_level()
    {
        using ServerTls tls = Start([.. Issue("all"), .. Issue("web", "Http:"), $"Kafka:TlsAuthorityPath={_authority.Path}"]);

        ListenerTls?[] listeners = [tls.Kafka, tls.Grpc, tls.Http];
        listeners.Select(SubjectOf).ShouldBe(["CN=all", "CN=all", "CN=web"]);
        listeners.Select(l => l!.ForServer(_ => { }).ClientCertificateRequired).ShouldBe([true, false, false]);
    }

    [Theory]
    [InlineData("Grpc:TlsAuthorityPath=ca.pem", "Grpc:TlsCertificatePath: a key or an authority is set")]
    [InlineData("TlsAuthorityPath=ca.pem Kafka:TlsCertificatePath=a.pem", "Http:TlsCertificatePath: a key or an authority is set")]
    [InlineData("Peers:TlsCertificatePath=a.pem TlsAuthorityPath=ca.pem", "Peers:TlsAuthorityPath: TLS between servers needs")]
    public void Half_a_setup_stops_the_start(string settings, string message) =>
        Should.Throw<InvalidSettingsException>(() => Start(settings.Split(' '))).Message.ShouldContain(message);

    [Fact]
    public void Secret_that_Kubernetes_swaps_is_used_without_a_signal()
    {
        Mount("first");
        File.CreateSymbolicLink($"{_folder}/tls.crt", "..data/tls.crt");
        File.CreateSymbolicLink($"{_folder}/tls.key", "..data/tls.key");
        using ServerTls tls = Start([$"TlsCertificatePath={_folder}/tls.crt", $"TlsKeyPath={_folder}/tls.key"]);
        _clock.Advance(ServerTls.CheckInterval);
        _log.All.ShouldBeEmpty();

        Directory.Delete($"{_folder}/..data");
        Mount("second");
        _clock.Advance(ServerTls.CheckInterval);

        new[] { tls.Kafka, tls.Grpc, tls.Http }.Select(SubjectOf).Distinct().ShouldBe(["CN=second"]);

        void Mount(string name)
        {
            (string certificate, string key) = _authority.Issue(name);
            Directory.CreateDirectory($"{_folder}/{name}");
            File.Move(certificate, $"{_folder}/{name}/tls.crt");
            File.Move(key, $"{_folder}/{name}/tls.key");
            Directory.CreateSymbolicLink($"{_folder}/..data", name);
        }
    }

    [Theory]
    [InlineData("old key", "a.key' cannot be used")]
    [InlineData("half a chain", "a.pem' contains an incomplete certificate")]
    [InlineData("empty authority", "ca.pem' contains no certificate")]
    [InlineData("missing", "a.key' cannot be read")]
    [InlineData("expired", "not now. Renew it.")]
    public void Broken_renewal_keeps_the_old_certificate_and_is_logged_once(string fault, string reason)
    {
        using ServerTls tls = Start([.. Issue("a", "Http:"), $"Http:TlsAuthorityPath={_authority.Path}"]);
        DateTimeOffset old = tls.Http!.Expiry;
        (string oldKey, string authority) = (File.ReadAllText($"{_folder}/a.key"), File.ReadAllText(_authority.Path));
        (string certificate, string key) = _authority.Issue("a", validUntil: TimeSpan.FromDays(9));
        Action damage = fault switch
        {
            "old key" => () => File.WriteAllText(key, oldKey),
            "half a chain" => () => File.AppendAllText(certificate, $"\n{authority[..100]}"),
            "empty authority" => () => File.WriteAllText(_authority.Path, ""),
            "missing" => () => File.Delete(key),
            _ => () => _authority.Issue("a", validUntil: TimeSpan.FromHours(-1)),
        };

        damage();
        _clock.Advance(3 * ServerTls.CheckInterval);

        tls.Http.Expiry.ShouldBe(old);
        _log.All.ShouldHaveSingleItem().ShouldContain(reason);
        File.WriteAllText(_authority.Path, authority);
        _authority.Issue("a", validUntil: TimeSpan.FromDays(9));
        _clock.Advance(ServerTls.CheckInterval);
        tls.Http.Expiry.ShouldBeGreaterThan(old.AddDays(7));
    }

    [Fact]
    public void Only_clear_text_beyond_loopback_gets_a_warning()
    {
        using ServerTls tls = Start(Issue("a"));

        ServerTls.WarnOfClearText(
            [
                new BoundListener("http", "HTTP", new(IPAddress.Any, 8080), () => 0),
                new BoundListener("grpc", "gRPC", new(IPAddress.Any, 50051), () => 0, tls.Grpc),
                new BoundListener("kafka-internal", "Kafka", new(IPAddress.IPv6Loopback, 9092), () => 0),
            ],
            _log);

        _log.All.ShouldHaveSingleItem().ShouldStartWith("Warning: HTTP listens on 0.0.0.0:8080 in clear text");
    }

    private static string SubjectOf(ListenerTls? tls) => tls!.ForServer(_ => { }).ServerCertificateContext!.TargetCertificate.Subject;

    private string[] Issue(string name, string section = "")
    {
        (string certificate, string key) = _authority.Issue(name);
        return [$"{section}TlsCertificatePath={certificate}", $"{section}TlsKeyPath={key}"];
    }

    private ServerTls Start(string[] settings)
    {
        SettingValues values = new(ProgramFeatures.Settings);
        foreach (string[] setting in settings.Select(s => s.Split('=', 2)))
        {
            values.Add(setting[0], new SettingValue(setting[1], "test"));
        }
        return new ServerTls(values.Bind(), _clock, _log);
    }
}
