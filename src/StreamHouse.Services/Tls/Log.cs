using System.Net;

namespace StreamHouse.Services.Tls;

internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Information, "Using the renewed certificate files for {section}. The certificate is valid until {end:u}")]
    public static partial void CertificateRenewed(this ILogger logger, string section, DateTimeOffset end);

    [LoggerMessage(2, LogLevel.Error, "The renewed certificate for {section} cannot be used, so the old one stays in use. {reason}")]
    public static partial void CertificateUnusable(this ILogger logger, string section, string reason);

    [LoggerMessage(3, LogLevel.Warning, "Refused {remote} as a client of {section}: {reason}. This message appears at most once a minute")]
    public static partial void HandshakeRefused(this ILogger logger, EndPoint? remote, string section, string reason);

    [LoggerMessage(4, LogLevel.Information, "Checked the certificate files after SIGHUP. Other settings change only with a restart")]
    public static partial void CheckedAfterSignal(this ILogger logger);

    [LoggerMessage(
        5, LogLevel.Warning,
        "{listener} listens on {address} in clear text. Anyone on the network can read its records and passwords. Set up TLS (docs/operate/tls.md)")]
    public static partial void ListensInClearText(this ILogger logger, string listener, IPEndPoint address);
}
