using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Logins;

namespace StreamHouse.Hosting.Settings;

/// <summary>The settings that name files. The server opens some of them again and again, while its host may change the working folder.</summary>
internal static class PathSettings
{
    /// <summary>Makes the value of a setting absolute if it is a relative path. Returns any other value as it is.</summary>
    public static string Anchor(string key, string? text) => string.IsNullOrEmpty(text) || Path.IsPathRooted(text) || !IsPath(key, text)
        ? text ?? "" : Path.Join(Environment.CurrentDirectory, text);

    private static bool IsPath(string key, string text) => StandardFeatures.Settings.Find(key)?.Key switch
    {
        "DataDir" or "EndpointsFile" => true,
        "Audit:Path" => text != AuditFile.StandardOutput,
        "Security:TokenKeys" => SigningKeys.AddressOf(text) is null,
        var other => other?.EndsWith("Path", StringComparison.Ordinal) ?? false,
    };
}
