using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using StreamHouse.FrontEnds.Http;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.PlainText;
using StreamHouse.Registry.Access;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.Registry.Rest;

/// <summary>One request to the registry's routes: its parameters, its body and its response.</summary>
internal sealed class RestCall(HttpContext context, RegistryParts parts, string? subjectContext)
{
    // A schema of the largest size fits, even if each of its characters is escaped.
    private const int BodyBytesMax = (6 * SchemaLimits.TextCharsMax) + (1 << 20);

    // The parsed form of a body can take many times its size.
    private const int TokensMax = 100_000;

    private static readonly string[] BodyTypes =
        [RestResponse.ContentType, "application/vnd.schemaregistry+json", "application/json", "application/octet-stream"];

    public HttpContext Context => context;

    public RegistryReads Reads { get; } = parts.ReadsOf(context.Caller(), context.RequestAborted);

    public RegistryWrites Writes => parts.WritesOf(context.Caller(), context.RequestAborted);

    /// <summary>Whether the request includes soft-deleted versions.</summary>
    public bool WithDeleted => Flag("deleted") || Flag("deletedOnly");

    /// <summary>Whether the client takes fields that it does not know. Python's client names only its version in requests without a body.</summary>
    public bool TakesAllFields => parts.Options.AlwaysSendsAllFields || context.Request.Headers.ContainsKey("Confluent-Client-Version")
        || string.Equals(context.Request.Headers["Confluent-Accept-Unknown-Properties"], "true", StringComparison.OrdinalIgnoreCase);

    /// <summary>The start of the names that a list selects.</summary>
    public string SubjectPrefix => SubjectNames.PrefixOf(
        subjectContext is null ? Text("subjectPrefix") : SubjectNames.Within(subjectContext, SubjectNames.PrefixOf(Text("subjectPrefix"))));

    /// <summary>Whether a subject is in the context that the path names, if it names one.</summary>
    public bool Covers(string subject) => subjectContext is null || SubjectNames.ContextOf(subject) == subjectContext;

    public static int VersionOf(string text) =>
        text.Equals("latest", StringComparison.OrdinalIgnoreCase) ? SubjectVersion.Latest
        : int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number) && number is > 0 or SubjectVersion.Latest
            ? number : throw CatalogDemands.InvalidVersion(text);

    public string Text(string name) => context.Request.Query[name] is [{ } first, ..] ? first : "";

    /// <summary>Reads a flag in any case, because .NET's client writes it with a capital.</summary>
    public bool Flag(string name) => Text(name).Equals("true", StringComparison.OrdinalIgnoreCase);

    /// <summary>Reads the body. The server counts its memory until <paramref name="use"/> has ended.</summary>
    public async Task WithBodyAsync(Func<RestBody, Task> use)
    {
        string? type = context.Request.ContentType?.Split(';')[0].Trim();
        if (type is not null && !BodyTypes.Contains(type, StringComparer.OrdinalIgnoreCase))
        {
            throw new BadHttpRequestException($"Set the header Content-Type: {RestResponse.ContentType}.", StatusCodes.Status415UnsupportedMediaType);
        }
        if (context.Request.ContentLength > context.RequestServices.GetRequiredService<HttpApiOptions>().BodyBytesMax)
        {
            throw TooLarge();
        }
        using RequestBody bytes = await context.RequestServices.GetRequiredService<RequestBodies>().ReadAsync(context);
        await use(Parse(bytes.Bytes.Span));
    }

    /// <summary>Adds warnings as headers, because some clients refuse a body with unknown fields.</summary>
    public void Warn(IEnumerable<SchemaFault> doubts)
    {
        foreach (SchemaFault doubt in doubts)
        {
            context.Response.Headers.Append("Warning", $"299 - \"{doubt.Description}\"");
        }
    }

    public Task WriteAsync(Action<Utf8JsonWriter> write) => RestResponse.WriteAsync(context, write);

    /// <summary>Writes the part of a list that the parameters <c>offset</c> and <c>limit</c> select.</summary>
    public Task WriteListAsync<T>(IEnumerable<T> items, Action<Utf8JsonWriter, T> write) =>
        RestResponse.WriteListAsync(context, items.Skip(Number("offset")).Take(Number("limit") is > 0 and var limit ? limit : int.MaxValue), write);

    public Task WriteListAsync(IEnumerable<string> items) => WriteListAsync(items, static (json, item) => json.WriteStringValue(item));

    public Task WriteListAsync(IEnumerable<int> items) => WriteListAsync(items, static (json, item) => json.WriteNumberValue(item));

    /// <summary>Writes a schema in the form that the parameter <c>format</c> asks for.</summary>
    public async Task WriteSchemaAsync(Catalog catalog, StoredSchema schema, SubjectVersion? version)
    {
        string text = await TextOfAsync(catalog, schema);
        await WriteAsync(json => RestResponse.WriteSchema(json, schema, text, TakesAllFields, version, Flag("fetchMaxId") ? catalog.MaxId : null));
    }

    /// <summary>Writes only the text of a schema.</summary>
    public async Task WriteTextAsync(Catalog catalog, StoredSchema schema) =>
        await RestResponse.WriteAsync(context, Encoding.UTF8.GetBytes(await TextOfAsync(catalog, schema)));

    private static BadHttpRequestException TooLarge() => new("", StatusCodes.Status413PayloadTooLarge);

    private static RestBody Parse(ReadOnlySpan<byte> body)
    {
        body = body.StartsWith(Encoding.UTF8.Preamble) ? body[Encoding.UTF8.Preamble.Length..] : body;
        if (!Utf8.IsValid(body))
        {
            throw new BadHttpRequestException("The body must be UTF-8.");
        }
        try
        {
            Utf8JsonReader reader = new(body);
            for (int tokens = 0; !body.IsEmpty && reader.Read(); tokens++)
            {
                if (tokens == TokensMax || body.Length > BodyBytesMax)
                {
                    throw TooLarge();
                }
            }
            return body.IsEmpty ? new RestBody() : JsonSerializer.Deserialize(body, RestJson.Default.RestBody) ?? new RestBody();
        }
        catch (JsonException e)
        {
            throw new BadHttpRequestException(
                e.Path switch
                {
                    null => $"The body is not JSON. {JsonText.Describe(e)}",
                    "$" => "The body must be a JSON object.",
                    _ => $"The field {AuditEvent.Shorten(e.Path, 100)} of the body has the wrong type.",
                });
        }
    }

    private ValueTask<string> TextOfAsync(Catalog catalog, StoredSchema schema) => Reads.TextOfAsync(catalog, schema, Text("format") == "serialized");

    private int Number(string name) => Text(name) is not { Length: > 0 } text ? 0
        : int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number) ? number
        : throw new BadHttpRequestException($"The parameter '{name}' must be a whole number.");
}
