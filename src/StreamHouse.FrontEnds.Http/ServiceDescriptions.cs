using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using System.Xml.Linq;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace StreamHouse.FrontEnds.Http;

/// <summary>
/// Puts the comments of the services' types into the OpenAPI document. ASP.NET Core does that only for this project's types and for public ones.
/// It also corrects the schemas of enums and of the client's records.
/// </summary>
internal sealed class ServiceDescriptions : IOpenApiSchemaTransformer
{
    private readonly Lazy<Dictionary<string, XElement>> _comments = new(Read);

    public Task TransformAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        if (context.JsonTypeInfo.Type.IsEnum)
        {
            schema.Type = JsonSchemaType.String;
        }

        // An answer leaves out null. The constructors of the client's records do not show that.
        if (context.JsonTypeInfo is { Kind: JsonTypeInfoKind.Object } record && record.Type.Assembly == typeof(Client.NodeInfo).Assembly)
        {
            schema.Required = record.Properties.Where(field => !field.IsGetNullable && !ApiJson.IsOmittedWhenEmpty(field))
                .Select(field => field.Name).ToHashSet();
        }

        // A schema with an id is shared by all properties of its type. Their descriptions go next to the reference.
        bool isShared = schema.Metadata?.TryGetValue("x-schema-id", out object? id) == true && id is string { Length: > 0 };
        if (TextOf(Find(context.JsonTypeInfo.Type)?.Element("summary")) is { } ofType)
        {
            schema.Description = ofType;
        }
        if (Describe(context.JsonPropertyInfo) is not { } ofProperty)
        {
            return Task.CompletedTask;
        }
        if (isShared)
        {
            schema.Metadata!["x-ref-description"] = ofProperty;
        }
        else
        {
            schema.Description = ofProperty;
        }
        return Task.CompletedTask;
    }

    private static Dictionary<string, XElement> Read()
    {
        using Stream file = typeof(ServiceDescriptions).Assembly.GetManifestResourceStream("services.xml")!;
        return XDocument.Load(file).Descendants("member").DistinctBy(NameOf).ToDictionary(NameOf);
    }

    private static string NameOf(XElement element) => (string)element.Attribute("name")!;

    private static string? TextOf(XElement? comment) => comment is null
        ? null : string.Join(' ', string.Concat(comment.Nodes().Select(TextOf)).Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries));

    private static string TextOf(XNode node) => node switch
    {
        XText text => text.Value,
        XElement { Name.LocalName: "c" } code => $"`{code.Value}`",
        XElement link => (link.Attribute("cref") ?? link.Attribute("name"))?.Value.Split('(')[0].Split('.')[^1] ?? link.Value,
        _ => "",
    };

    private XElement? Find(Type type) => _comments.Value.GetValueOrDefault($"T:{type.FullName}");

    private string? Describe(JsonPropertyInfo? property) => property?.AttributeProvider is PropertyInfo { DeclaringType: { } owner, Name: var name }
        ? TextOf(_comments.Value.GetValueOrDefault($"P:{owner.FullName}.{name}")?.Element("summary"))
        : null;
}
