extern alias ProtoParser;

using System.Text.RegularExpressions;
using ProtoParser::Google.Protobuf.Reflection;
using FieldType = ProtoParser::Google.Protobuf.Reflection.FieldDescriptorProto.Type;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>
/// The types of a .proto file that was uploaded for a topic. It can import Google's well-known types, but no file of the server. Topics have stored
/// files that <see cref="ProtobufSchema"/> would refuse, so this class keeps the library's lenient parser.
/// </summary>
internal sealed partial class ProtoFile
{
    private const string Name = "schema.proto";
    private const int ParserStackBytes = 64 << 20;

    private readonly Dictionary<string, ProtoMessage> _messages = [];
    private readonly Dictionary<string, ProtoEnum> _enums = [];
    private readonly List<(string Name, ProtoMessage Message, List<FieldDescriptorProto> Fields)> _declared = [];

    private ProtoFile(FileDescriptorSet files)
    {
        foreach (FileDescriptorProto file in files.Files)
        {
            List<ProtoMessage> messages = Add(string.IsNullOrEmpty(file.Package) ? "" : $".{file.Package}", file.MessageTypes, file.EnumTypes);
            Messages = file.Name == Name ? messages : Messages;
        }
        foreach ((string scope, ProtoMessage message, List<FieldDescriptorProto> fields) in _declared)
        {
            // The content of a group is not shown, because the masks of a topic were written without it.
            message.SetFields([.. fields.DistinctBy(f => f.Number).Select(f => Build(f, scope)).Where(f => f.Type != ProtoType.Group)]);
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

    private ProtoField Build(FieldDescriptorProto field, string scope)
    {
        if (!string.IsNullOrEmpty(field.TypeName))
        {
            Resolve(field, scope);
        }
        return new ProtoField(field.Name, field.Number)
        {
            Type = (ProtoType)field.type, IsRepeated = field.label == FieldDescriptorProto.Label.LabelRepeated,
            Message = FindMessage(field.TypeName), Enum = _enums.GetValueOrDefault(field.TypeName ?? ""),
        };
    }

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
            string name = FullName(scope, type.Name);
            _enums[name] = new ProtoEnum(name[1..], type.Values.Select(v => (v.Name, v.Number)));
        }
        List<ProtoMessage> added = [];
        foreach (DescriptorProto type in messages)
        {
            string name = FullName(scope, type.Name);
            ProtoMessage message = new(name[1..]) { IsMapEntry = type.Options?.MapEntry == true };
            message.Nested.AddRange(Add(name, type.NestedTypes, type.EnumTypes));
            _messages[name] = message;
            _declared.Add((name, message, type.Fields));
            added.Add(message);
        }
        return added;
    }
}
