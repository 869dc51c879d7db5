namespace StreamHouse.Services.Settings;

/// <summary>An options record and the section that its settings are in.</summary>
/// <param name="Name">The section in appsettings.json. Empty for the top level.</param>
/// <param name="Create">Creates the record with its defaults.</param>
internal sealed record OptionSection(string Name, Func<object> Create)
{
    /// <summary>Checks that involve more than one setting. Each message begins with the name of a setting.</summary>
    public Func<object, IEnumerable<string>> Problems { get; init; } = static _ => [];

    /// <summary>Properties that the server sets itself.</summary>
    public IReadOnlyList<string> Hidden { get; init; } = [];

    /// <summary>A section whose record has the defaults of its type.</summary>
    public static OptionSection Of<T>(string name) where T : new() => new(name, static () => new T());
}
