using StreamHouse.Rpc.V1;
using static StreamHouse.Client.Administration.Conversions;

namespace StreamHouse.Client.Administration;

/// <summary>Converts between the messages of the schema registry and the client's types.</summary>
internal static class SchemaConversions
{
    public static SchemaSource ToSource(SchemaDefinition schema)
    {
        ArgumentNullException.ThrowIfNull(schema);
        return new SchemaSource
        {
            Type = schema.Type switch
            {
                SchemaType.Avro => Rpc.V1.SchemaType.Avro,
                SchemaType.Protobuf => Rpc.V1.SchemaType.Protobuf,
                SchemaType.Json => Rpc.V1.SchemaType.Json,
                _ => throw new ArgumentOutOfRangeException(nameof(schema), schema.Type, "A schema's type must be Avro, Protobuf or Json."),
            },
            Text = schema.Text,
            References = { schema.References.Select(r => new SchemaReference { Name = r.Name, Subject = r.Subject, Version = r.Version }) },
            Metadata = schema.Metadata ?? "",
            RuleSet = schema.RuleSet ?? "",
        };
    }

    public static RegisteredSchema ToImport(SchemaVersionInfo version) => new()
    {
        Id = version.Id,
        Subject = version.Subject,
        Version = version.Version,
        Source = ToSource(version.Definition),
        Guid = version.Fingerprint == Guid.Empty ? "" : version.Fingerprint.ToString(),
        IsDeleted = version.IsDeleted,
        RegisteredAtMs = version.RegisteredAt?.ToUnixTimeMilliseconds() ?? 0,
    };

    public static SchemaInfo ToSchema(RegisteredSchema schema) => new(schema.Id, ToDefinition(schema.Source)) { Fingerprint = GuidOf(schema) };

    public static SchemaVersionInfo ToVersion(RegisteredSchema schema) => new(schema.Subject, schema.Version, schema.Id, ToDefinition(schema.Source))
    {
        Fingerprint = GuidOf(schema),
        IsDeleted = schema.IsDeleted,
        RegisteredAt = schema.RegisteredAtMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(schema.RegisteredAtMs) : null,
    };

    public static SchemaSettingsInfo ToInfo(SchemaSettings settings) =>
        new(settings.Compatibility, settings.HasOwnCompatibility, settings.Mode, settings.HasOwnMode);

    public static SubjectPage ToInfo(ListSubjectsResponse page) =>
        new([.. page.Subjects.Select(s => new SubjectInfo(ToVersion(s.Latest), s.Versions, ToInfo(s.Settings)))], page.HasMore);

    public static SchemaCheckInfo ToInfo(CheckSchemaResponse check) =>
        new(check.Compatibility, check.Compared, ToInfo(check.Faults), ToInfo(check.Warnings));

    public static SchemaDiffInfo ToInfo(DiffSchemasResponse diff) => new(
        diff.From, diff.To, [.. diff.Lines.Select(line => new SchemaLineInfo(line.Sign is [var sign] ? sign : ' ', line.Text))], ToInfo(diff.Faults),
        ToInfo(diff.Warnings));

    public static SchemaTrialInfo ToInfo(TrySchemaResponse trial) => new(
        trial.Records, trial.Unreadable,
        [
            .. trial.Written.Select(w => new WrittenSchemaInfo(
                NullIfZero(w.Id), NullIfEmpty(w.Subject), NullIfZero(w.Version), w.Records, w.Unreadable, w.NewestTimestampMs)),
        ],
        [.. trial.Examples.Select(e => new UnreadableRecordInfo(new(e.Partition, e.Offset), NullIfZero(e.SchemaId), e.Field, e.Problem))],
        trial.IsComplete);

    public static PayloadEncoding ToInfo(EncodedPayload payload) =>
        new(payload.Framed.Memory, NullIfEmpty(payload.Problem)) { Warning = NullIfEmpty(payload.Warning) };

    public static SchemaRegistration ToRegistration(RegisterSchemaResponse done) => done.Warnings.Count == 0
        ? new(ToVersion(done.Schema), done.IsNew)
        : new(ToVersion(done.Schema), done.IsNew) { Warnings = ToInfo(done.Warnings) };

    public static PayloadDecoding ToInfo(DecodedPayload payload) =>
        new(NullIfZero(payload.SchemaId), payload.Json.Memory, NullIfEmpty(payload.Problem));

    private static SchemaFaultInfo[] ToInfo(IEnumerable<SchemaFault> faults) =>
        [.. faults.Select(fault => new SchemaFaultInfo(fault.Rule, fault.Path, fault.Description, fault.Version, fault.IsForward))];

    private static SchemaDefinition ToDefinition(SchemaSource source) => new(TypeOf(source), source.Text)
    {
        References = [.. source.References.Select(r => new SchemaReferenceInfo(r.Name, r.Subject, r.Version))],
        Metadata = NullIfEmpty(source.Metadata),
        RuleSet = NullIfEmpty(source.RuleSet),
    };

    private static SchemaType TypeOf(SchemaSource source) => source.Type switch
    {
        Rpc.V1.SchemaType.Unspecified or Rpc.V1.SchemaType.Avro => SchemaType.Avro,
        Rpc.V1.SchemaType.Protobuf => SchemaType.Protobuf,
        Rpc.V1.SchemaType.Json => SchemaType.Json,
        _ => throw new StreamHouseException(StreamHouseErrorCode.Protocol, $"The schema has the unknown type {source.Type}. Upgrade the client."),
    };

    private static Guid GuidOf(RegisteredSchema schema) => Guid.TryParse(schema.Guid, out Guid guid) ? guid : Guid.Empty;

    private static int? NullIfZero(int number) => number != 0 ? number : null;
}
