using Google.Protobuf;
using Google.Protobuf.Reflection;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Resolves the names of a draft, encodes its options, checks it, and builds its messages. It completes the descriptor in place.</summary>
internal sealed class Linker
{
    // A short name can stand for a long one, and the descriptor repeats the long one at each use.
    private const int ResolvedCharsMax = 4 << 20;

    private readonly FileDraft _draft;
    private readonly List<(DescriptorProto Proto, Scope Scope)> _messages = [];
    private readonly List<(FieldDescriptorProto Proto, Scope Scope, Symbol Symbol)> _extensions = [];
    private readonly List<(FieldDescriptorProto Proto, ProtoField Field)> _fields = [];
    private readonly List<EnumDescriptorProto> _enums = [];
    private readonly List<(IMessage Owner, Scope Scope, string Name)> _optionOwners = [];
    private readonly Scope _package;
    private int _resolvedChars;

    /// <param name="findImport">Returns the file of an import's path, or null.</param>
    /// <exception cref="InvalidDataException">The file is invalid.</exception>
    public Linker(FileDraft draft, Func<string, LinkedFile?> findImport)
    {
        _draft = draft;
        FileDescriptorProto proto = draft.Proto;
        FileRules.CheckImports(draft);
        LinkedFile[] imports = [.. proto.Dependency.Select(path => findImport(path)
            ?? throw new InvalidDataException($"The import '{ProtoNames.Show(path)}' is unknown. Add a reference with this name."))];
        Symbols = new ImportedSymbols(imports);
        _package = Symbols.OpenPackage(proto.Package);
        File = new LinkedFile(proto.Package, [], [], [], [.. proto.PublicDependency.Select(index => imports[index])]);

        NoteOptions(proto, _package, "");
        File.Messages.AddRange(DeclareAll(_package, proto.MessageType, proto.EnumType, proto.Extension, 0));
        _messages.ForEach(message => ResolveFields(message.Proto, message.Scope));
        _extensions.ForEach(extension => ResolveExtension(extension.Proto, extension.Scope, extension.Symbol));
        foreach (ServiceDescriptorProto service in proto.Service)
        {
            AddService(service);
        }
        _optionOwners.ForEach(owner => new OptionEncoder(draft, owner.Owner, owner.Scope).Apply(owner.Name));
        ApplyOptions();
    }

    public LinkedFile File { get; }

    public ImportedSymbols Symbols { get; }

    private void NoteOptions(IMessage owner, Scope scope, string name)
    {
        if (_draft.Options.ContainsKey(owner))
        {
            _optionOwners.Add((owner, scope, name));
        }
    }

    private string FullName(Scope scope, IMessage part, string name)
    {
        _draft.Require(ProtoNames.IsWord(name), part, "name", name, "is invalid");
        return ProtoNames.Join(scope.Symbol.FullName, name);
    }

    private void Declare(Scope scope, IMessage part, string name, Symbol symbol)
    {
        _draft.Require(ProtoNames.IsWord(name), part, "name", name, "is invalid");
        _draft.Require(Symbols.TryAdd(scope, name, symbol), part, "name", name, "is already defined");
        NoteOptions(part, scope, name);
        if (scope == _package)
        {
            File.Symbols[name] = symbol;
        }
    }

    private List<ProtoMessage> DeclareAll(
        Scope scope, IEnumerable<DescriptorProto> messages, IEnumerable<EnumDescriptorProto> enums, IEnumerable<FieldDescriptorProto> extensions,
        int depth)
    {
        List<ProtoMessage> declared = [.. messages.Select(message => DeclareMessage(scope, message, depth + 1))];
        foreach (EnumDescriptorProto type in enums)
        {
            string name = FullName(scope, type, type.Name);
            Symbol symbol = new(name) { Enum = new ProtoEnum(name, type.Value.Select(value => (value.Name, value.Number))) };
            Declare(scope, type, type.Name, symbol);
            Scope inner = new(symbol, scope);
            foreach (EnumValueDescriptorProto value in type.Value)
            {
                Declare(inner, value, value.Name, Symbol.Member);
            }
            _enums.Add(type);
        }
        foreach (FieldDescriptorProto extension in extensions)
        {
            Symbol symbol = new(FullName(scope, extension, extension.Name));
            Declare(scope, extension, extension.Name, symbol);
            _extensions.Add((extension, scope, symbol));
        }
        return declared;
    }

    private ProtoMessage DeclareMessage(Scope outer, DescriptorProto proto, int depth)
    {
        // The entry of a map adds a level that the text does not show.
        _draft.Require(
            depth <= ProtoTokens.DepthMax + 1, proto, "message", proto.Name, $"is too deep. A schema may have {ProtoTokens.DepthMax} levels");
        ProtoMessage message = new(FullName(outer, proto, proto.Name)) { ExtensionRanges = FileRules.CheckNumbers(_draft, proto) };
        Scope scope = new(new Symbol(message.FullName) { Message = message }, outer);
        Declare(outer, proto, proto.Name, scope.Symbol);
        _messages.Add((proto, scope));
        foreach (FieldDescriptorProto field in proto.Field)
        {
            Declare(scope, field, field.Name, Symbol.Member);
        }
        foreach (OneofDescriptorProto oneof in proto.OneofDecl)
        {
            Declare(scope, oneof, oneof.Name, Symbol.Member);
        }
        message.Nested.AddRange(DeclareAll(scope, proto.NestedType, proto.EnumType, proto.Extension, depth));
        return message;
    }

    private Symbol Resolve(Scope scope, IMessage part, string name, bool mayBeEnum)
    {
        Symbol symbol = scope.Find(name, mayBeEnum ? s => s.Message is not null || s.Enum is not null : s => s.Message is not null)
            ?? throw _draft.Error(part, $"The {(mayBeEnum ? "type" : "message")} '{ProtoNames.Show(name)}' is unknown.");
        _resolvedChars += symbol.FullName.Length;
        return _resolvedChars <= ResolvedCharsMax ? symbol
            : throw new InvalidDataException("The full names of the fields' types are too long in sum.");
    }

    private void ResolveFields(DescriptorProto message, Scope scope) => scope.Symbol.Message!.SetFields(
    [
        .. message.Field.Select(field => ResolveField(
            field, scope, field.Name, field.HasOneofIndex && !field.Proto3Optional ? message.OneofDecl[field.OneofIndex].Name : null, null)),
    ]);

    private void ResolveExtension(FieldDescriptorProto proto, Scope scope, Symbol symbol)
    {
        ProtoMessage extendee = Resolve(scope, proto, proto.Extendee, mayBeEnum: false).Message!;
        proto.Extendee = "." + extendee.FullName;
        symbol.Extension = ResolveField(proto, scope, symbol.FullName, null, extendee.FullName);
        _draft.Require(extendee.ExtensionRanges.Contains(proto.Number), proto, "extension", proto.Name, "has a number outside the extension ranges");
        Symbols.TryAddExtension(symbol.Extension);
        File.Extensions.Add(symbol.Extension);
    }

    private ProtoField ResolveField(FieldDescriptorProto proto, Scope scope, string name, string? oneof, string? extendee)
    {
        Symbol? type = null;
        if (!proto.HasType || !ProtoNames.IsScalar(proto.Type))
        {
            type = Resolve(scope, proto, proto.TypeName, mayBeEnum: true);
            proto.TypeName = "." + type.FullName;
            proto.Type = type.Enum is not null ? ProtoType.Enum : proto.Type == ProtoType.Group ? ProtoType.Group : ProtoType.Message;
        }
        proto.JsonName = proto.HasJsonName ? proto.JsonName : ProtoNames.JsonNameOf(proto.Name);
        bool isRepeated = proto.Label == Label.Repeated;
        ProtoField field = new(name, proto.Number)
        {
            JsonName = proto.JsonName, Type = proto.Type, Message = type?.Message, Enum = type?.Enum, IsRepeated = isRepeated, Oneof = oneof,
            Extendee = extendee, OmitsZero = _draft.IsProto3 && !isRepeated && !proto.HasOneofIndex && type?.Message is null && extendee is null,
        };
        _fields.Add((proto, field));
        return field;
    }

    private void AddService(ServiceDescriptorProto service)
    {
        Scope scope = new(new Symbol(FullName(_package, service, service.Name)), _package);
        Declare(_package, service, service.Name, scope.Symbol);
        foreach (MethodDescriptorProto method in service.Method)
        {
            Declare(scope, method, method.Name, Symbol.Member);
            method.InputType = "." + Resolve(scope, method, method.InputType, mayBeEnum: false).FullName;
            method.OutputType = "." + Resolve(scope, method, method.OutputType, mayBeEnum: false).FullName;
        }
    }

    private void ApplyOptions()
    {
        _messages.ForEach(message => message.Scope.Symbol.Message!.IsMapEntry = message.Proto.Options?.MapEntry == true);
        HashSet<ProtoField> required = [];
        HashSet<ProtoField> inEntries = [.. _messages.Select(m => m.Scope.Symbol.Message!).Where(m => m.IsMapEntry).SelectMany(m => m.Fields)];
        foreach ((FieldDescriptorProto proto, ProtoField field) in _fields)
        {
            FileRules.CheckField(_draft, proto, field);
            field.IsPacked = field.IsRepeated && field.IsNumeric && (proto.Options is { HasPacked: true } ? proto.Options.Packed : !_draft.IsProto2);
            if ((_draft.IsEdition && ApplyFeatures(proto, field, inEntries.Contains(field))) || proto.Label == Label.Required)
            {
                required.Add(field);
            }
        }
        foreach ((DescriptorProto proto, Scope scope) in _messages)
        {
            ProtoMessage message = scope.Symbol.Message!;
            message.SetRequired([.. message.Fields.Where(required.Contains)]);
            FileRules.CheckMessage(_draft, proto, message);
        }
        _enums.ForEach(type => FileRules.CheckEnum(_draft, type));
        FileRules.CheckExtensions(_draft, _extensions.Select(extension => extension.Proto));
    }

    /// <summary>Applies the features of an edition that decide about the encoding. Returns whether the field is required.</summary>
    private bool ApplyFeatures(FieldDescriptorProto proto, ProtoField field, bool isInEntry)
    {
        FeatureSet features = new();
        foreach (FeatureSet? source in (FeatureSet?[])[_draft.Proto.Options?.Features, proto.Options?.Features])
        {
            features.FieldPresence = source is { HasFieldPresence: true } ? source.FieldPresence : features.FieldPresence;
            features.MessageEncoding = source is { HasMessageEncoding: true } ? source.MessageEncoding : features.MessageEncoding;
            features.RepeatedFieldEncoding = source is { HasRepeatedFieldEncoding: true } ? source.RepeatedFieldEncoding
                : features.RepeatedFieldEncoding;
        }
        if (features.MessageEncoding == FeatureSet.Types.MessageEncoding.Delimited && field.Message is { IsMapEntry: false } && !isInEntry)
        {
            field.Type = ProtoType.Group;
        }
        bool isPlain = !field.IsRepeated && field.Oneof is null && field.Extendee is null && !isInEntry;
        field.IsPacked &= features.RepeatedFieldEncoding != FeatureSet.Types.RepeatedFieldEncoding.Expanded;
        field.OmitsZero = isPlain && field.Message is null && features.FieldPresence == FeatureSet.Types.FieldPresence.Implicit;
        return isPlain && features.FieldPresence == FeatureSet.Types.FieldPresence.LegacyRequired;
    }
}
