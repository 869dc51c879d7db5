using System.Globalization;
using Google.Protobuf.Collections;
using Google.Protobuf.Reflection;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

internal sealed partial class TextParser
{
    // Each proto3 field with the label "optional" gets a oneof of its own, after the declared ones.
    private static void AddSyntheticOneofs(DescriptorProto message)
    {
        HashSet<string>? names = null;
        foreach (FieldDescriptorProto field in message.Field.Where(field => field.Proto3Optional))
        {
            names ??= [.. message.Field.Select(other => other.Name), .. message.OneofDecl.Select(oneof => oneof.Name)];
            string name = field.Name[0] == '_' ? field.Name : "_" + field.Name;
            while (!names.Add(name) && name.Length <= ProtoText.NameCharsMax)
            {
                name = "X" + name;
            }
            field.OneofIndex = message.OneofDecl.Count;
            message.OneofDecl.Add(new OneofDescriptorProto { Name = name });
        }
    }

    private static FieldDescriptorProto WithType(FieldDescriptorProto field, string type)
    {
        if (ProtoNames.TryGetScalar(type, out ProtoType scalar))
        {
            field.Type = scalar;
        }
        else
        {
            field.TypeName = type;
        }
        return field;
    }

    private static string? DefaultOf(FieldDescriptorProto field, ProtoConstant value) => field.HasTypeName ? value.Word : field.Type switch
    {
        ProtoType.String => value.Utf8Text,
        ProtoType.Bytes => value.Bytes is null ? null : ProtoConstant.Escape(value.Bytes, isText: false),
        ProtoType.Bool => value.Word is "true" or "false" ? value.Word : null,
        ProtoType.Float or ProtoType.Double => value.Floating is { } number ? ProtoConstant.Print(number, field.Type == ProtoType.Float) : null,
        _ => value.Integer is { } integer && ProtoField.Holds(field.Type, integer) ? integer.ToString(CultureInfo.InvariantCulture) : null,
    };

    private DescriptorProto ReadMessage(string name, int depth)
    {
        _tokens.CheckDepth(depth);
        DescriptorProto message = Here(new DescriptorProto { Name = name });
        _tokens.Expect("{");
        while (!_tokens.Take("}"))
        {
            if (_tokens.Take("oneof"))
            {
                ReadOneof(message, depth);
            }
            else if (_tokens.Take("reserved"))
            {
                ReadReserved(message.ReservedName, ProtoField.NumberMax, (first, last) => message.ReservedRange.Add(
                    new DescriptorProto.Types.ReservedRange { Start = first, End = last + 1 }));
            }
            else if (_tokens.Take("extensions"))
            {
                ReadRanges(ProtoField.NumberMax, (first, last) => message.ExtensionRange.Add(
                    new DescriptorProto.Types.ExtensionRange { Start = first, End = last + 1 }));

                // Generated code does not carry the options of a range, so they stay out of the descriptor.
                ReadOptionList(new DescriptorProto.Types.ExtensionRange());
                _tokens.Expect(";");
            }
            else if (!TakeOption(message) && !TakeDeclaration(message.NestedType, message.EnumType, message.Extension, depth))
            {
                message.Field.Add(ReadField(new FieldDescriptorProto(), message.NestedType, depth));
            }
        }
        AddSyntheticOneofs(message);
        return message;
    }

    private void ReadOneof(DescriptorProto message, int depth)
    {
        OneofDescriptorProto oneof = Here(new OneofDescriptorProto { Name = _tokens.ReadWord() });
        _tokens.Expect("{");
        while (!_tokens.Take("}"))
        {
            if (!TakeOption(oneof))
            {
                message.Field.Add(ReadField(new FieldDescriptorProto { OneofIndex = message.OneofDecl.Count }, message.NestedType, depth));
            }
        }
        message.OneofDecl.Add(oneof);
    }

    /// <param name="messages">Receives the message of a map or a group.</param>
    private FieldDescriptorProto ReadField(FieldDescriptorProto field, RepeatedField<DescriptorProto> messages, int depth)
    {
        Here(field);
        Label? label = _tokens.Take("optional") ? Label.Optional : _tokens.Take("repeated") ? Label.Repeated
            : _tokens.Take("required") ? Label.Required : null;
        DescriptorProto? entry = _tokens.Is("map") && _tokens.Is("<", 1) ? ReadMapEntry() : null;
        bool isGroup = entry is null && _draft.IsProto2 && _tokens.Take("group");
        if (entry is null && !isGroup)
        {
            WithType(field, _tokens.ReadName());
        }
        string name = _tokens.ReadWord();
        field.Name = isGroup ? name.ToLowerInvariant() : name;
        field.Label = entry is null ? label ?? Label.Optional : Label.Repeated;
        CheckLabel(field, label, isMap: entry is not null);
        if (label == Label.Optional && _draft.IsProto3)
        {
            field.Proto3Optional = true;
        }
        _tokens.Expect("=");
        field.Number = ProtoConstant.ReadInt32(_tokens);
        if (entry is not null)
        {
            field.TypeName = entry.Name = ProtoNames.EntryNameOf(name);
            messages.Add(entry);
        }
        else if (isGroup)
        {
            _draft.Require(char.IsAsciiLetterUpper(name[0]), field, "group", name, "must begin with a capital letter");
            (field.Type, field.TypeName) = (ProtoType.Group, name);
        }
        ReadOptionList(field);
        if (isGroup)
        {
            messages.Add(ReadMessage(name, depth + 1));
        }
        else
        {
            _tokens.Expect(";");
        }
        return field;
    }

    private void CheckLabel(FieldDescriptorProto field, Label? label, bool isMap)
    {
        string? problem = (label, isMap || field.HasOneofIndex) switch
        {
            _ when isMap && (field.HasOneofIndex || field.HasExtendee) => "is a map, so it cannot be in a oneof or an extension",
            (not null, true) => "cannot have a label, because it is a map or in a oneof",
            (null, false) when _draft.IsProto2 => "needs the label optional, required or repeated, because the syntax is proto2",
            (Label.Required, _) when !_draft.IsProto2 || field.HasExtendee => "cannot be required",
            (Label.Optional, _) when _draft.IsEdition => "cannot have the label optional in an edition",
            _ => null,
        };
        _draft.Require(problem is null, field, "field", field.Name, problem ?? "");
    }

    private DescriptorProto ReadMapEntry()
    {
        DescriptorProto entry = Here(new DescriptorProto { Options = new MessageOptions { MapEntry = true } });
        _tokens.Expect("map");
        _tokens.GlueNext();
        _tokens.Expect("<");
        entry.Field.Add(WithType(Here(new FieldDescriptorProto { Name = "key", Number = 1, Label = Label.Optional }), _tokens.ReadName()));
        _tokens.Expect(",");
        entry.Field.Add(WithType(Here(new FieldDescriptorProto { Name = "value", Number = 2, Label = Label.Optional }), _tokens.ReadName()));
        _tokens.Expect(">");
        return entry;
    }

    /// <summary>Reads a default or a JSON name, if one follows. They look like options, but the descriptor has fields for them.</summary>
    private bool TakeFieldSetting(FieldDescriptorProto field)
    {
        if (_tokens.Take("json_name"))
        {
            _tokens.Expect("=");
            _draft.Require(!field.HasJsonName, field, "field", field.Name, "has two JSON names");
            field.JsonName = ProtoConstant.ReadString(_tokens);
            return true;
        }
        if (!_tokens.Take("default"))
        {
            return false;
        }
        _tokens.Expect("=");
        _draft.Require(
            !field.HasDefaultValue && !_draft.IsProto3 && field.Label != Label.Repeated, field, "field", field.Name, "cannot have this default");
        field.DefaultValue = DefaultOf(field, ProtoConstant.Read(_tokens))
            ?? throw _tokens.Error($"The default of '{field.Name}' does not fit its type.");
        return true;
    }
}
