using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Parsing;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Registry.Rest;

/// <summary>The fields of all request bodies. Unknown ones are ignored, because clients of newer versions send more.</summary>
internal sealed record RestBody
{
    public string? Schema { get; init; }

    public string? SchemaType { get; init; }

    public List<Reference?>? References { get; init; }

    public JsonElement? Metadata { get; init; }

    public JsonElement? RuleSet { get; init; }

    public int? Id { get; init; }

    public int? Version { get; init; }

    public string? Compatibility { get; init; }

    public string? CompatibilityLevel { get; init; }

    public bool? Normalize { get; init; }

    public string? Alias { get; init; }

    public string? CompatibilityGroup { get; init; }

    public JsonElement? DefaultMetadata { get; init; }

    public JsonElement? OverrideMetadata { get; init; }

    public JsonElement? DefaultRuleSet { get; init; }

    public JsonElement? OverrideRuleSet { get; init; }

    public string? Mode { get; init; }

    /// <summary>Whether the body has a setting of Confluent's that this registry would not apply.</summary>
    public bool HasForeignSetting() => !string.IsNullOrEmpty(Alias) || !string.IsNullOrEmpty(CompatibilityGroup)
        || new[] { DefaultMetadata, OverrideMetadata, DefaultRuleSet, OverrideRuleSet }
            .Any(static json => SchemaMetadata.Tidy(json?.GetRawText()) is not null);

    public SchemaSource ToSource() => new(
        string.IsNullOrEmpty(SchemaType) ? SchemaFormat.Avro : SettingNames.ParseFormat(SchemaType),
        string.IsNullOrWhiteSpace(Schema) ? throw Invalid("The field 'schema' must have the schema as a string.") : Schema,
        [
            .. (References ?? []).Select(static link => link is { Name: { } name, Subject: { Length: > 0 } subject, Version: { } version }
                ? new SchemaLink(name, subject, version) : throw Invalid("A reference needs a name, a subject and a version.")),
        ])
    {
        Metadata = Metadata?.GetRawText(), RuleSet = RuleSet?.GetRawText(),
    };

    private static RegistryException Invalid(string problem) => new(RegistryError.InvalidSchema, problem);

    internal sealed record Reference(string? Name, string? Subject, int? Version);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(RestBody))]
internal sealed partial class RestJson : JsonSerializerContext;
