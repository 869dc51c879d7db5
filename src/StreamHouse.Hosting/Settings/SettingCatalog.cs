using StreamHouse.Services.Features;
using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Settings;

/// <summary>The settings that the features of a server have registered, and their names. Immutable.</summary>
internal sealed class SettingCatalog
{
    private readonly ILookup<OptionSection, Setting> _bySection;

    public SettingCatalog(ServerBuilder features)
    {
        Features = features;
        All = [.. Sections.SelectMany(Setting.Of)];
        _bySection = All.ToLookup<Setting, OptionSection>(setting => setting.Section, ReferenceEqualityComparer.Instance);
    }

    /// <summary>The features whose settings these are.</summary>
    public ServerBuilder Features { get; }

    /// <summary>All sections, in the order of their registration.</summary>
    public IReadOnlyList<OptionSection> Sections => Features.Sections;

    /// <summary>All settings.</summary>
    public IReadOnlyList<Setting> All { get; }

    /// <summary>Additional environment variables for some settings. Other tools use the same names.</summary>
    public static IReadOnlyDictionary<string, string> EnvironmentAliases { get; } = new Dictionary<string, string>(StringComparer.Ordinal)
    {
        ["AGENT_ID"] = "Cluster:AgentId",
        ["DATABASE_URL"] = "Postgres:Url",
        ["STREAMHOUSE_BUCKET"] = "S3:Bucket",
        ["AWS_ENDPOINT_URL_S3"] = "S3:EndpointUrl",
        ["AWS_ENDPOINT_URL"] = "S3:EndpointUrl",
        ["AWS_REGION"] = "S3:Region",
        ["AWS_ACCESS_KEY_ID"] = "S3:AccessKeyId",
        ["AWS_SECRET_ACCESS_KEY"] = "S3:SecretAccessKey",
        ["AWS_SESSION_TOKEN"] = "S3:SessionToken",
        ["AWS_ALLOW_HTTP"] = "S3:AllowHttp",
        ["STREAMHOUSE_CONTAINER"] = "Azure:Container",
        ["AZURE_STORAGE_CONNECTION_STRING"] = "Azure:ConnectionString",
        ["AZURE_STORAGE_ACCOUNT"] = "Azure:Account",
        ["AZURE_STORAGE_SERVICE_ENDPOINT"] = "Azure:EndpointUrl",
        ["AZURE_STORAGE_KEY"] = "Azure:AccountKey",
        ["AZURE_STORAGE_SAS_TOKEN"] = "Azure:SasToken",
        ["AZURE_CLIENT_ID"] = "Azure:ClientId",
    };

    /// <summary>Environment variables with our prefix that belong to other programs of this project.</summary>
    public static IReadOnlySet<string> ForeignVariables { get; } = new HashSet<string>(StringComparer.Ordinal)
    {
        "STREAMHOUSE_ADDR", "STREAMHOUSE_CONTEXT", "STREAMHOUSE_USER", "STREAMHOUSE_PASSWORD", "STREAMHOUSE_PASSWORD_FILE", "STREAMHOUSE_TOKEN",
        "STREAMHOUSE_TOKEN_FILE", "STREAMHOUSE_SIM_SEED",
    };

    /// <summary>Finds a setting by key, ignoring case. Null if there is none. A key with an operator's name finds its template.</summary>
    public Setting? Find(string key)
    {
        key = key.Split(':') is [var section, _, var property] ? $"{section}:{OptionSection.Placeholder}:{property}" : key;
        return All.FirstOrDefault(s => s.Key.Equals(key, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Finds the template and the operator's name in a variable such as <c>STREAMHOUSE_LINKS__EAST__ADDRESS</c>.</summary>
    public (Setting Template, string Name)? FindNamed(string variable)
    {
        int start = variable.IndexOf("__", StringComparison.Ordinal) + 2, end = variable.LastIndexOf("__", StringComparison.Ordinal);
        string? general = start <= end ? variable[..start] + OptionSection.Placeholder + variable[end..] : null;
        return general is not null && All.FirstOrDefault(s => s.EnvironmentVariable == general) is { } template
            ? (template, variable[start..end].ToLowerInvariant()) : null;
    }

    /// <summary>The settings of one section.</summary>
    public IEnumerable<Setting> Of(OptionSection section) => _bySection[section];

    /// <summary>Runs the checks that span several sections.</summary>
    public IEnumerable<string> FindProblems(ServerSettings settings) => Features.Checks.SelectMany(check => check(settings));
}
