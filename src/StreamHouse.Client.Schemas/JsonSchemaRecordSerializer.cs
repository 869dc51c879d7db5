using System.Text.Json;
using StreamHouse.Client.Schemas.Formats;

namespace StreamHouse.Client.Schemas;

/// <summary>Writes and reads objects with System.Text.Json. It does not validate them against their schema: a topic can do that.</summary>
/// <param name="options">Null uses the defaults.</param>
/// <param name="json">Null uses the defaults of ASP.NET Core, which write names in camel case.</param>
/// <param name="schemaOf">
/// Returns the JSON schema of a type. If it is null or returns null, the schema is made from the type. Its objects are closed, so that an optional
/// property can be added later.
/// </param>
public sealed class JsonSchemaRecordSerializer(
    RegistrySerializerOptions? options = null, JsonSerializerOptions? json = null, Func<Type, SchemaDefinition?>? schemaOf = null)
    : RegistrySerializer(new JsonFormat(json ?? JsonSerializerOptions.Web, schemaOf), options);
