extern alias ProtoParser;

using System.Text.RegularExpressions;
using ProtoParser::Google.Protobuf.Reflection;

namespace StreamHouse.Server.Browsing.Decoding;

/// <summary>The types of an uploaded .proto file. It can import Google's well-known types, but no file of the server.</summary>
internal sealed partial class ProtoFile
{
    private const string Name = "schema.proto";
    private const int BracesMax = 2000, DepthMax = 32, WordCharsMax = 250;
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
    }

    /// <summary>The messages at the top of the file, in their order.</summary>
    public IReadOnlyList<ProtoMessage> Messages { get; } = [];

    /// <exception cref="InvalidDataException">The file is invalid.</exception>
    public static ProtoFile Parse(string text)
    {
        CheckShape(text);
        (ProtoFile? file, string? problem) = (null, null);

        // The parser recurses at each brace. This stack holds all of them, even if a file deceives the count of its depth.
        Thread parser = new(Run, ParserStackBytes) { IsBackground = true };
        parser.Start();
        parser.Join();
        return file ?? throw new InvalidDataException(problem);

        void Run()
        {
            try
            {
                FileDescriptorSet files = new() { ImportValidator = static path => WellKnownImport().IsMatch(path) || path == Name };
                files.Add(Name, true, new StringReader(text));
                files.Process();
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

    // Full names repeat the names around them, so deep files with long names would take much memory.
    private static void CheckShape(string text)
    {
        int depth = 0, deepest = 0;
        foreach (char c in CommentsAndStrings().Replace(text, ""))
        {
            depth = Math.Max(0, depth + (c == '{' ? 1 : c == '}' ? -1 : 0));
            deepest = Math.Max(deepest, depth);
        }
        if (deepest > DepthMax || text.AsSpan().Count('{') > BracesMax || Words().Matches(text).Any(word => word.Length > WordCharsMax))
        {
            throw new InvalidDataException($"It may have {BracesMax} blocks, {DepthMax} levels, and names of {WordCharsMax} characters.");
        }
    }

    [GeneratedRegex("""//.*|/\*[\s\S]*?(?:\*/|\z)|"(?:[^"\\\n]|\\.)*"?|'(?:[^'\\\n]|\\.)*'?""")]
    private static partial Regex CommentsAndStrings();

    [GeneratedRegex(@"[\w.]+")]
    private static partial Regex Words();

    [GeneratedRegex(@"^google/(protobuf|type|api)/\w+\.proto\z")]
    private static partial Regex WellKnownImport();

    private List<ProtoMessage> Add(string scope, List<DescriptorProto> messages, List<EnumDescriptorProto> enums)
    {
        foreach (EnumDescriptorProto type in enums)
        {
            _enums[$"{scope}.{type.Name}"] = type.Values.DistinctBy(v => v.Number).ToDictionary(v => v.Number, v => v.Name);
        }
        return
        [
            .. messages.Select(type => _messages[$"{scope}.{type.Name}"] = new ProtoMessage(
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
