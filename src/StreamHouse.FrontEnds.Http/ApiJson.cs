using System.Text.Encodings.Web;
using System.Text.Json;

namespace StreamHouse.FrontEnds.Http;

/// <summary>The serialization of <see cref="HttpJson"/>, with quotes and letters unescaped, because people read the responses too.</summary>
internal static class ApiJson
{
    public static HttpJson Context { get; } =
        new(new JsonSerializerOptions(HttpJson.Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
}
