using System.Diagnostics.Metrics;
using System.Net;
using StreamHouse.Rpc.Tls;
using StreamHouse.Services.Security;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;
using StreamHouse.Services.Tls;

namespace StreamHouse.Services.Listening;

/// <summary>The TLS of all listeners. It checks their files every few seconds, and on request. A listener without a certificate is null.</summary>
internal sealed class ServerTls : IDisposable
{
    /// <summary>How often the files are read.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    private readonly ITimer? _timer;

    /// <exception cref="StartupException">A file cannot be used.</exception>
    public ServerTls(ServerSettings settings, TimeProvider clock, ILogger log)
    {
        (Kafka, Grpc, Http) = (Open(nameof(Kafka)), Open(nameof(Grpc)), Open(nameof(Http)));
        Peers = settings.Get<ServerOptions>().IsDistributed ? Open(nameof(Peers)) : null;
        if ((Kafka ?? Grpc ?? Http ?? Peers) is not null)
        {
            _timer = clock.CreateTimer(_ => OnTimer(), null, CheckInterval, Timeout.InfiniteTimeSpan);
        }

        ListenerTls? Open(string section) => FilesOf(settings, section) is { IsEmpty: false } files
            ? new ListenerTls(section, files, clock, log)
            {
                IsCertificateOptional = section != nameof(Peers) && settings.Get<SecurityOptions>().CertificatesOptional,
            }
            : null;
    }

    public ListenerTls? Kafka { get; }

    public ListenerTls? Grpc { get; }

    public ListenerTls? Http { get; }

    public ListenerTls? Peers { get; }

    /// <summary>Finds settings that would leave a listener less protected than the operator believes.</summary>
    public static IEnumerable<string> FindProblems(ServerSettings settings)
    {
        foreach (string section in (string[])[nameof(Kafka), nameof(Grpc), nameof(Http), nameof(Peers)])
        {
            if (FilesOf(settings, section) is { IsEmpty: false, Certificate: "" })
            {
                yield return $"{section}:TlsCertificatePath: a key or an authority is set for this listener, so it needs a certificate too.";
            }
        }
        if (settings.Get<SecurityOptions>().CertificateRules.Length > 0
            && Array.TrueForAll([nameof(Kafka), nameof(Grpc), nameof(Http)], section => FilesOf(settings, section).Authority.Length == 0))
        {
            yield return "Security:CertificateRules: no listener asks clients for a certificate. Set TlsAuthorityPath too (docs/operate/tls.md).";
        }
        TlsFiles peers = FilesOf(settings, nameof(Peers));
        if (peers is { Certificate.Length: > 0, Authority: "" })
        {
            yield return "Peers:TlsAuthorityPath: TLS between servers needs the authority that issues the certificates of all servers.";
        }
    }

    /// <summary>Publishes when the certificates of the listeners expire.</summary>
    public static void ObserveExpiry(Meter meter, IReadOnlyList<BoundListener> listeners) => meter.CreateObservableGauge(
        "streamhouse.certificate.expiry.timestamp",
        () => listeners.Where(l => l.Tls is not null)
            .Select(l => new Measurement<long>(l.Tls!.Expiry.ToUnixTimeSeconds(), new KeyValuePair<string, object?>("listener", l.Protocol))),
        "s", "When the certificate in use expires, in seconds since 1970, by listener.");

    /// <summary>Logs a warning for each listener that other machines can reach without TLS.</summary>
    public static void WarnOfClearText(IReadOnlyList<BoundListener> listeners, ILogger log)
    {
        foreach (BoundListener listener in listeners.Where(l => !l.UsesTls && !IPAddress.IsLoopback(l.Endpoint.Address)))
        {
            log.ListensInClearText(listener.Name, listener.Endpoint);
        }
    }

    /// <summary>Reads the files now.</summary>
    public void Renew()
    {
        Kafka?.Renew();
        Grpc?.Renew();
        Http?.Renew();
        Peers?.Renew();
    }

    public void Dispose() => _timer?.Dispose();

    // The port for other servers has no defaults. Otherwise every client with a certificate could act as a server.
    private static TlsFiles FilesOf(ServerSettings settings, string section) =>
        settings.Get<TlsSettings>(section).GetFiles(section == nameof(Peers) ? null : settings.Get<ServerOptions>());

    // The timer does not repeat by itself, because a file system that hangs would then block more and more threads.
    private void OnTimer()
    {
        Renew();
        _timer?.Change(CheckInterval, Timeout.InfiniteTimeSpan);
    }
}
