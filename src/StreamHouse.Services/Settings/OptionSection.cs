namespace StreamHouse.Services.Settings;

/// <summary>An options record and the section that its settings are in.</summary>
/// <param name="Name">The section in appsettings.json. Empty for the top level.</param>
/// <param name="Create">Creates the record with its defaults.</param>
internal sealed record OptionSection(string Name, Func<object> Create)
{
    /// <summary>Stands for the operator's name in a section that can occur many times, such as <c>Links:NAME</c>.</summary>
    public const string Placeholder = "NAME";

    /// <summary>Whether the section only describes those that the operator names.</summary>
    public bool IsTemplate => Name.EndsWith(":" + Placeholder, StringComparison.Ordinal);

    /// <summary>Checks that involve more than one setting. Each message begins with the name of a setting.</summary>
    public Func<object, IEnumerable<string>> Problems { get; init; } = static _ => [];

    /// <summary>Properties that the server sets itself.</summary>
    public IReadOnlyList<string> Hidden { get; init; } = [];

    /// <summary>Returns an operator's name as environment variables spell it.</summary>
    public static string VariablePart(string name) => name.ToUpperInvariant().Replace('-', '_');

    /// <summary>Returns the section of a template for one name.</summary>
    public OptionSection Named(string name) => this with { Name = Name[..^Placeholder.Length] + name };

    /// <summary>A section whose record has the defaults of its type.</summary>
    public static OptionSection Of<T>(string name) where T : new() => new(name, static () => new T());
}
