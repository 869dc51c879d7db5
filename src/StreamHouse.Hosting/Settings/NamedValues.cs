using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Settings;

/// <summary>
/// Collects the values of sections that the operator names, such as <c>Links:east</c>. A variable cannot tell case, or <c>-</c> from <c>_</c>. So
/// names that differ only in that are the same, and files and the command line decide about the spelling.
/// </summary>
internal sealed class NamedValues
{
    private const int NameCharsMax = 64;

    private readonly List<(Setting Template, string Name, bool IsSpelled, SettingValue Value)> _values = [];

    public IEnumerable<SettingValue> All => _values.Select(static v => v.Value);

    /// <summary>Adds a value, which replaces earlier ones.</summary>
    /// <returns>Why the name is invalid, or null.</returns>
    public string? Add(Setting template, string name, bool isSpelled, SettingValue value)
    {
        if (name.Length is 0 or > NameCharsMax || !name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
        {
            return $"a name must have 1 to {NameCharsMax} letters, digits, '-' and '_'";
        }
        if (isSpelled && Of(template.Section, name).FirstOrDefault(v => v.IsSpelled).Name is { } other
            && !other.Equals(name, StringComparison.OrdinalIgnoreCase))
        {
            return $"the names '{other}' and '{name}' would share their environment variables";
        }
        _values.Add((template, name, isSpelled, value));
        return null;
    }

    /// <summary>Lists the names that have a value in a section.</summary>
    public IEnumerable<string> NamesOf(OptionSection template) => _values.Where(v => ReferenceEquals(v.Template.Section, template))
        .OrderByDescending(static v => v.IsSpelled).Select(static v => v.Name).DistinctBy(OptionSection.VariablePart)
        .Order(StringComparer.OrdinalIgnoreCase);

    public SettingValue? Find(Setting template, string name) =>
        Of(template.Section, name).Where(v => v.Template == template).Select(static v => (SettingValue?)v.Value).LastOrDefault();

    private IEnumerable<(Setting Template, string Name, bool IsSpelled, SettingValue Value)> Of(OptionSection section, string name) =>
        _values.Where(v => ReferenceEquals(v.Template.Section, section) && OptionSection.VariablePart(v.Name) == OptionSection.VariablePart(name));
}
