using System.Text;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Http.Answers;

namespace StreamHouse.FrontEnds.Http.Problems;

/// <summary>An error response (RFC 9457, <c>application/problem+json</c>).</summary>
/// <param name="Type">URN of the kind of error, derived from <paramref name="Code"/>.</param>
/// <param name="Title">The kind of error in words.</param>
/// <param name="Status">The HTTP status.</param>
/// <param name="Detail">What happened, and what the client can do.</param>
/// <param name="Instance">The request's path.</param>
/// <param name="Code">Name of the broker error code.</param>
/// <param name="Retriable">Whether the same request may succeed later.</param>
/// <param name="Records">The result of each record, in request order, if a produce request failed for some of them.</param>
/// <param name="Checks">The health of each store, if the server is not ready.</param>
/// <param name="Leader">The address of the server that can answer the request, if this one does not lead the partition.</param>
internal sealed record Problem(
    string Type, string Title, int Status, string Detail, string Instance, string Code, bool Retriable,
    IReadOnlyList<RecordOutcome>? Records = null, IReadOnlyList<StoreStatus>? Checks = null, string? Leader = null)
{
    public const string ContentType = "application/problem+json";

    public static Problem Of(HttpContext context, BrokerErrorCode code, string detail) => Of(context, HttpStatus.Of(code), code, detail);

    /// <summary>A problem with an HTTP status that no broker error code maps to: 405, 413, 415.</summary>
    public static Problem Of(HttpContext context, int status, BrokerErrorCode code, string detail)
    {
        string words = Words(code.ToString());
        return new Problem(
            $"urn:streamhouse:problem:{words.ToLowerInvariant().Replace(' ', '-')}", words, status, detail, context.Request.Path.Value ?? "/",
            code.ToString(), code.IsRetriable());
    }

    /// <summary>Adds the headers that the status of a response calls for.</summary>
    public static void AddHeaders(HttpResponse response)
    {
        if (response.StatusCode is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable
            or StatusCodes.Status507InsufficientStorage)
        {
            response.Headers.RetryAfter = "1";
        }
        if (response.StatusCode is StatusCodes.Status401Unauthorized)
        {
            response.Headers.WWWAuthenticate = new(["Basic realm=\"StreamHouse\", charset=\"UTF-8\"", "Bearer realm=\"StreamHouse\""]);
        }
    }

    /// <summary>Sends the problem as the response.</summary>
    public Task WriteAsync(HttpContext context)
    {
        context.Response.StatusCode = Status;
        AddHeaders(context.Response);
        return context.Response.WriteAsJsonAsync(this, ApiJson.Options, ContentType, context.RequestAborted);
    }

    // "UnknownTopic" becomes "Unknown topic".
    private static string Words(string name)
    {
        var words = new StringBuilder(name.Length + 4);
        foreach (char c in name)
        {
            bool starts = char.IsUpper(c) && words.Length > 0;
            words.Append(starts ? " " : "").Append(starts ? char.ToLowerInvariant(c) : c);
        }
        return words.ToString();
    }
}
