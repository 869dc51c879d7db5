using StreamHouse.PlainText;

namespace StreamHouse.Services.Settings;

/// <summary>A setting of a running server.</summary>
/// <param name="Setting">The setting.</param>
/// <param name="Options">The options record that holds its value.</param>
/// <param name="Source">The file, variable or flag that has set it. Empty for a default.</param>
internal sealed record SettingInForce(Setting Setting, object Options, string Source)
{
    // A text can be a secret, or an address that contains one. So a new setting is hidden until it is listed here.
    private static readonly string[] PublicEndings =
    [
        "Path", "Dir", "File", "Bind", "Host", "Hosts", "Zone", "AgentId", "AgentGroup", "Bucket", "Container", "Region", "Prefix", "Currency",
        ":Address", ":Mechanism", "Regions:Name",
    ];

    /// <summary>The value with its unit. Null if it may contain a secret.</summary>
    public string? Shown => Setting.Property.GetValue(Options) switch
    {
        string { Length: > 0 } text when text != Setting.DefaultText
            && !PublicEndings.Any(ending => Setting.Key.EndsWith(ending, StringComparison.Ordinal)) => null,
        int bytes when Setting.IsSize && bytes >= 0 => Sizes.Format(bytes),
        long bytes when Setting.IsSize && bytes >= 0 => Sizes.Format(bytes),
        var value => SettingText.Format(value),
    };
}
