using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Prints a linked descriptor as a .proto text with full type names. <see cref="TextFormatter"/> does the layout.</summary>
/// <param name="isSorted">Whether imports, fields, values and ranges are sorted. Messages always keep their indexes.</param>
internal sealed partial class DescriptorPrinter(FileDraft draft, ImportedSymbols symbols, bool isSorted)
{
    private readonly StringBuilder _text = new();
    private readonly OptionPrinter _options = new(draft, symbols);

    /// <summary>
    /// Whether each message has its plain fields first, then its oneofs, and then its nested types. That can change the indexes, so the text serves
    /// only for comparisons.
    /// </summary>
    public bool Regroups { get; init; }

    /// <exception cref="InvalidDataException">No text has this descriptor.</exception>
    public string Print()
    {
        FileDescriptorProto file = draft.Proto;
        Line(draft.IsEdition ? $"edition = \"{file.Edition.ToString().TrimStart('_')}\";"
            : $"syntax = {ProtoConstant.Quote(file.Syntax.Length == 0 ? "proto2" : file.Syntax)};");
        Line(file.Package.Length > 0 ? $"package {file.Package};" : "");
        (HashSet<int> publics, HashSet<int> weaks) = ([.. file.PublicDependency], [.. file.WeakDependency]);
        foreach ((int index, string path) in Sorted(file.Dependency.Index(), import => import.Item, StringComparer.Ordinal))
        {
            Line($"import {(publics.Contains(index) ? "public" : weaks.Contains(index) ? "weak" : "")} {ProtoConstant.Quote(path)};");
        }
        PrintOptions(file);
        PrintScope(file.Package.Length > 0 ? "." + file.Package : "", null, file.MessageType, file.EnumType, file.Extension);
        foreach (ServiceDescriptorProto service in file.Service)
        {
            PrintService(service);
        }
        return _text.ToString();
    }

    private static string TypeOf(FieldDescriptorProto field) => ProtoNames.IsScalar(field.Type) ? ProtoNames.KeywordOf(field.Type) : field.TypeName;

    private static string DefaultOf(FieldDescriptorProto field) => field.Type switch
    {
        ProtoType.String => ProtoConstant.Quote(field.DefaultValue),
        ProtoType.Bytes when EscapedBytes().IsMatch(field.DefaultValue) => $"\"{field.DefaultValue}\"",
        not ProtoType.Bytes when PlainValue().IsMatch(field.DefaultValue) => field.DefaultValue,
        _ => throw new InvalidDataException($"The default of '{field.Name}' does not fit its type."),
    };

    [GeneratedRegex("""^(?>(?:[^"\\]+|\\.)*)\z""")]
    private static partial Regex EscapedBytes();

    [GeneratedRegex(@"^[\w.+-]+\z")]
    private static partial Regex PlainValue();

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Bracketed(List<string> options) => options.Count == 0 ? "" : $" [{string.Join(", ", options)}]";

    private IEnumerable<T> Sorted<T, TKey>(IEnumerable<T> items, Func<T, TKey> key, IComparer<TKey>? comparer = null) =>
        isSorted || Regroups ? items.OrderBy(key, comparer) : items;

    private IEnumerable<T> Numbered<T>(IEnumerable<T> items, Func<T, int> number) => isSorted ? items.OrderBy(number) : items;

    private void Line(string line) => _text.Append(line).Append('\n');

    private void PrintOptions(IMessage owner) => _options.Print(owner).ForEach(option => Line($"option {option};"));

    private void PrintScope(
        string scope, DescriptorProto? message, IList<DescriptorProto> messages, IList<EnumDescriptorProto> enums,
        IList<FieldDescriptorProto> extensions)
    {
        NestedMessages nested = new(scope, messages, [.. message?.Field ?? [], .. extensions], draft, type =>
            PrintMessage(scope, type, $"message {type.Name}"));

        // The fields of a oneof stand together, at the place of the first one.
        IEnumerable<FieldDescriptorProto> fields = Numbered(message?.Field ?? [], field => field.Number);
        fields = Regroups ? fields.OrderBy(field => field.HasOneofIndex && !field.Proto3Optional) : fields;
        foreach (IGrouping<int, FieldDescriptorProto> block in fields.GroupBy(f => f.HasOneofIndex && !f.Proto3Optional ? f.OneofIndex : -f.Number))
        {
            OneofDescriptorProto? oneof = block.Key < 0 ? null : message!.OneofDecl[block.Key];
            nested.PrintBefore(Regroups ? [] : block);
            if (oneof is not null)
            {
                Line($"oneof {oneof.Name} {{");
                PrintOptions(oneof);
            }
            foreach (FieldDescriptorProto field in block)
            {
                PrintField(scope, field, nested.Of(field), isInOneof: oneof is not null);
            }
            Line(oneof is null ? "" : "}");
        }
        foreach (FieldDescriptorProto extension in extensions.Any(field => nested.Of(field) is not null) ? extensions : [])
        {
            nested.PrintBefore(Regroups ? [] : [extension]);
            PrintExtensions(scope, [extension], nested);
        }
        nested.PrintRest();
        foreach (EnumDescriptorProto type in enums)
        {
            PrintEnum(type);
        }
        if (extensions.All(field => nested.Of(field) is null))
        {
            PrintExtensions(scope, Sorted(Sorted(extensions, field => field.Number), field => field.Extendee, StringComparer.Ordinal), nested);
        }
    }

    private void PrintExtensions(string scope, IEnumerable<FieldDescriptorProto> extensions, NestedMessages nested)
    {
        string? open = null;
        foreach (FieldDescriptorProto field in extensions)
        {
            Line(field.Extendee == open ? "" : $"{(open is null ? "" : "}")} extend {field.Extendee} {{");
            open = field.Extendee;
            PrintField(scope, field, nested.Of(field), isInOneof: false);
        }
        Line(open is null ? "" : "}");
    }

    private void PrintMessage(string scope, DescriptorProto message, string head)
    {
        Line(head + " {");
        PrintOptions(message);
        PrintRanges("reserved", message.ReservedRange.Select(range => (range.Start, range.End - 1)), ProtoField.NumberMax);
        PrintReservedNames(message.ReservedName);
        PrintRanges("extensions", message.ExtensionRange.Select(range => (range.Start, range.End - 1)), ProtoField.NumberMax);
        PrintScope($"{scope}.{message.Name}", message, message.NestedType, message.EnumType, message.Extension);
        Line("}");
    }

    /// <param name="inline">The map entry or the group that the field declares.</param>
    private void PrintField(string scope, FieldDescriptorProto field, DescriptorProto? inline, bool isInOneof)
    {
        List<string> options = field.HasDefaultValue ? [$"default = {DefaultOf(field)}"] : [];
        if (field.JsonName != ProtoNames.JsonNameOf(field.Name))
        {
            options.Add($"json_name = {ProtoConstant.Quote(field.JsonName)}");
        }
        options.AddRange(_options.Print(field));
        string tail = $"= {Number(field.Number)}{Bracketed(options)}";
        string label = field.Label == Label.Repeated ? "repeated" : field.Label == Label.Required ? "required"
            : !isInOneof && (draft.IsProto2 || field.Proto3Optional) ? "optional" : "";
        if (field.Type == ProtoType.Group)
        {
            draft.Require(inline is not null, field, "group", field.Name, "needs proto2, and a message of its name beside it");
            PrintMessage(scope, inline!, $"{label} group {inline!.Name} {tail}");
        }
        else
        {
            string type = inline is null ? $"{label} {TypeOf(field)}" : $"map<{TypeOf(inline.Field[0])}, {TypeOf(inline.Field[1])}>";
            Line($"{type} {field.Name} {tail};");
        }
    }

    private void PrintEnum(EnumDescriptorProto type)
    {
        Line($"enum {type.Name} {{");
        PrintOptions(type);
        PrintRanges("reserved", type.ReservedRange.Select(range => (range.Start, range.End)), int.MaxValue);
        PrintReservedNames(type.ReservedName);

        // The first value is the default, so it keeps its place.
        foreach (EnumValueDescriptorProto value in Numbered(type.Value.Skip(1), value => value.Number).Prepend(type.Value[0]))
        {
            draft.Require(value.Name is not ("option" or "reserved"), value, "name", value.Name, "is invalid");
            Line($"{value.Name} = {Number(value.Number)}{Bracketed(_options.Print(value))};");
        }
        Line("}");
    }

    private void PrintRanges(string keyword, IEnumerable<(int First, int Last)> ranges, int max) => PrintList(
        keyword, Sorted(ranges, range => range.First).Select(r => r.First == r.Last ? Number(r.First)
            : $"{Number(r.First)} to {(r.Last == max ? "max" : Number(r.Last))}"));

    private void PrintReservedNames(IEnumerable<string> names) => PrintList(
        "reserved", Sorted(names, name => name, StringComparer.Ordinal)
            .Select(n => draft.IsEdition && ProtoNames.IsWord(n) ? n : ProtoConstant.Quote(n)));

    private void PrintList(string keyword, IEnumerable<string> items) =>
        Line(string.Join(", ", items) is { Length: > 0 } list ? $"{keyword} {list};" : "");

    private void PrintService(ServiceDescriptorProto service)
    {
        Line($"service {service.Name} {{");
        PrintOptions(service);
        foreach (MethodDescriptorProto method in service.Method)
        {
            string options = string.Concat(_options.Print(method).Select(option => $"option {option};"));
            Line($"rpc {method.Name}({(method.ClientStreaming ? "stream " : "")}{method.InputType})");
            Line($"returns ({(method.ServerStreaming ? "stream " : "")}{method.OutputType}) {(options.Length == 0 ? ";" : $"{{ {options} }}")}");
        }
        Line("}");
    }
}
