using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Http.Problems;
using StreamHouse.Registry.Catalogs;

namespace StreamHouse.Registry.Rest;

/// <summary>Writes the errors of the registry's routes as Confluent's protocol has them. That includes refused logins.</summary>
internal static class RestErrors
{
    /// <summary>Marks an endpoint of the registry.</summary>
    public static readonly object Mark = new Marker();

    public static void Use(WebApplication app) => app.Use(
        static (context, next) => context.GetEndpoint()?.Metadata.GetMetadata<Marker>() is null ? next(context) : ServeAsync(context, next));

    private static async Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (Exception e) when (e is BrokerException or BadHttpRequestException && !context.Response.HasStarted)
        {
            (int code, string message) = e switch
            {
                RegistryException refusal => ((int)refusal.Error, e.Message),
                BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge } =>
                    ((int)RegistryError.TooLarge, "The request is too large."),
                BadHttpRequestException bad => (bad.StatusCode, e.Message),
                _ => (CodeOf(((BrokerException)e).Code), e.Message),
            };
            context.Response.StatusCode = code < 1000 ? code : code / 100;
            Problem.AddHeaders(context.Response);
            await RestResponse.WriteAsync(context, json =>
            {
                json.WriteStartObject();
                json.WriteNumber("error_code", code);
                json.WriteString("message", message);
                json.WriteEndObject();
            });
        }
    }

    // Confluent's clients retry the statuses 429 and 500 to 504.
    private static int CodeOf(BrokerErrorCode code) => HttpStatus.Of(code) switch
    {
        StatusCodes.Status403Forbidden => 40301,
        >= StatusCodes.Status500InternalServerError => code == BrokerErrorCode.TimedOut ? 50002 : 50001,
        var status => status,
    };

    private sealed class Marker;
}
