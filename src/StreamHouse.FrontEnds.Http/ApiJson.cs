using System.Collections;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using StreamHouse.Client.Administration;

namespace StreamHouse.FrontEnds.Http;

/// <summary>Reads and writes the API's documents. Quotes and letters are not escaped, because people read them.</summary>
internal static class ApiJson
{
    public static JsonSerializerOptions Options { get; } = CreateOptions();

    public static IResult Answer(object record, int? statusCode = null) => Results.Json(record, Options, statusCode: statusCode);

    public static bool IsOmittedWhenEmpty(JsonPropertyInfo field) =>
        field.AttributeProvider?.IsDefined(typeof(OmittedWhenEmptyAttribute), inherit: false) == true;

    private static JsonSerializerOptions CreateOptions()
    {
        JsonSerializerOptions options = AnswerJson.AddTo(new(HttpJson.Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        options.TypeInfoResolverChain[^1] = options.TypeInfoResolverChain[^1].WithAddedModifier(OmitEmptyLists);
        options.MakeReadOnly();
        return options;
    }

    private static void OmitEmptyLists(JsonTypeInfo record)
    {
        foreach (JsonPropertyInfo field in record.Properties.Where(IsOmittedWhenEmpty))
        {
            field.ShouldSerialize = static (_, list) => list is not ICollection { Count: 0 };
        }
    }
}
