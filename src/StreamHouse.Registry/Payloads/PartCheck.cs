using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Parsing;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Browsing.Decoding;

namespace StreamHouse.Registry.Payloads;

/// <summary>Why a record is refused.</summary>
/// <param name="Message">Continues the words "The record".</param>
/// <param name="Missing">The schema whose registration would make the record acceptable, or null.</param>
internal sealed record PartProblem(string Message, SchemaKey? Missing = null);

/// <summary>Checks the keys, or the values, of one batch. It remembers the last schema, because most batches have only one.</summary>
internal struct PartCheck(Catalog catalog, SchemaParser parser, string topic, SchemaDemand demand, bool isKey)
{
    private SchemaKey _key;
    private StoredSchema? _schema;
    private ParsedSchema? _parsed;
    private PayloadType? _accepted;
    private string? _topicSubject;
    private UsedSchemas? _used;

    /// <summary>How often the schema has changed from one record to the next.</summary>
    public int Switches { get; private set; }

    private readonly string Part => isKey ? "key" : "value";

    public PartProblem? Check(in Record record)
    {
        SchemaFraming framing = RecordFraming.Of(record, isKey);
        return framing.IsFramed && _schema is not null && framing.Key == _key && !demand.NeedsParsing ? null : CheckFully(framing);
    }

    private PartProblem? CheckFully(in SchemaFraming framing)
    {
        if (!framing.IsFramed)
        {
            return new PartProblem(
                $"has a {Part} that names no schema. Topic '{topic}' demands one. "
                + $"Use a serializer of the registry, or 'streamctl produce --{Part}-schema'.");
        }
        if ((_schema is null || framing.Key != _key) && Choose(framing.Key) is { } unknown)
        {
            return unknown;
        }
        if (_parsed is null)
        {
            return null;
        }
        if (framing.Open(_parsed, out ReadOnlySpan<byte> payload) is not { } type)
        {
            return new PartProblem($"has a {Part} that names a message which schema {_schema!.Id} lacks.");
        }
        if (type != _accepted && demand.Strategy != SubjectStrategy.TopicName && CheckName(type) is { } misplaced)
        {
            return misplaced;
        }
        _accepted = type;
        return demand.NeedsPayload && type.Check(payload) is { } fault
            ? new PartProblem($"has a {Part} that does not fit schema {_schema!.Id} at {fault.Field}. {fault.Problem}") : null;
    }

    private PartProblem? Choose(SchemaKey key)
    {
        (_key, _schema, _parsed, _accepted) = (key, null, null, null);
        Switches++;
        string? subject = demand.Strategy == SubjectStrategy.TopicName ? _topicSubject ??= string.Concat(topic, "-", Part) : null;
        try
        {
            _schema = key.Id != 0 ? catalog.Find(key.Id) : FindByGuid(subject);
            if (_schema is null)
            {
                return new PartProblem($"has a {Part} with the schema {key}, which is not registered.", key);
            }
            if (subject is not null && !IsIn(subject))
            {
                return NotIn(subject);
            }
            _parsed = demand.NeedsParsing ? Parse(_schema) : null;
            return null;
        }
        catch (RegistryException e)
        {
            return new PartProblem($"has a {Part} with the schema {key}, which this server cannot use. {e.Message}");
        }
    }

    // A guid does not depend on the format, so one text can be two schemas. The subject decides between them.
    private StoredSchema? FindByGuid(string? subject)
    {
        StoredSchema? first = null;
        foreach (StoredSchema schema in catalog.FindAll(_key))
        {
            if ((subject ?? SubjectOf(Parse(schema).Find(""))) is { } wanted && catalog.IsRegistered(schema.Id, wanted))
            {
                return schema;
            }
            first ??= schema;
        }
        return first;
    }

    private ParsedSchema Parse(StoredSchema schema) => (_used ??= new(parser)).Of(catalog, schema);

    private readonly string? SubjectOf(PayloadType? type) =>
        type?.Name is not { } name ? null : demand.Strategy == SubjectStrategy.RecordName ? name : $"{topic}-{name}";

    private readonly PartProblem? CheckName(PayloadType type) => SubjectOf(type) is not { } subject
        ? new PartProblem($"has a {Part} whose schema {_schema!.Id} has no record name. The subject name strategy of topic '{topic}' needs one.")
        : IsIn(subject) ? null : NotIn(subject);

    // An import can give one schema several ids.
    private readonly bool IsIn(string subject)
    {
        if (_key.Id != 0)
        {
            return catalog.IsRegistered(_key.Id, subject);
        }
        foreach (StoredSchema schema in catalog.FindAll(_key))
        {
            if (schema.Format == _schema!.Format && catalog.IsRegistered(schema.Id, subject))
            {
                return true;
            }
        }
        return false;
    }

    private readonly PartProblem NotIn(string subject) =>
        new($"has a {Part} with the schema {_key}, which is no version of subject '{subject}'.", _key);
}
