using System.Text.Json;
using System.Text.Json.Nodes;
using StreamHouse.PlainText;

namespace StreamHouse.Client.Contexts;

/// <summary>The stored contexts of a person. Only its owner can read the file, because it may contain passwords.</summary>
internal sealed class ContextFile
{
    private ContextFile(string? path) => Path = path;

    /// <summary>Null if the environment names no home folder.</summary>
    public string? Path { get; }

    /// <summary>The name of the context in use. Empty if there is none.</summary>
    public string Current { get; set; } = "";

    public SortedDictionary<string, ClientContext> Contexts { get; } = new(StringComparer.Ordinal);

    /// <summary>Reads the file. A missing file has no contexts.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static ContextFile Load(Func<string, string?> variables)
    {
        string? folder = variables("XDG_CONFIG_HOME") is { Length: > 0 } configured ? configured
            : (variables("HOME") ?? variables("USERPROFILE")) is { Length: > 0 } home ? System.IO.Path.Combine(home, ".config") : null;
        ContextFile file = new(folder is null ? null : System.IO.Path.Combine(folder, "streamhouse", "contexts.json"));
        try
        {
            if (File.Exists(file.Path))
            {
                file.Read(JsonNode.Parse(TextInput.ReadFile(file.Path))?.AsObject() ?? []);
            }
            return file;
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException($"The file {file.Path} cannot be read: {e.Message}", e);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            throw new InvalidDataException($"The file {file.Path} is damaged. Repair or delete it.");
        }
    }

    /// <exception cref="InvalidDataException">The context does not exist.</exception>
    public ClientContext Require(string name) => Contexts.GetValueOrDefault(name)
        ?? throw new InvalidDataException($"There is no context '{name}'. 'streamctl context list' shows all.");

    /// <summary>Replaces the file in one step.</summary>
    public void Save()
    {
        string path = Path ?? throw new IOException("Contexts need a home folder. Set HOME or XDG_CONFIG_HOME.");
        JsonObject contexts = [];
        foreach ((string name, ClientContext context) in Contexts)
        {
            contexts[name] = new JsonObject(
                FieldsOf(context).Where(f => f.Value.Length > 0).Select(f => KeyValuePair.Create(f.Name, (JsonNode?)f.Value)));
        }
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }
        Directory.CreateDirectory(System.IO.Path.GetDirectoryName(path)!);
        string fresh = $"{path}.{Guid.NewGuid():N}";
        using (FileStream stream = new(fresh, options))
        using (Utf8JsonWriter json = new(stream, new JsonWriterOptions { Indented = true }))
        {
            new JsonObject { ["current"] = Current, ["contexts"] = contexts }.WriteTo(json);
        }
        File.Move(fresh, path, overwrite: true);
    }

    private static (string Name, string Value, Action<string> Set)[] FieldsOf(ClientContext c) =>
    [
        ("address", c.Address, text => c.Address = text),
        ("user", c.Login.User, text => c.Login.User = text),
        ("password", c.Login.Password, text => c.Login.Password = text),
        ("passwordFile", c.Login.PasswordPath, text => c.Login.PasswordPath = text),
        ("token", c.Login.Token, text => c.Login.Token = text),
        ("tokenFile", c.Login.TokenPath, text => c.Login.TokenPath = text),
        ("tlsCa", c.TlsAuthorityPath, text => c.TlsAuthorityPath = text),
        ("tlsCert", c.TlsCertificatePath, text => c.TlsCertificatePath = text),
        ("tlsKey", c.TlsKeyPath, text => c.TlsKeyPath = text),
        ("clearTextLogin", c.AllowClearTextLogin ? "allow" : "", text => c.AllowClearTextLogin = text == "allow"),
    ];

    private void Read(JsonObject root)
    {
        Current = (string?)root["current"] ?? "";
        foreach ((string name, JsonNode? stored) in root["contexts"]?.AsObject() ?? [])
        {
            Array.ForEach(FieldsOf(Contexts[name] = new ClientContext()), f => f.Set((string?)stored?[f.Name] ?? ""));
        }
    }
}
