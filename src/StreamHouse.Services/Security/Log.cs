using System.Net;

namespace StreamHouse.Services.Security;

internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Warning, "Refused the login of '{user}' from {address}. {reason} This message appears at most once a minute")]
    public static partial void LoginRefused(this ILogger logger, string user, IPAddress address, string reason);

    [LoggerMessage(2, LogLevel.Warning, "The keys for tokens cannot be read, so the last ones stay in use: {reason} (Security:TokenKeys)")]
    public static partial void TokenKeysUnusable(this ILogger logger, string reason);

    [LoggerMessage(3, LogLevel.Warning, "Audit events cannot be written to {target}. Retrying: {reason} This message appears at most once a minute")]
    public static partial void AuditFailed(this ILogger logger, string target, string reason);

    [LoggerMessage(4, LogLevel.Information, "Clients must log in. Their rights come from the ACLs")]
    public static partial void LoginsAreOn(this ILogger logger);

    [LoggerMessage(5, LogLevel.Information, "Clients without a login are the user ANONYMOUS. All rights come from the ACLs")]
    public static partial void LoginsAreOptional(this ILogger logger);

    [LoggerMessage(6, LogLevel.Warning, "Clients must log in, but there is no super user. Start a server once with --create-admin")]
    public static partial void NoSuperUser(this ILogger logger);

    [LoggerMessage(7, LogLevel.Warning, "Logins are off, so the cluster's users and ACLs have no effect on this server (Security:Logins)")]
    public static partial void LoginsAreOff(this ILogger logger);

    [LoggerMessage(8, LogLevel.Information, "The user admin exists already and keeps its password. If that is lost, start once with --reset-admin")]
    public static partial void AdminExists(this ILogger logger);

    [LoggerMessage(10, LogLevel.Warning, "The ACLs of the link {Link} are not copied, and stay as they are. {Problem}")]
    public static partial void AclsNotCopied(this ILogger logger, string link, string problem);

    [LoggerMessage(11, LogLevel.Warning, "Schemas of the link {Link} are not copied. {Problem}")]
    public static partial void SchemasNotCopied(this ILogger logger, string link, string problem);
}
