using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Settings;

/// <summary>The settings that are lists. Their values are texts with separators, but a file may also have an array.</summary>
internal static class ListSettings
{
    /// <summary>Returns the separator of a list, or null for another setting.</summary>
    public static char? SeparatorOf(Setting setting) => setting.Key switch
    {
        "Security:SuperUsers" or "Security:TokenAudience" => ';',
        "Cluster:Seeds" or "Security:Mechanisms" or "Security:CertificateRules" or "Console:Hosts" or "Http:Hosts" => ',',
        "Kafka:Listeners" or "Kafka:AdvertisedListeners" or "Kafka:TlsListeners" or $"Links:{OptionSection.Placeholder}:Address" => ',',
        $"Links:{OptionSection.Placeholder}:TokenExtensions" => ',',
        $"Links:{OptionSection.Placeholder}:TokenScope" => ' ',
        _ => null,
    };
}
