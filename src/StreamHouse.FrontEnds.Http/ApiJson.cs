using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Client.Administration;

namespace StreamHouse.FrontEnds.Http;

/// <summary>The serialization of <see cref="HttpJson"/>, with quotes and letters unescaped, because people read the responses too.</summary>
internal static class ApiJson
{
    private static readonly Lazy<JsonSerializerOptions> AnswerOptions =
        new(() => new(AnswerJson.NewOptions()) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull });

    public static HttpJson Context { get; } =
        new(new JsonSerializerOptions(HttpJson.Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });

    /// <summary>Answers with one of the client's records, so that HTTP, .NET and streamctl have one shape.</summary>
    public static IResult Answer(object record) => Results.Json(record, AnswerOptions.Value);
}
