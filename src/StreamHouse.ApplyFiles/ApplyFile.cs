using System.Text;
using System.Text.RegularExpressions;
using StreamHouse.PlainText;

namespace StreamHouse.ApplyFiles;

/// <summary>The text of a file for <c>apply</c>, and those of its schema files by their paths. Each error is a <see cref="FileMistake"/>.</summary>
internal sealed partial record ApplyFile(string Text, IReadOnlyDictionary<string, string> SchemaFiles)
{
    public const string SchemasKey = "schemas";
    public const string FileKey = "file";

    /// <summary>The limit of all texts together.</summary>
    public const int BytesMax = TextInput.FileBytesMax;

    private static readonly string TooLarge = $"The file and its schemas are larger than {Sizes.Format(BytesMax)}.";

    /// <summary>The name without the folder. Empty for a pipe, because unrelated files would share its name.</summary>
    public string Name { get; init; } = "";

    /// <summary>Reads a file, and the schema files relative to its folder.</summary>
    public static ApplyFile Load(string path)
    {
        string text = Read(0, "The file", () => ReadFile(path));
        bool isPipe = path == "/dev/stdin" || (path.Contains("/fd/", StringComparison.Ordinal) && Path.GetFileName(path).All(char.IsAsciiDigit));
        return WithSchemas(text, Path.GetDirectoryName(HomePath.Expand(path)) ?? "") with { Name = isPipe ? "" : Path.GetFileName(path) };
    }

    /// <summary>Reads standard input, and the schema files relative to the working folder.</summary>
    public static ApplyFile Load(Stream input)
    {
        byte[] bytes = new byte[BytesMax + 1];
        int count = input.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        return count > BytesMax
            ? throw new FileMistake(0, TooLarge)
            : WithSchemas(Read(0, "The input", () => TextInput.Decode(bytes.AsMemory(0, count))), folder: "");
    }

    /// <summary>Returns the sections.</summary>
    public MapNode Parse()
    {
        string text = Text.Length <= BytesMax ? TextInput.Clean(Text) : throw new FileMistake(0, TooLarge);
        FileNode root = JsonStart().IsMatch(text) ? JsonTree.Read(text) : YamlTree.Read(text);
        return root as MapNode ?? throw new FileMistake(root.Line, "The file must consist of sections, such as 'topics:'.");
    }

    private static ApplyFile WithSchemas(string text, string folder)
    {
        Dictionary<string, string> schemas = [];
        ApplyFile file = new(text, schemas);
        long bytes = Encoding.UTF8.GetByteCount(text);
        foreach (FileNode entry in (file.Parse()[SchemasKey]?.Value as ListNode)?.Items ?? [])
        {
            if ((entry as MapNode)?[FileKey]?.Value is not TextNode { IsNull: false } path || schemas.ContainsKey(path.Text))
            {
                continue;
            }

            // Errors quote a schema, so a wrong path should not lead to a key or a password.
            if (Path.GetExtension(path.Text).ToLowerInvariant() is not (".avsc" or ".proto" or ".json") || Path.IsPathRooted(path.Text))
            {
                throw new FileMistake(path.Line, "A schema file needs a relative path that ends with .avsc, .proto or .json.");
            }
            string place = Path.Combine(folder.Length > 0 ? folder : ".", path.Text.Replace('\\', '/'));
            schemas[path.Text] = Read(path.Line, $"The schema '{path.Text}'", () => ReadFile(place));
            bytes += Encoding.UTF8.GetByteCount(schemas[path.Text]);
            if (bytes > BytesMax)
            {
                throw new FileMistake(path.Line, TooLarge);
            }
        }
        return file;
    }

    private static string ReadFile(string path) => Directory.Exists(path) ? throw new IOException("It is a folder.") : TextInput.ReadFile(path);

    private static string Read(int line, string what, Func<string> read)
    {
        try
        {
            return TextInput.Clean(read());
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException or ArgumentException)
        {
            throw new FileMistake(line, $"{what} cannot be read. {e.Message}", e);
        }
    }

    // YAML can begin with a brace too, but then its keys have no quotes.
    [GeneratedRegex("""\A\s*(?:/[/*]|\{\s*["/])""")]
    private static partial Regex JsonStart();
}
