using Google.Protobuf.Reflection;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>The rules of a valid file, besides its syntax and its names. Each method throws <see cref="InvalidDataException"/>.</summary>
internal static class FileRules
{
    public static void CheckImports(FileDraft draft)
    {
        FileDescriptorProto file = draft.Proto;
        HashSet<string> seen = [];
        if (file.Dependency.FirstOrDefault(path => !seen.Add(path)) is { } twice)
        {
            throw new InvalidDataException($"The file '{ProtoNames.Show(twice)}' is imported twice.");
        }
        if (file.PublicDependency.Concat(file.WeakDependency).Any(index => (uint)index >= file.Dependency.Count))
        {
            throw new InvalidDataException("A public or weak import is not among the imports.");
        }
    }

    /// <summary>Checks the numbers, ranges and oneofs of a message. Returns its extension ranges.</summary>
    public static NumberRanges CheckNumbers(FileDraft draft, DescriptorProto message)
    {
        (long, long)[] extensions = [.. message.ExtensionRange.Select(range => ((long)range.Start, range.End - 1L))];
        NumberRanges taken = new(message.ReservedRange.Select(range => ((long)range.Start, range.End - 1L)).Concat(extensions));
        draft.Require(taken.AreValid(1, ProtoField.NumberMax), message, "message", message.Name, "has ranges that are invalid or overlap");
        draft.Require(extensions.Length == 0 || !draft.IsProto3, message, "message", message.Name, "cannot have extension ranges in proto3");
        (HashSet<int> numbers, HashSet<int> oneofs, HashSet<string> reserved) = ([], [], [.. message.ReservedName]);
        foreach (FieldDescriptorProto field in message.Field)
        {
            draft.Require(numbers.Add(field.Number), field, "field", field.Name, "has the number of another field");
            draft.Require(!taken.Contains(field.Number), field, "field", field.Name, "has a number that is reserved, or is for extensions");
            draft.Require(!reserved.Contains(field.Name), field, "field", field.Name, "has a reserved name");
            if (field.HasOneofIndex)
            {
                draft.Require((uint)field.OneofIndex < message.OneofDecl.Count, field, "field", field.Name, "is in an unknown oneof");
                oneofs.Add(field.OneofIndex);
            }
        }
        draft.Require(oneofs.Count == message.OneofDecl.Count, message, "message", message.Name, "has an empty oneof");
        return extensions.Length == 0 ? NumberRanges.None : new NumberRanges(extensions);
    }

    public static void CheckField(FileDraft draft, FieldDescriptorProto proto, ProtoField field)
    {
        string? problem = proto switch
        {
            { Number: < 1 or > ProtoField.NumberMax } => $"needs a number from 1 to {ProtoField.NumberMax}",
            { Number: >= 19_000 and <= 19_999 } => "has a number from 19000 to 19999, which Protobuf reserves",
            { Options.Packed: true } when !field.IsRepeated || !field.IsNumeric => "cannot be packed, because it is not a repeated number",
            { HasDefaultValue: true } when field.Message is not null || field.Enum?.Numbers.ContainsKey(proto.DefaultValue) == false =>
                "has a default that does not fit its type",
            _ when field.IsMap && (!field.IsRepeated || field.Type == ProtoType.Group) =>
                "has the entry of a map as its type, so it must be repeated",
            _ => null,
        };
        draft.Require(problem is null, proto, "field", proto.Name, problem ?? "");
    }

    public static void CheckMessage(FileDraft draft, DescriptorProto proto, ProtoMessage message)
    {
        if (message.IsMapEntry)
        {
            bool isPair = message.Fields is [{ Number: 1, Name: "key", IsRepeated: false }, { Number: 2, Name: "value", IsRepeated: false }];
            draft.Require(
                isPair && message.Required.Length + proto.NestedType.Count + proto.EnumType.Count + proto.Extension.Count == 0,
                proto, "map entry", proto.Name, "must have only a key and a value");
            ProtoType key = message.Fields[0].Type;
            draft.Require(
                ProtoNames.IsScalar(key) && key is not (ProtoType.Float or ProtoType.Double or ProtoType.Bytes),
                proto, "map entry", proto.Name, "needs an integer, a bool or a string as its key");
        }
        HashSet<string> jsonNames = [];
        foreach (FieldDescriptorProto field in proto.Field)
        {
            draft.Require(draft.IsProto2 || jsonNames.Add(field.JsonName), field, "field", field.Name, "has the JSON name of another field");
        }
    }

    public static void CheckEnum(FileDraft draft, EnumDescriptorProto type)
    {
        NumberRanges taken = new(type.ReservedRange.Select(range => ((long)range.Start, (long)range.End)));
        draft.Require(taken.AreValid(int.MinValue, int.MaxValue), type, "enum", type.Name, "has ranges that are invalid or overlap");
        draft.Require(type.Value.Count > 0, type, "enum", type.Name, "has no value");
        draft.Require(!draft.IsProto3 || type.Value[0].Number == 0, type, "enum", type.Name, "must begin with the number 0 in proto3");
        (HashSet<int> numbers, HashSet<string> reserved) = ([], [.. type.ReservedName]);
        foreach (EnumValueDescriptorProto value in type.Value)
        {
            bool isFree = numbers.Add(value.Number) || type.Options?.AllowAlias == true;
            draft.Require(isFree, value, "value", value.Name, "has the number of another value. That needs the option allow_alias");
            draft.Require(!taken.Contains(value.Number) && !reserved.Contains(value.Name), value, "value", value.Name, "is reserved");
        }
    }

    public static void CheckExtensions(FileDraft draft, IEnumerable<FieldDescriptorProto> extensions)
    {
        HashSet<(string, int)> numbers = [];
        foreach (FieldDescriptorProto field in extensions)
        {
            draft.Require(numbers.Add((field.Extendee, field.Number)), field, "extension", field.Name, "has the number of another extension");
        }
    }
}
