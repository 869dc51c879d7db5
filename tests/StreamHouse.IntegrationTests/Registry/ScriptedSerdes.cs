using System.Text.Json;
using System.Text.Json.Nodes;
using Confluent.SchemaRegistry;
using StreamHouse.IntegrationTests.Kafka;

namespace StreamHouse.IntegrationTests.Registry;

/// <summary>A driver in <c>clients/</c>. Its argument is the site, and each line of its input is a call.</summary>
internal sealed class ScriptedSerdes(string program, string script, RegistrySite site) : ISerdes
{
    private readonly ClientProcess _process = ClientProcess.StartProgram(
        program, Path.Combine(RegistryTools.Folder, script), JsonSerializer.Serialize(site, JsonSerializerOptions.Web));

    public Task WriteAsync(string topic, WriteMode mode, Schema schema, Order value) => CallAsync(new
    {
        call = "write",
        topic,
        mode = mode.ToString(),
        schema = new
        {
            schemaType = NameOf(schema.SchemaType),
            schema = schema.SchemaString,
            references = schema.References.Select(reference => new { reference.Name, reference.Subject, reference.Version }),
        },
        value,
    });

    public async Task<Dictionary<string, Order>> ReadAsync(Dictionary<string, SchemaType> formats) =>
        (await CallAsync(new { call = "read", formats = formats.ToDictionary(pair => pair.Key, pair => NameOf(pair.Value)) }))
        .Deserialize<Dictionary<string, Order>>(JsonSerializerOptions.Web)!;

    public Task<JsonNode> AdministerAsync(string subject) => CallAsync(new { call = "administer", subject });

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static string NameOf(SchemaType format) => format.ToString().ToUpperInvariant();

    private Task<JsonNode> CallAsync(object command) => _process.CallAsync(JsonSerializer.SerializeToNode(command, JsonSerializerOptions.Web)!);
}
