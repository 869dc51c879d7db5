using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Comparing;
using StreamHouse.Schemas.Model;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.Registry.Calls;

/// <summary>Converts between the registry's types and the messages of gRPC.</summary>
internal static class SchemaMessages
{
    public static SchemaSource SourceOf(V1.SchemaSource? source) => source is null || string.IsNullOrWhiteSpace(source.Text)
        ? throw new RegistryException(RegistryError.InvalidSchema, "The schema is empty.")
        : new(FormatOf(source.Type), source.Text, [.. source.References.Select(static link => new SchemaLink(link.Name, link.Subject, link.Version))])
        {
            Metadata = source.Metadata, RuleSet = source.RuleSet,
        };

    /// <param name="schema">The schema.</param>
    /// <param name="version">Its version, or null.</param>
    /// <param name="text">Its text. Null leaves out all that can be large.</param>
    public static V1.RegisteredSchema Of(StoredSchema schema, SubjectVersion? version, string? text) => new()
    {
        Id = schema.Id, Guid = schema.Guid.ToString(), Subject = version?.Subject ?? "", Version = version?.Number ?? 0,
        IsDeleted = version?.IsDeleted ?? false, RegisteredAtMs = version?.RegisteredAtMs ?? 0,
        Source = text is null ? new() { Type = TypeOf(schema.Format) } : new()
        {
            Type = TypeOf(schema.Format), Text = text, Metadata = schema.Metadata ?? "", RuleSet = schema.RuleSet ?? "",
            References = { schema.References.Select(Of) },
        },
    };

    public static V1.SchemaSettings SettingsOf(Catalog catalog, string subject) => new()
    {
        Compatibility = catalog.LevelOf(subject).Name(), HasOwnCompatibility = catalog.OwnSettingsOf(subject).Level is not null,
        Mode = catalog.ModeOf(subject).Name(), HasOwnMode = catalog.OwnSettingsOf(subject).Mode is not null,
    };

    public static V1.SchemaFault Of(VersionFault found) => new()
    {
        Rule = found.Fault.Rule, Path = found.Fault.Path, Description = found.Fault.Description, Version = found.Version, IsForward = found.IsForward,
    };

    private static V1.SchemaReference Of(SchemaLink link) => new() { Name = link.Name, Subject = link.Subject, Version = link.Version };

    private static SchemaFormat FormatOf(V1.SchemaType type) => type switch
    {
        V1.SchemaType.Unspecified or V1.SchemaType.Avro => SchemaFormat.Avro,
        V1.SchemaType.Protobuf => SchemaFormat.Protobuf,
        V1.SchemaType.Json => SchemaFormat.Json,
        _ => throw new RegistryException(RegistryError.InvalidSchema, $"This server does not know the schema type {(int)type}."),
    };

    private static V1.SchemaType TypeOf(SchemaFormat format) => format switch
    {
        SchemaFormat.Avro => V1.SchemaType.Avro,
        SchemaFormat.Protobuf => V1.SchemaType.Protobuf,
        _ => V1.SchemaType.Json,
    };
}
