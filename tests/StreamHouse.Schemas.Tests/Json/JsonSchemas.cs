using System.Text;
using StreamHouse.Schemas.Json;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Tests.Json;

/// <summary>The tests write JSON with single quotes.</summary>
internal static class JsonSchemas
{
    public const string Draft4 = "'$schema':'http://json-schema.org/draft-04/schema#'";
    public const string Draft6 = "'$schema':'http://json-schema.org/draft-06/schema#'";
    public const string Draft7 = "'$schema':'http://json-schema.org/draft-07/schema#'";
    public const string Draft2019 = "'$schema':'https://json-schema.org/draft/2019-09/schema'";
    public const string Draft2020 = "'$schema':'https://json-schema.org/draft/2020-12/schema'";

    public static string Quoted(string json) => json.Replace('\'', '"');

    public static JsonSchemaDocument Parse(string schema, params NamedSchema[] references) => JsonSchemaDocument.Parse(Quoted(schema), references);

    public static PayloadFault? Check(this ParsedSchema schema, string payload) => schema.Find("")!.Check(Encoding.UTF8.GetBytes(Quoted(payload)));

    public static string Many(int count, Func<int, string> item) => string.Join(',', Enumerable.Range(0, count).Select(item));
}
