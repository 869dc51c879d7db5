using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Avro;

/// <summary>An Avro schema of the registry.</summary>
internal sealed class AvroSchema : ParsedSchema
{
    private readonly AvroScope _scope;
    private readonly AvroType[] _defined;
    private readonly AvroPayloadType _payload;
    private string? _normalizedText, _resolvedText;

    private AvroSchema(AvroType root, AvroType[] defined, AvroScope references, string? sent)
    {
        (Root, _defined, _payload) = (root, defined, new AvroPayloadType(root));
        Text = AvroPrinter.Print(root, defined, sorts: false, sent);
        _scope = new AvroScope(references, defined);
    }

    public override SchemaFormat Format => SchemaFormat.Avro;

    public override string Text { get; }

    public override string Identity => NormalizedText;

    public override string NormalizedText => _normalizedText ??= AvroPrinter.Print(Root, _defined, sorts: true);

    public AvroType Root { get; }

    /// <summary>Parses a schema. It can use the named types of its references, and those of theirs.</summary>
    /// <exception cref="InvalidDataException">The schema is invalid.</exception>
    public static AvroSchema Parse(string text, IReadOnlyList<NamedSchema> references)
    {
        AvroScope scope = new([.. references.Select(reference => (reference.Schema as AvroSchema)?._scope
            ?? throw new InvalidDataException($"The reference {AvroName.Quote(reference.Name)} is not an Avro schema."))]);
        AvroParser parser = new(scope.Types, isLenient: false);
        AvroType root = parser.Parse(text);
        return new AvroSchema(root, [.. parser.Defined.Values], scope, references.Count > 0 ? text : null);
    }

    /// <summary>Java's serializers send a generated class's schema with the types of its references written out.</summary>
    public override bool IsSpellingOf(ParsedSchema other, bool normalize) => Resolve() == ((AvroSchema)other).Resolve();

    public override IReadOnlyList<SchemaFault> FindFaults(ParsedSchema writer) => AvroComparison.FindFaults(Root, ((AvroSchema)writer).Root);

    public override IReadOnlyList<SchemaFault> FindWarnings(ParsedSchema earlier) => AvroComparison.FindWarnings(Root, ((AvroSchema)earlier).Root);

    public override PayloadType Select(ref ReadOnlySpan<byte> afterId) => _payload;

    /// <summary>Finds only the main type, because a payload cannot say that it has another one.</summary>
    public override PayloadType? Find(string name) => name == "" || name == _payload.Name || name == Root.Name.Short ? _payload : null;

    private string Resolve()
    {
        try
        {
            return _resolvedText ??= AvroPrinter.Print(Root, _scope.Types.Values.Concat(_defined), sorts: true);
        }
        catch (InvalidDataException)
        {
            // No client can send a text that exceeds the limits.
            return _resolvedText = NormalizedText;
        }
    }
}
