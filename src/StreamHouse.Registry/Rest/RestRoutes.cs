using System.Globalization;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using StreamHouse.FrontEnds.Http;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Records;
using StreamHouse.Registry.Access;
using StreamHouse.Registry.Catalogs;

namespace StreamHouse.Registry.Rest;

/// <summary>
/// The table of Confluent's routes. It reads the path as it was sent: the subjects of Protobuf's imports have slashes, and ASP.NET Core cannot tell
/// <c>a%2Fb</c> from <c>a%252Fb</c>.
/// </summary>
internal static class RestRoutes
{
    private const string Get = "GET", Post = "POST", Put = "PUT", Delete = "DELETE";

    private static readonly string[] Roots = ["subjects", "schemas", "compatibility", "config", "mode", "contexts", "associations"];
    private static readonly string[] Methods = [Get, Post, Put, Delete];

    private delegate Task Handler(RestCall call);

    public static void Map(WebApplication app)
    {
        RegistryParts parts = app.Services.GetRequiredService<RegistryParts>();
        BodyLimit limit = new(app.Services.GetRequiredService<HttpApiOptions>().BodyBytesMax);
        RequestDelegate serve = context => ServeAsync(context, parts);
        foreach (string root in Roots)
        {
            app.Map($"/{root}/{{**rest}}", serve).NeedsLogin().WithMetadata(RestErrors.Mark, limit).ExcludeFromDescription();
        }
    }

    private static Task ServeAsync(HttpContext context, RegistryParts parts)
    {
        string sent = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];
        string[] path = Array.ConvertAll(
            (sent.StartsWith('/') ? sent : context.Request.Path.ToUriComponent()).Split('/', StringSplitOptions.RemoveEmptyEntries),
            Uri.UnescapeDataString);
        string? subjectContext = null;
        if (path is ["contexts", var name, _, ..] && !name.Trim(':').Contains(':', StringComparison.Ordinal))
        {
            subjectContext = name.Trim(':') is ['.', ..] dotted ? dotted : $".{name.Trim(':')}";
            path = Qualify(subjectContext, path[2..], context.Request.Method);
        }
        if (Find(context.Request.Method, path) is { } handler)
        {
            return handler(new RestCall(context, parts, subjectContext));
        }
        string[] allowed = Array.FindAll(Methods, method => Find(method, path) is not null);
        context.Response.Headers.Allow = allowed;
        throw allowed.Length == 0
            ? new BadHttpRequestException("The schema registry has no such route.", StatusCodes.Status404NotFound)
            : new BadHttpRequestException($"The route takes {string.Join(" and ", allowed)}.", StatusCodes.Status405MethodNotAllowed);
    }

    // A context has no settings of its own. It shows those of the registry, and must not change them.
    private static string[] Qualify(string context, string[] path, string method) => path switch
    {
        ["subjects" or "config" or "mode", var subject, .. var below] => [path[0], SubjectNames.Within(context, subject), .. below],
        ["compatibility", "subjects", var subject, .. var below] => [path[0], path[1], SubjectNames.Within(context, subject), .. below],
        ["config" or "mode"] when method != Get => [path[0], $":{context}:"],
        _ => path,
    };

    private static Handler? Find(string method, string[] path) => (method, path) switch
    {
        (Get, ["schemas", "ids" or "guids", var id, .. var below]) when KeyOf(path[1], id) is { } key => below switch
        {
            [] => call => SchemaRoutes.GetAsync(call, key),
            ["schema"] => call => SchemaRoutes.GetTextAsync(call, key),
            ["subjects"] => call => SchemaRoutes.ListSubjectsAsync(call, key),
            ["versions"] => call => SchemaRoutes.ListVersionsAsync(call, key),
            _ => null,
        },
        (Get, ["schemas"]) => SchemaRoutes.ListAsync,
        (Get, ["schemas", "types"]) => static call => call.WriteListAsync(["JSON", "PROTOBUF", "AVRO"]),
        (Get, ["subjects"]) => SubjectRoutes.ListAsync,
        (Get, ["contexts"]) => SubjectRoutes.ListContextsAsync,
        (_, ["subjects", var subject, .. var below]) => FindOfSubject(method, subject, below),
        (Post, ["compatibility", "subjects", var subject, "versions", .. var version]) when version.Length <= 1 =>
            call => SubjectRoutes.CheckAsync(call, SubjectNames.Check(subject), version is [var one] ? RestCall.VersionOf(one) : null),
        (Get, ["config"] or ["config", _]) => call => SettingRoutes.GetLevelAsync(call, ScopeOf(path)),
        (Put, ["config"] or ["config", _]) => call => SettingRoutes.PutLevelAsync(call, ScopeOf(path)),
        (Delete, ["config"] or ["config", _]) => call => SettingRoutes.DeleteLevelAsync(call, ScopeOf(path)),
        (Get, ["mode"] or ["mode", _]) => call => SettingRoutes.GetModeAsync(call, ScopeOf(path)),
        (Put, ["mode"] or ["mode", _]) => call => SettingRoutes.PutModeAsync(call, ScopeOf(path)),
        (Delete, ["mode"] or ["mode", _]) => call => SettingRoutes.DeleteModeAsync(call, ScopeOf(path)),

        // Serializers ask for the subjects that are tied to a topic. Without any, they use the topic's name.
        (Get, ["associations", "resources" or "subjects", _, ..]) => static call => call.WriteListAsync(Array.Empty<string>()),
        _ => null,
    };

    private static Handler? FindOfSubject(string method, string name, string[] below) => (method, below) switch
    {
        (Post, []) => call => SubjectRoutes.LookupAsync(call, SubjectNames.Check(name)),
        (Delete, []) => call => SubjectRoutes.DeleteAsync(call, SubjectNames.Check(name), number: null),
        (Get, ["metadata"]) => call => SubjectRoutes.FindByMetadataAsync(call, SubjectNames.Check(name)),
        (Get, ["versions"]) => call => SubjectRoutes.ListVersionsAsync(call, SubjectNames.Check(name)),
        (Post, ["versions"]) => call => SubjectRoutes.RegisterAsync(call, SubjectNames.Check(name)),
        (Get, ["versions", var version]) => call =>
            SubjectRoutes.GetAsync(call, SubjectNames.Check(name), RestCall.VersionOf(version), onlyText: false),
        (Delete, ["versions", var version]) => call => SubjectRoutes.DeleteAsync(call, SubjectNames.Check(name), RestCall.VersionOf(version)),
        (Get, ["versions", var version, "schema"]) =>
            call => SubjectRoutes.GetAsync(call, SubjectNames.Check(name), RestCall.VersionOf(version), onlyText: true),
        (Get, ["versions", var version, "referencedby"]) =>
            call => SubjectRoutes.ListReferrersAsync(call, SubjectNames.Check(name), RestCall.VersionOf(version)),
        _ => null,
    };

    private static SchemaKey? KeyOf(string kind, string text) => kind == "ids"
        ? int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int id) ? new SchemaKey(id, default) : null
        : Guid.TryParse(text, out Guid guid) ? new SchemaKey(0, guid) : null;

    private static string ScopeOf(string[] path) => path is [_] or [_, ":.:" or "__GLOBAL"] ? SubjectNames.Global : SubjectNames.Check(path[1]);

    private sealed record BodyLimit(long? MaxRequestBodySize) : IRequestSizeLimitMetadata;
}
