using StreamHouse.Records;
using StreamHouse.Registry.Access;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Parsing;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Browsing.Decoding;
using StreamHouse.Services.Security.Audit;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.Registry.Calls;

/// <summary>Counts the records of a <see cref="SchemaTrial"/> by the schemas that they were written with. Not thread-safe.</summary>
internal sealed class TrialTally(Catalog catalog, SchemaParser parser, ParsedSchema reader, bool isKey)
{
    private const int ExamplesMax = 20;
    private const int SchemasShownMax = 1000;

    private readonly Dictionary<int, V1.WrittenSchema> _written = [];
    private readonly UsedSchemas _used = new(parser);
    private readonly List<V1.UnreadableRecord> _examples = [];

    public bool Add(int partition, in Record record)
    {
        if (isKey ? record.IsKeyNull : record.IsValueNull)
        {
            return true;
        }
        SchemaFraming framing = RecordFraming.Of(record, isKey);
        StoredSchema? writer = framing.IsFramed ? catalog.FindAll(framing.Key).FirstOrDefault() : null;
        int id = writer?.Id ?? 0;
        V1.WrittenSchema counts = _written.GetValueOrDefault(id) ?? (_written[id] = new() { Id = id });
        (counts.Records, counts.NewestTimestampMs) = (counts.Records + 1, Math.Max(counts.NewestTimestampMs, record.Timestamp));
        if ((writer is null ? ReadPlain(framing, isKey ? record.Key.Span : record.Value.Span) : Read(framing, writer)) is not { } fault)
        {
            return true;
        }

        // A few examples of each schema say more than many of one.
        if (++counts.Unreadable <= ExamplesMax / 4 && _examples.Count < ExamplesMax)
        {
            _examples.Add(new()
            {
                Partition = partition, Offset = record.Offset, SchemaId = id, Field = AuditEvent.Shorten(fault.Field, 1000),
                Problem = AuditEvent.Shorten(fault.Problem, 1000),
            });
        }
        return true;
    }

    public V1.TrySchemaResponse Finish(RegistryReads reads, string ownSubject, bool isComplete)
    {
        V1.WrittenSchema[] shown = [.. _written.Values.OrderByDescending(static w => (w.NewestTimestampMs, w.Id)).Take(SchemasShownMax)];
        foreach (V1.WrittenSchema written in shown)
        {
            SubjectVersion version = reads.Visible(
                catalog.UsesOf(written.Id, ownSubject).Reverse().Concat(catalog.UsesOf(written.Id)), withDeleted: true)
                .FirstOrDefault(new SubjectVersion("", 0, 0));
            (written.Subject, written.Version) = (version.Subject, version.Number);
        }
        return new()
        {
            Records = _written.Values.Sum(static w => w.Records), Unreadable = _written.Values.Sum(static w => w.Unreadable), Written = { shown },
            Examples = { _examples }, IsComplete = isComplete,
        };
    }

    private static PayloadFault Whole(string problem) => new("$", problem);

    // Records from before the registry have no id. They count as readable if the new schema itself describes them.
    private PayloadFault? ReadPlain(in SchemaFraming framing, ReadOnlySpan<byte> stored) =>
        (reader.Find("") is { } type ? type.Check(stored) : Whole("The schema has no message.")) is not { } fault ? null
        : framing.IsFramed ? Whole($"It names the schema {framing.Key}, which is not registered.")
        : fault with { Problem = $"It names no schema, and does not fit the new one. {fault.Problem}" };

    private PayloadFault? Read(in SchemaFraming framing, StoredSchema writer) =>
        writer.Format != reader.Format ? Whole($"It is {writer.Format.Name()}, and the new schema is {reader.Format.Name()}.")
        : framing.Open(_used.Of(catalog, writer), out ReadOnlySpan<byte> payload) is { } type
            ? type.CheckRead(payload, reader) ?? type.FindChangedValue(payload, reader)
        : Whole("It names a message that its own schema lacks.");
}
