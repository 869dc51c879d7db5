using System.Buffers.Text;
using Google.Protobuf;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>A Protobuf schema. A descriptor is first printed as text, so both forms pass the same checks and get the same identity.</summary>
internal sealed class ProtobufSchema : ParsedSchema
{
    // A schema does not know the path under which others import it. Clients replace this name with that of the reference.
    private const string FileName = "default";

    private readonly Dictionary<string, LinkedFile> _references;
    private readonly byte[] _descriptor;
    private readonly string _unknownOptions;
    private readonly Lazy<MessageIndex> _index;
    private string? _normalized, _serialized, _regrouped, _sortedAndRegrouped;

    private ProtobufSchema(string text, Dictionary<string, LinkedFile> references)
    {
        _references = references;
        ProtoTokens tokens = new(text);
        FileDraft draft = TextParser.Parse(tokens);
        File = Link(draft, references).File;
        Text = TextFormatter.Format(tokens);
        draft.Proto.Name = FileName;
        _descriptor = draft.Proto.ToByteArray();
        _unknownOptions = string.Concat(draft.UnknownOptions.Values
            .Select(options => $"\n{options.Owner} {string.Join(", ", options.Texts.Order(StringComparer.Ordinal))}").Order(StringComparer.Ordinal));
        _index = new Lazy<MessageIndex>(() => new MessageIndex(File));
    }

    public override SchemaFormat Format => SchemaFormat.Protobuf;

    /// <summary>The words of the text in their order, without comments.</summary>
    public override string Text { get; }

    public override string NormalizedText => _normalized ??= Reprint(isSorted: true, regroups: false);

    public override string Identity => Convert.ToBase64String(_descriptor) + _unknownOptions;

    public override string SerializedText => _serialized ??= Convert.ToBase64String(_descriptor);

    public LinkedFile File { get; }

    /// <param name="text">A .proto file, or a FileDescriptorProto in Base64.</param>
    /// <param name="references">Protobuf schemas by the paths that import them.</param>
    /// <exception cref="InvalidDataException">The schema is invalid.</exception>
    public static ProtobufSchema Parse(string text, IReadOnlyList<NamedSchema> references)
    {
        Dictionary<string, LinkedFile> files = [];
        foreach (NamedSchema reference in references)
        {
            files[reference.Name] = (reference.Schema as ProtobufSchema)?.File
                ?? throw new InvalidDataException($"The reference '{ProtoNames.Show(reference.Name)}' is not a Protobuf schema.");
        }
        try
        {
            // Each statement of a text has a character that Base64 lacks.
            return new ProtobufSchema(Base64.IsValid(text, out int length) && length > 0 ? PrintDescriptor(text, files) : text, files);
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or FormatException)
        {
            throw new InvalidDataException("It is neither a .proto text nor a valid FileDescriptorProto in Base64.", e);
        }
    }

    public override bool IsSpellingOf(ParsedSchema other, bool normalize) => Regrouped(normalize) == ((ProtobufSchema)other).Regrouped(normalize);

    public override bool HasIndexesOf(ParsedSchema other) => _index.Value.IsLike(((ProtobufSchema)other)._index.Value);

    public override IReadOnlyList<SchemaFault> FindFaults(ParsedSchema writer) => ProtobufComparison.FindFaults(File, ((ProtobufSchema)writer).File);

    public override IReadOnlyList<SchemaFault> FindWarnings(ParsedSchema earlier) =>
        ProtobufComparison.FindWarnings(File, ((ProtobufSchema)earlier).File);

    public override PayloadType? Select(ref ReadOnlySpan<byte> afterId) => _index.Value.Select(ref afterId);

    public override PayloadType? Find(string name) => _index.Value.Find(name);

    /// <summary>Finds a message of this file by its full name.</summary>
    public ProtoMessage? FindMessage(string fullName) => _index.Value.FindFull(fullName)?.Message;

    private static Linker Link(FileDraft draft, Dictionary<string, LinkedFile> references) =>
        new(draft, path => references.GetValueOrDefault(path) ?? WellKnownFiles.Find(path));

    private static string PrintDescriptor(string base64, Dictionary<string, LinkedFile> references)
    {
        var draft = FileDraft.Read(Convert.FromBase64String(base64));
        if (draft.Proto.Name.Length + draft.Proto.MessageType.Count + draft.Proto.EnumType.Count + draft.Proto.Syntax.Length == 0)
        {
            throw new FormatException();
        }
        string text = new DescriptorPrinter(draft, Link(draft, references).Symbols, isSorted: false).Print();
        return text.Length <= SchemaLimits.ClosureCharsMax ? text : throw new InvalidDataException("The descriptor is too large as text.");
    }

    private string Regrouped(bool isSorted) =>
        isSorted ? _sortedAndRegrouped ??= Reprint(isSorted, regroups: true) : _regrouped ??= Reprint(isSorted, regroups: true);

    private string Reprint(bool isSorted, bool regroups)
    {
        FileDraft draft = TextParser.Parse(new ProtoTokens(Text));
        ImportedSymbols symbols = Link(draft, _references).Symbols;
        try
        {
            ProtoTokens tokens = new(new DescriptorPrinter(draft, symbols, isSorted) { Regroups = regroups }.Print());
            TextParser.Parse(tokens);
            return TextFormatter.Format(tokens);
        }
        catch (InvalidDataException)
        {
            // The options exceed the printer's limit, because it repeats the name for each element of a list.
            return Text;
        }
    }
}
