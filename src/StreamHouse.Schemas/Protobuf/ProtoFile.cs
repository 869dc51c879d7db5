extern alias ProtoParser;

using System.Text.RegularExpressions;
using ProtoParser::Google.Protobuf.Reflection;
using FieldType = ProtoParser::Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>The types of an uploaded .proto file. It can import Google's well-known types, but no file of the server.</summary>
internal sealed partial class ProtoFile
{
    private const string Name = "schema.proto";
    private const int ParserStackBytes = 64 << 20;

    private readonly Dictionary<string, ProtoMessage> _messages = [];
    private readonly Dictionary<string, Dictionary<int, string>> _enums = [];

    private ProtoFile(FileDescriptorSet files)
    {
        foreach (FileDescriptorProto file in files.Files)
        {
            List<ProtoMessage> messages = Add(string.IsNullOrEmpty(file.Package) ? "" : $".{file.Package}", file.MessageTypes, file.EnumTypes);
            Messages = file.Name == Name ? messages : Messages;
        }
        foreach ((string scope, ProtoMessage message) in _messages)
        {
            foreach (FieldDescriptorProto field in message.Fields.Values.Where(f => !string.IsNullOrEmpty(f.TypeName)))
            {
                Resolve(field, scope);
            }
        }
    }

    /// <summary>The messages at the top of the file, in their order.</summary>
    public IReadOnlyList<ProtoMessage> Messages { get; } = [];

    /// <exception cref="InvalidDataException">The file is invalid.</exception>
    public static ProtoFile Parse(string text)
    {
        string clean = ProtoText.Clean(text);
        (ProtoFile? file, string? problem) = (null, null);

        // The parser recurses at each brace. After a syntax error it can miss closing ones, so this stack has room for all braces.
        Thread parser = new(Run, ParserStackBytes) { IsBackground = true };
        parser.Start();
        parser.Join();
        return file ?? throw new InvalidDataException(problem);

        void Run()
        {
            try
            {
                // The library only parses the upload. Its resolver recurses forever in a file that imports itself, and takes exponential time
                // for an ambiguous name.
                FileDescriptorSet files = LoadImports(clean);
                files.Add(Name, true, new StringReader(clean));
                problem = files.GetErrors().Where(e => e.IsError).Select(e => $"Line {e.LineNumber}: {e.Message}").FirstOrDefault();
                file = problem is null ? new ProtoFile(files) : null;
            }
            catch (Exception e)
            {
                problem = e.Message;
            }
        }
    }

    /// <summary>Finds a message by its full name, which begins with a dot.</summary>
    public ProtoMessage? FindMessage(string? name) => _messages.GetValueOrDefault(name ?? "");

    /// <summary>Finds the names of an enum's numbers.</summary>
    public Dictionary<int, string>? FindEnum(string? name) => _enums.GetValueOrDefault(name ?? "");

    private static FileDescriptorSet LoadImports(string clean)
    {
        FileDescriptorSet files = new();
        foreach (string path in ProtoText.FindImports(clean))
        {
            if (!WellKnownImport().IsMatch(path) || !files.Add(path, includeInOutput: false))
            {
                throw new InvalidDataException($"The import of '{path}' is disallowed. Only Google's well-known types can be imported.");
            }
        }
        files.Process();
        return files;
    }

    // Full names repeat the names around them, so long ones would take much memory.
    private static string FullName(string scope, string name) => scope.Length + name.Length <= ProtoText.NameCharsMax
        ? $"{scope}.{name}"
        : throw new InvalidDataException($"The full name of '{name}' is too long. It may have {ProtoText.NameCharsMax} characters.");

    [GeneratedRegex(@"^google/(protobuf|type|api)/\w+\.proto\z")]
    private static partial Regex WellKnownImport();

    // The innermost scope that has the name wins. A name that begins with a dot is already complete.
    private void Resolve(FieldDescriptorProto field, string scope)
    {
        string name = field.TypeName[0] == '.' ? field.TypeName : $"{scope}.{field.TypeName}";
        while (!_messages.ContainsKey(name) && !_enums.ContainsKey(name))
        {
            scope = scope.Length > 0 && field.TypeName[0] != '.' ? scope[..scope.LastIndexOf('.')]
                : throw new InvalidDataException($"The type '{field.TypeName}' of the field '{field.Name}' is unknown.");
            name = $"{scope}.{field.TypeName}";
        }
        field.TypeName = name;
        field.type = field.type == FieldType.TypeGroup ? field.type : _messages.ContainsKey(name) ? FieldType.TypeMessage : FieldType.TypeEnum;
    }

    private List<ProtoMessage> Add(string scope, List<DescriptorProto> messages, List<EnumDescriptorProto> enums)
    {
        foreach (EnumDescriptorProto type in enums)
        {
            _enums[FullName(scope, type.Name)] = type.Values.DistinctBy(v => v.Number).ToDictionary(v => v.Number, v => v.Name);
        }
        return
        [
            .. messages.Select(type => _messages[FullName(scope, type.Name)] = new ProtoMessage(
                type.Fields.DistinctBy(f => f.Number).ToDictionary(f => f.Number), Add($"{scope}.{type.Name}", type.NestedTypes, type.EnumTypes),
                type.Options?.MapEntry == true)),
        ];
    }
}

/// <summary>A message of a <see cref="ProtoFile"/>.</summary>
/// <param name="Fields">Its fields by number.</param>
/// <param name="Nested">The messages that it declares, in their order.</param>
/// <param name="IsMapEntry">Whether it is the key and value of a map.</param>
internal sealed record ProtoMessage(Dictionary<int, FieldDescriptorProto> Fields, IReadOnlyList<ProtoMessage> Nested, bool IsMapEntry);
