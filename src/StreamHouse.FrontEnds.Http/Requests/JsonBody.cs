using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http.Features;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Http.Problems;
using StreamHouse.PlainText;

namespace StreamHouse.FrontEnds.Http.Requests;

/// <summary>Reads JSON bodies of administrative requests.</summary>
internal static partial class JsonBody
{
    /// <summary>Reads a body that may be missing.</summary>
    public static Task<T> ReadOptionalAsync<T>(HttpContext context)
        where T : class, new() =>
        context.Request.ContentLength == 0 || context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false }
            ? Task.FromResult(new T()) : ReadAsync<T>(context);

    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>: a field is invalid, unknown or missing.</exception>
    /// <exception cref="BadHttpRequestException">The body is not JSON (415) or too large (413).</exception>
    public static async Task<T> ReadAsync<T>(HttpContext context)
        where T : class
    {
        if (!context.Request.HasJsonContentType())
        {
            throw new BadHttpRequestException(ProblemMiddleware.UnsupportedType, StatusCodes.Status415UnsupportedMediaType);
        }

        // Count the body until the request ends, as an estimate of the decoded objects.
        RequestBody body = await context.RequestServices.GetRequiredService<RequestBodies>().ReadAsync(context);
        context.Response.RegisterForDispose(body);
        ReadOnlyMemory<byte> json = Arguments.Parsed("The body is invalid: ", () => TextInput.ToUtf8(body.Bytes));
        if (json.Span.Trim(" \t\r\n"u8).IsEmpty)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, "The body is empty. It must be a JSON object.");
        }
        JsonTypeInfo<T> type = ApiJson.Options.GetTypeInfo<T>();
        try
        {
            return JsonSerializer.Deserialize(json.Span, type)
                ?? throw new BrokerException(BrokerErrorCode.InvalidRequest, "The body is null. It must be a JSON object.");
        }
        catch (JsonException e)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, UnknownField(e, type) ?? $"The body is invalid: {Explain(e)}", e);
        }
    }

    // For these errors, the serializer's message names .NET types and gives advice to the server's programmer.
    private static string Explain(JsonException error) =>
        error.Message.Contains("nullability annotation", StringComparison.Ordinal) ? $"{error.Path} must not be null."
        : error.Message.Contains("could not be converted", StringComparison.Ordinal) ? $"{error.Path} has the wrong type, or is out of range."
        : error.Message.Split("missing required properties including: ") is [_, string names] ? $"{error.Path} lacks {names}"
        : error.InnerException is JsonException syntax ? $"line {JsonText.LineOf(syntax)} is not valid JSON: {JsonText.Explain(syntax)}"
            : TypeName().Replace(error.Message, "");

    [GeneratedRegex(@" (contained in|for|of|on|in) type '[^']*'")]
    private static partial Regex TypeName();

    private static string? UnknownField(JsonException error, JsonTypeInfo type)
    {
        // The path quotes a name with dots or blanks.
        string name = error.Path switch
        {
            ['$', '.', .. string field] when !field.AsSpan().ContainsAny('.', '[') => field,
            ['$', '[', '\'', .. string quoted, '\'', ']'] when !quoted.Contains('\'', StringComparison.Ordinal) => quoted,
            _ => "",
        };
        return name.Length == 0 || type.Properties.Any(p => p.Name == name)
            ? null
            : $"'{name}' is unknown. The body has the fields {string.Join(", ", type.Properties.Select(p => p.Name))}.";
    }
}
