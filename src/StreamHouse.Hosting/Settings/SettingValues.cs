using System.Collections;
using System.Text;
using System.Text.Json;
using StreamHouse.PlainText;
using StreamHouse.Services.Settings;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Hosting.Settings;

/// <summary>A value before it is parsed.</summary>
/// <param name="Text">The text.</param>
/// <param name="Source">The file, variable or flag that it comes from, for error messages.</param>
internal readonly record struct SettingValue(string Text, string Source);

/// <summary>
/// Collects the settings from their file, the environment and the command line, in this order; a later value replaces an earlier one.
/// An unknown key is an error. An unknown environment variable is only a warning.
/// </summary>
internal sealed class SettingValues(SettingCatalog catalog)
{
    private const string EndpointKey = "S3:EndpointUrl";

    private readonly Dictionary<Setting, SettingValue> _values = [];
    private readonly NamedValues _named = new();

    /// <summary>The settings that exist.</summary>
    public SettingCatalog Catalog => catalog;

    /// <summary>Errors found so far, each with the key of its setting.</summary>
    public List<string> Failures { get; } = [];

    /// <summary>Suspicious values that do not stop the server.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>The keys at the top level of the files.</summary>
    public List<string> FileKeys { get; } = [];

    /// <summary>
    /// Warnings about variables that have kept the quotes or line ends of a file, as with <c>docker run --env-file</c>. They quote no value.
    /// </summary>
    public IEnumerable<string> FindLeftovers()
    {
        IEnumerable<SettingValue> all = _values.Values.Union(_named.All);
        foreach ((string text, string source) in all.Where(v => v.Source.StartsWith("environment variable ", StringComparison.Ordinal)))
        {
            if (text is [.., '\r' or '\n'])
            {
                yield return $"The {source} ends with a line break. If it comes from a file, save that with Unix line ends.";
            }
            if (text.TrimEnd() is ['"', .., '"'] or ['\'', .., '\''])
            {
                yield return $"The {source} has quotes around its value. They count as part of it.";
            }
        }
    }

    public bool TryGet(Setting setting, out SettingValue value) => _values.TryGetValue(setting, out value);

    /// <summary>Lists the sections to bind, each with its settings and their given values. A template yields a section for each name.</summary>
    public IEnumerable<(OptionSection Section, (Setting Setting, SettingValue? Value)[] Settings)> ListSections()
    {
        foreach (OptionSection section in catalog.Sections)
        {
            if (!section.IsTemplate)
            {
                yield return (section, [.. catalog.Of(section).Select(s => (s, TryGet(s, out SettingValue value) ? value : (SettingValue?)null))]);
            }
            foreach (string name in _named.NamesOf(section))
            {
                OptionSection named = section.Named(name);
                yield return (named, [.. Setting.Of(named).Zip(catalog.Of(section), (own, template) => (own, _named.Find(template, name)))]);
            }
        }
    }

    /// <summary>Reads a JSON file: objects are sections, and values and arrays are settings. Comments and trailing commas are allowed.</summary>
    public void AddFile(string path)
    {
        ReadOnlyMemory<byte> bytes = default;
        try
        {
            bytes = TextInput.ReadBytes(path);
            using JsonDocument document = Parse(bytes);
            if (document.RootElement.ValueKind != JsonValueKind.Object)
            {
                Failures.Add($"{path}: the top level is not a JSON object.");
                return;
            }
            FileKeys.AddRange(document.RootElement.EnumerateObject().Select(member => member.Name));
            AddObject(document.RootElement, "", path);
        }
        catch (JsonException e)
        {
            Failures.Add($"{path}: line {JsonText.LineOf(e)} is not valid JSON: {JsonText.Explain(e)}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException or InvalidOperationException
            or ArgumentException)
        {
            Failures.Add($"{path}: cannot be read: {e.Message}");
        }
    }

    /// <summary>Reads the settings' environment variables and their aliases. A setting's own variable replaces its alias.</summary>
    public void AddEnvironment(IDictionary environment)
    {
        AddAws(new AwsEnvironment(name => environment[name] as string));
        foreach (DictionaryEntry entry in environment)
        {
            var name = (string)entry.Key;
            string text = entry.Value as string ?? "";
            string source = $"environment variable {name}";
            if (SettingCatalog.EnvironmentAliases.TryGetValue(name, out string? key))
            {
                if (text.Length > 0 && key != EndpointKey && environment[catalog.Find(key)!.EnvironmentVariable] is not string { Length: > 0 })
                {
                    Add(key, new SettingValue(text, source));
                }
            }
            else if (catalog.FindNamed(name) is { } named)
            {
                AddNamed(named.Template, named.Name, isSpelled: false, new SettingValue(text, source));
            }
            else if (catalog.All.FirstOrDefault(s => s.EnvironmentVariable == name) is { } setting)
            {
                _values[setting] = new SettingValue(text, source);
            }
            else if (name.StartsWith("STREAMHOUSE_", StringComparison.Ordinal) && !SettingCatalog.ForeignVariables.Contains(name))
            {
                string question = SettingSuggestions.ForVariable(catalog, name);
                Warnings.Add(
                    $"Ignoring the environment variable {name}: there is no such setting.{question} streamhouse --settings lists all names.");
            }
        }
    }

    /// <summary>Adds one value. An unknown key becomes an error in <see cref="Failures"/>.</summary>
    public void Add(string key, SettingValue value)
    {
        if (catalog.Find(key) is { } setting)
        {
            _values[setting] = value;
            if (setting.Section.IsTemplate)
            {
                AddNamed(setting, key.Split(':')[1], isSpelled: true, value);
            }
        }
        else
        {
            Failures.Add($"{key}: there is no such setting ({value.Source}).{SettingSuggestions.ForKey(catalog, key)}");
        }
    }

    // Comments may have any encoding.
    private static byte[] JsonOf(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetBytes(TextInput.Clean(TextInput.Decode(bytes, isLenient: true)));

    private static JsonDocument Parse(ReadOnlyMemory<byte> bytes)
    {
        bool isSound = false;
        try
        {
            var document = JsonDocument.Parse(
                JsonOf(bytes), new JsonDocumentOptions { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true });
            isSound = !HasReplacement(document.RootElement);
            return document;
        }
        finally
        {
            // This throws if the encoding is the cause.
            _ = isSound ? default : TextInput.ToUtf8(bytes);
        }

        static bool HasReplacement(JsonElement value) => value.ValueKind == JsonValueKind.Object
            ? value.EnumerateObject().Any(member => HasReplacement(member.Value)) : value.GetRawText().Contains('\uFFFD');
    }

    private void AddNamed(Setting template, string name, bool isSpelled, SettingValue value)
    {
        if (_named.Add(template, name, isSpelled, value) is { } problem)
        {
            Failures.Add($"{template.Section.Named(name).Name}: {problem} ({value.Source}).");
        }
    }

    // The profile and AWS_DEFAULT_REGION serve all AWS tools of a user, so they are only defaults and do not replace the server's own file.
    private void AddAws(AwsEnvironment aws)
    {
        foreach ((string key, AwsEnvironment.Found? found) in new[] { ("S3:Region", aws.DefaultRegion), (EndpointKey, aws.DefaultEndpoint) })
        {
            if (found is (string text, string source))
            {
                _values.TryAdd(catalog.Find(key)!, new SettingValue(text, source));
            }
        }
        if (aws.Endpoint is { } endpoint)
        {
            Add(EndpointKey, new SettingValue(endpoint.Value, endpoint.Source));
        }
    }

    private void AddList(string key, JsonElement list, char separator, string path)
    {
        if (list.EnumerateArray().All(item => item.ValueKind == JsonValueKind.String))
        {
            Add(key, new SettingValue(string.Join(separator, list.EnumerateArray().Select(item => item.GetString())), path));
        }
        else
        {
            Failures.Add($"{key}: each item of the list must be a string ({path}).");
        }
    }

    private void AddObject(JsonElement section, string prefix, string path)
    {
        foreach (JsonProperty property in section.EnumerateObject())
        {
            string key = prefix + property.Name;
            switch (property.Value.ValueKind)
            {
                case JsonValueKind.Object when prefix.Length == 0 || (prefix.Count(c => c == ':') == 1 && catalog.Find(key) is null):
                    AddObject(property.Value, key + ":", path);
                    break;
                case JsonValueKind.Null:
                    break;
                case JsonValueKind.Array when catalog.Find(key) is { } setting && ListSettings.SeparatorOf(setting) is { } separator:
                    AddList(key, property.Value, separator, path);
                    break;
                case JsonValueKind.Object or JsonValueKind.Array when catalog.Find(key) is not null:
                    Failures.Add($"{key}: a single value is expected ({path}).");
                    break;
                default:
                    Add(key, new SettingValue(property.Value.ToString(), path));
                    break;
            }
        }
    }
}
