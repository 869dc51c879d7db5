using StreamHouse.PlainText;

namespace StreamHouse.Services.Settings;

/// <summary>All options records, bound and validated once at start.</summary>
internal sealed class ServerSettings
{
    private readonly Dictionary<string, object> _options;

    public ServerSettings(Dictionary<string, object> options, IReadOnlyList<string> warnings)
    {
        _options = options;
        Warnings = warnings;
    }

    /// <summary>Suspicious settings, for the log. They do not stop the server.</summary>
    public IReadOnlyList<string> Warnings { get; }

    /// <summary>All settings, for people who may see them.</summary>
    public IReadOnlyList<SettingInForce> InForce { get; init; } = [];

    /// <summary>The options record of a type that only one section has.</summary>
    public T Get<T>() where T : class => _options.Values.OfType<T>().Single();

    /// <summary>The options record of a section. Needed for a type that several sections share.</summary>
    public T Get<T>(string section) where T : class => (T)_options[section];

    /// <summary>The records of the sections that the operator has named, such as <c>Links:east</c>, with those names.</summary>
    public IEnumerable<(string Name, T Options)> GetNamed<T>()
        where T : class => _options.Where(o => o.Value is T).Select(o => (o.Key.Split(':')[1], (T)o.Value));

    /// <summary>Returns the same settings with another record in place of that of its type.</summary>
    public ServerSettings With<T>(T record)
        where T : class => new(_options.ToDictionary(o => o.Key, o => o.Value is T ? record : o.Value), Warnings) { InForce = InForce };
}

/// <summary>Some settings are invalid.</summary>
/// <param name="failures">All errors, each with the key of its setting.</param>
internal sealed class InvalidSettingsException(IReadOnlyList<string> failures)
    : Exception("The configuration is not valid:" + string.Concat(failures.Select(f => Environment.NewLine + "  " + ForeignText.Printable(f))))
{
    public IReadOnlyList<string> Failures { get; } = failures;
}
