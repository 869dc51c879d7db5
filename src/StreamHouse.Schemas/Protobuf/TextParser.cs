using Google.Protobuf;
using Google.Protobuf.Collections;
using Google.Protobuf.Reflection;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Turns a .proto text into a descriptor whose names are not yet resolved. Its time is linear, and its depth is bounded.</summary>
internal sealed partial class TextParser
{
    private readonly ProtoTokens _tokens;
    private readonly FileDraft _draft = new(new FileDescriptorProto());

    private TextParser(ProtoTokens tokens) => _tokens = tokens;

    /// <exception cref="InvalidDataException">The syntax is wrong.</exception>
    public static FileDraft Parse(ProtoTokens tokens) =>
        tokens.Count == 0 ? throw new InvalidDataException("It is empty.") : new TextParser(tokens).ReadFile();

    private FileDraft ReadFile()
    {
        FileDescriptorProto file = _draft.Proto;
        ReadSyntax(file);
        while (_tokens.Kind != TokenKind.End)
        {
            if (_tokens.Take("package"))
            {
                file.Package = file.HasPackage ? throw _tokens.Error("A file has only one package.") : _tokens.ReadName();
                _tokens.Expect(";");
            }
            else if (_tokens.Take("import"))
            {
                (_tokens.Take("public") ? file.PublicDependency : _tokens.Take("weak") ? file.WeakDependency : null)?.Add(file.Dependency.Count);
                file.Dependency.Add(ProtoConstant.ReadString(_tokens));
                _tokens.Expect(";");
            }
            else if (_tokens.Take("service"))
            {
                file.Service.Add(ReadService());
            }
            else if (!TakeOption(file) && !TakeDeclaration(file.MessageType, file.EnumType, file.Extension, 0))
            {
                throw _tokens.Expected("a message, an enum, a service, an import or an option");
            }
        }
        return _draft;
    }

    private void ReadSyntax(FileDescriptorProto file)
    {
        bool isEdition = _tokens.Take("edition");
        if (!isEdition && !_tokens.Take("syntax"))
        {
            return;
        }
        _tokens.Expect("=");
        switch (isEdition, ProtoConstant.ReadString(_tokens))
        {
            case (true, "2023"):
                (file.Syntax, file.Edition) = ("editions", Edition._2023);
                break;
            case (false, "proto3"):
                file.Syntax = "proto3";
                break;
            case not (false, "proto2"):
                throw _tokens.Error("The syntax must be proto2, proto3 or the edition 2023.");
        }
        _tokens.Expect(";");
    }

    private T Here<T>(T part)
        where T : IMessage
    {
        _draft.Lines[part] = _tokens.Line;
        return _draft.Lines.Count <= FileDraft.PartsMax ? part : throw FileDraft.TooManyParts();
    }

    /// <summary>Reads an option or an empty statement, if one follows.</summary>
    private bool TakeOption(IMessage owner)
    {
        if (!_tokens.Take("option"))
        {
            return _tokens.Take(";");
        }
        ReadOption(owner);
        _tokens.Expect(";");
        return true;
    }

    private void ReadOption(IMessage owner)
    {
        int first = _tokens.Position;
        _draft.Lines.TryAdd(owner, _tokens.Line);
        var node = OptionNode.Read(_tokens);
        _draft.Options.TryAdd(owner, []);
        _draft.Options[owner].Add((node, TextFormatter.FormatLine(_tokens, first, _tokens.Position)));
    }

    private void ReadOptionList(IMessage owner)
    {
        if (!_tokens.Take("["))
        {
            return;
        }
        do
        {
            if (owner is not FieldDescriptorProto field || !TakeFieldSetting(field))
            {
                ReadOption(owner);
            }
        }
        while (_tokens.Take(","));
        _tokens.Expect("]");
    }

    private bool TakeDeclaration(
        RepeatedField<DescriptorProto> messages, RepeatedField<EnumDescriptorProto> enums, RepeatedField<FieldDescriptorProto> extensions, int depth)
    {
        if (_tokens.Take("message"))
        {
            messages.Add(ReadMessage(_tokens.ReadWord(), depth + 1));
        }
        else if (_tokens.Take("enum"))
        {
            enums.Add(ReadEnum());
        }
        else if (_tokens.Take("extend"))
        {
            string extendee = _tokens.ReadName();
            _tokens.Expect("{");
            while (!_tokens.Take("}"))
            {
                if (!_tokens.Take(";"))
                {
                    extensions.Add(ReadField(new FieldDescriptorProto { Extendee = extendee }, messages, depth));
                }
            }
        }
        else
        {
            return false;
        }
        return true;
    }

    private EnumDescriptorProto ReadEnum()
    {
        EnumDescriptorProto type = Here(new EnumDescriptorProto { Name = _tokens.ReadWord() });
        _tokens.Expect("{");
        while (!_tokens.Take("}"))
        {
            if (_tokens.Take("reserved"))
            {
                ReadReserved(type.ReservedName, int.MaxValue, (first, last) => type.ReservedRange.Add(
                    new EnumDescriptorProto.Types.EnumReservedRange { Start = first, End = last }));
            }
            else if (!TakeOption(type))
            {
                EnumValueDescriptorProto value = Here(new EnumValueDescriptorProto { Name = _tokens.ReadWord() });
                _tokens.Expect("=");
                value.Number = ProtoConstant.ReadInt32(_tokens);
                ReadOptionList(value);
                _tokens.Expect(";");
                type.Value.Add(value);
            }
        }
        return type;
    }

    private void ReadReserved(RepeatedField<string> names, int max, Action<int, int> add)
    {
        if (_tokens.Kind == (_draft.IsEdition ? TokenKind.Word : TokenKind.String))
        {
            do
            {
                names.Add(_draft.IsEdition ? _tokens.ReadWord() : ProtoConstant.ReadString(_tokens));
            }
            while (_tokens.Take(","));
        }
        else
        {
            ReadRanges(max, add);
        }
        _tokens.Expect(";");
    }

    private void ReadRanges(int max, Action<int, int> add)
    {
        do
        {
            int first = ProtoConstant.ReadInt32(_tokens);
            add(first, !_tokens.Take("to") ? first : _tokens.Take("max") ? max : ProtoConstant.ReadInt32(_tokens));
        }
        while (_tokens.Take(","));
    }

    private ServiceDescriptorProto ReadService()
    {
        ServiceDescriptorProto service = Here(new ServiceDescriptorProto { Name = _tokens.ReadWord() });
        _tokens.Expect("{");
        while (!_tokens.Take("}"))
        {
            if (TakeOption(service))
            {
                continue;
            }
            _tokens.Expect("rpc");
            MethodDescriptorProto method = Here(new MethodDescriptorProto { Name = _tokens.ReadWord() });
            _tokens.GlueNext();
            method.InputType = ReadArgument(() => method.ClientStreaming = true);
            _tokens.Expect("returns");
            method.OutputType = ReadArgument(() => method.ServerStreaming = true);
            bool hasBlock = _tokens.Take("{");
            while (hasBlock && TakeOption(method))
            {
            }
            _tokens.Expect(hasBlock ? "}" : ";");
            service.Method.Add(method);
        }
        return service;
    }

    private string ReadArgument(Action setStreaming)
    {
        _tokens.Expect("(");
        if (_tokens.Take("stream"))
        {
            setStreaming();
        }
        string type = _tokens.ReadName();
        _tokens.Expect(")");
        return type;
    }
}
