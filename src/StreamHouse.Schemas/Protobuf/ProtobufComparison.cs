using StreamHouse.Schemas.Model;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>Finds why one schema cannot read what another writes. Messages match by name, and fields by number.</summary>
internal sealed class ProtobufComparison
{
    private readonly List<SchemaFault> _faults = [];
    private readonly List<SchemaFault> _warnings = [];
    private readonly HashSet<(ProtoMessage, ProtoMessage)> _seen = [];

    // Fields lead from message to message without a bound, so the comparison does not recurse.
    private readonly Queue<(ProtoMessage Reader, ProtoMessage Writer)> _pending = [];

    public static IReadOnlyList<SchemaFault> FindFaults(LinkedFile reader, LinkedFile writer) => Run(reader, writer)._faults;

    public static IReadOnlyList<SchemaFault> FindWarnings(LinkedFile later, LinkedFile earlier) => Run(later, earlier)._warnings;

    private static ProtobufComparison Run(LinkedFile reader, LinkedFile writer)
    {
        ProtobufComparison comparison = new();
        if (reader.Package != writer.Package)
        {
            comparison.Add("PACKAGE_CHANGED", "#/", $"The reader's package is '{reader.Package}', but the writer's is '{writer.Package}'.");
            return comparison;
        }
        Dictionary<string, ProtoMessage> known = reader.AllMessages.ToDictionary(message => message.FullName);
        foreach (ProtoMessage written in writer.AllMessages.Where(message => !message.IsMapEntry))
        {
            if (known.TryGetValue(written.FullName, out ProtoMessage? read))
            {
                comparison.Enqueue(read, written);
            }
            else
            {
                comparison.Add("MESSAGE_REMOVED", $"#/{written.FullName}", $"The reader lacks the message '{written.FullName}'.");
            }
        }
        while (comparison._faults.Count < SchemaLimits.FaultsMax
            && comparison._pending.TryDequeue(out (ProtoMessage Reader, ProtoMessage Writer) pair))
        {
            comparison.CompareFields(pair.Reader, pair.Writer);
            comparison.CompareOneofs(pair.Reader, pair.Writer);
        }
        return comparison;
    }

    /// <summary>Returns one type for all that share an encoding. An enum is a number on the wire.</summary>
    private static ProtoType FamilyOf(ProtoType type) => type switch
    {
        ProtoType.Int64 or ProtoType.Uint32 or ProtoType.Uint64 or ProtoType.Bool or ProtoType.Enum => ProtoType.Int32,
        ProtoType.Sint64 => ProtoType.Sint32,
        ProtoType.Bytes => ProtoType.String,
        ProtoType.Sfixed32 => ProtoType.Fixed32,
        ProtoType.Sfixed64 => ProtoType.Fixed64,
        _ => type,
    };

    private static bool KeepsValues(ProtoType read, ProtoType written) => read == written || (read, written)
        is (_, ProtoType.Bool) or (ProtoType.Int64, ProtoType.Int32 or ProtoType.Uint32 or ProtoType.Enum) or (ProtoType.Uint64, ProtoType.Uint32)
        or (ProtoType.Int32, ProtoType.Enum) or (ProtoType.Sint64, ProtoType.Sint32) or (ProtoType.Bytes, ProtoType.String);

    private static string KindOf(ProtoField field) =>
        field.IsMap ? "a map" : field.Type == ProtoType.Group ? "a group" : field.Message is not null ? "a message" : "a scalar";

    private static string LabelOf(ProtoField field) => field.IsRepeated ? "repeated" : field.IsRequired ? "required" : "optional";

    private void Enqueue(ProtoMessage reader, ProtoMessage writer)
    {
        if (reader != writer && _seen.Add((reader, writer)))
        {
            _pending.Enqueue((reader, writer));
        }
    }

    private void Add(string rule, string path, string description)
    {
        if (_faults.Count < SchemaLimits.FaultsMax)
        {
            _faults.Add(new SchemaFault(rule, path, description));
        }
    }

    private void Add(string rule, ProtoMessage message, ProtoField field, string problem) =>
        Add(rule, $"#/{message.FullName}/{field.Number}", $"The field '{field.Name}' of '{message.FullName}' {problem}.");

    private void CompareFields(ProtoMessage reader, ProtoMessage writer)
    {
        foreach (ProtoField read in reader.Fields)
        {
            ProtoField? written = writer.Find(read.Number);
            if (read.IsRequired && written is not { IsRequired: true })
            {
                Add("REQUIRED_FIELD_ADDED", reader, read, "is required by the reader, but the writer may leave it out");
            }
            else if (written is not null)
            {
                CompareTypes(reader, read, written);
            }
        }
        foreach (ProtoField written in writer.Required.Where(field => reader.Find(field.Number) is null))
        {
            Add("REQUIRED_FIELD_REMOVED", writer, written, "is required by the writer, but the reader lacks it");
        }
    }

    private void CompareTypes(ProtoMessage message, ProtoField read, ProtoField written)
    {
        if (KindOf(read) != KindOf(written))
        {
            AddChange("FIELD_KIND_CHANGED", KindOf(read), KindOf(written));
        }
        else if (read.Message is not null && (read.IsMap || read.TypeName == written.TypeName))
        {
            Enqueue(read.Message, written.Message!);
        }
        else if (read.Message is not null || FamilyOf(read.Type) != FamilyOf(written.Type))
        {
            AddChange(read.Message is null ? "FIELD_SCALAR_KIND_CHANGED" : "FIELD_NAMED_TYPE_CHANGED", read.TypeName, written.TypeName);
        }
        else if (read.IsNumeric && LabelOf(read) != LabelOf(written))
        {
            AddChange("FIELD_NUMERIC_LABEL_CHANGED", LabelOf(read), LabelOf(written));
        }
        else if (!KeepsValues(read.Type, written.Type) && _warnings.Count < SchemaLimits.FaultsMax)
        {
            _warnings.Add(new SchemaFault(
                "FIELD_TYPE_NARROWED", $"#/{message.FullName}/{read.Number}",
                $"The field '{read.Name}' of '{message.FullName}' changes from {written.TypeName} to {read.TypeName}, "
                + "which cannot hold every value."));
        }

        void AddChange(string rule, string forReader, string forWriter) =>
            Add(rule, message, read, $"is {forReader} for the reader, but {forWriter} for the writer");
    }

    private void CompareOneofs(ProtoMessage reader, ProtoMessage writer)
    {
        HashSet<string?> readNames = [.. reader.Fields.Select(field => field.Oneof)];
        HashSet<string> existing = [];
        foreach (IGrouping<string, ProtoField> oneof in writer.Fields.Where(field => field.Oneof is not null).GroupBy(field => field.Oneof!))
        {
            // A renamed oneof is recognized by its fields. A oneof may vanish as a whole.
            string? name = readNames.Contains(oneof.Key) ? oneof.Key
                : oneof.Select(field => reader.Find(field.Number)?.Oneof).FirstOrDefault(found => found is not null);
            if (name == oneof.Key)
            {
                existing.Add(name);
            }
            foreach (ProtoField lost in oneof.Where(field => name is not null && reader.Find(field.Number)?.Oneof != name))
            {
                Add("ONEOF_FIELD_REMOVED", writer, lost, $"is in the writer's oneof '{oneof.Key}', but not in the reader's");
            }
        }
        foreach (IGrouping<string, ProtoField> oneof in reader.Fields.Where(field => field.Oneof is not null).GroupBy(field => field.Oneof!))
        {
            ProtoField[] written = [.. oneof.Select(field => writer.Find(field.Number)).OfType<ProtoField>()];
            bool isExisting = existing.Contains(oneof.Key);
            ProtoField? moved = isExisting ? written.FirstOrDefault(field => field.Oneof != oneof.Key)
                : written.Skip(1).FirstOrDefault(field => field.Oneof is null || field.Oneof != written[0].Oneof);
            if (moved is not null)
            {
                Add(isExisting ? "FIELD_MOVED_TO_EXISTING_ONEOF" : "MULTIPLE_FIELDS_MOVED_TO_ONEOF", writer, moved,
                    $"is in the reader's oneof '{oneof.Key}', but the writer can set it together with another field of that oneof");
            }
        }
    }
}
