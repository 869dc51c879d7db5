using System.Text.RegularExpressions;
using static StreamHouse.Links.Settings.SourceOptions;

namespace StreamHouse.Links.Settings;

/// <summary>Reads and checks the settings of a link's login.</summary>
internal static partial class LoginSettings
{
    public static string[] ListExtensions(this SourceOptions link) =>
        link.TokenExtensions.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Empty if neither the setting nor the address names a region.</summary>
    public static string FindRegion(this SourceOptions link) =>
        link.AwsRegion.Length > 0 ? link.AwsRegion : MskHost().Match(link.Address).Groups[1].Value;

    /// <summary>See <see cref="SourceOptions.FindProblems"/>.</summary>
    public static IEnumerable<string> FindLoginProblems(this SourceOptions link)
    {
        string mechanism = link.MechanismInForce;
        bool hasUser = link.User.Length > 0;
        bool hasPassword = link.Password.Length > 0 || link.PasswordPath.Length > 0;
        bool hasUrl = link.TokenUrl.Length > 0;
        bool passwordIsToken = mechanism == OAuth && !hasUrl;
        bool needsUser = !passwordIsToken && (hasPassword || hasUrl || (link.Mechanism.Length > 0 && mechanism != Iam));
        (bool IsWrong, string Problem)[] checks =
        [
            (mechanism is not (Plain or Scram256 or Scram512 or OAuth or Iam),
                $"Mechanism: it must be {Plain}, {Scram256}, {Scram512}, {OAuth} or {Iam}."),
            (needsUser && !hasUser, "User: a login needs a user."),
            (hasUser && !hasPassword, "Password: a login needs Password or PasswordPath."),
            (link.Password.Length > 0 && link.PasswordPath.Length > 0, "PasswordPath: set either it or Password."),
            (passwordIsToken && (hasUser || !hasPassword), $"TokenUrl: {OAuth} needs it, or else a token in PasswordPath and no User."),
            (hasUrl && mechanism != OAuth, $"TokenUrl: only {OAuth} uses it."),
            (hasUrl && !IsSafe(link.TokenUrl), "TokenUrl: it must be an https:// address without a login. Only loopback may have http://."),
            (link.TokenScope.Length > 0 && !hasUrl, "TokenScope: it needs TokenUrl."),
            (link.TokenAudience.Length > 0 && !hasUrl, "TokenAudience: it needs TokenUrl."),
            (link.TokenExtensions.Length > 0 && mechanism != OAuth, $"TokenExtensions: only {OAuth} uses them."),
            (!link.ListExtensions().All(Extension().IsMatch), "TokenExtensions: each must be name=value, with a name of letters other than 'auth'."),
            (link.AwsRegion.Length > 0 && mechanism != Iam, $"AwsRegion: only {Iam} uses it."),
            (mechanism == Iam && !Region().IsMatch(link.FindRegion()), "AwsRegion: set it to the cluster's region, such as eu-west-1."),
            (SourceAddress.ParseList(link.Address)?.Any(link.ExposesLoginTo) == true, $"Tls: {link.ExplainExposure("the source")}"),
            (link.ExposesRegistryLogin(), "Registry: http:// would send its password in clear text. Use https://, or set AllowClearTextLogin=true."),
        ];
        return checks.Where(check => check.IsWrong).Select(check => check.Problem);
    }

    /// <summary>Whether a login at a broker would put a password or a token on the network, against the settings. SCRAM sends neither.</summary>
    public static bool ExposesLoginTo(this SourceOptions link, SourceAddress broker) =>
        link is { UsesTls: false, AllowClearTextLogin: false, MechanismInForce: Plain or OAuth or Iam } && !broker.IsLoopback;

    public static string ExplainExposure(this SourceOptions link, string broker) =>
        $"The link would send its {(link.MechanismInForce == Plain ? "password" : "token")} to {broker} in clear text. "
        + "Set its Tls=true, or accept that with its AllowClearTextLogin=true.";

    private static bool ExposesRegistryLogin(this SourceOptions link) => link is { RegistryUser.Length: > 0, AllowClearTextLogin: false }
        && Uri.TryCreate(link.Registry, UriKind.Absolute, out Uri? url) && url is { Scheme: "http", IsLoopback: false };

    private static bool IsSafe(string text) => Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
        && url is { UserInfo: "" } and ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true });

    [GeneratedRegex(@"\.kafka(?:-serverless)?\.([a-z0-9-]+)\.amazonaws\.com")]
    private static partial Regex MskHost();

    [GeneratedRegex(@"\A[a-z]+(-[a-z]+)+-[0-9]+\z")]
    private static partial Regex Region();

    [GeneratedRegex(@"\A(?!auth=)[A-Za-z]+=[ -~]+\z")]
    private static partial Regex Extension();
}
