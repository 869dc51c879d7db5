using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Discovery;

/// <summary>Maps a service to a group, and an instance to the metadata of a member.</summary>
internal static class ServiceFormat
{
    public const string ProtocolType = "streamhouse-service", GroupPrefix = "__service.";
    public const string NameRule = "The name of a service or a tag has 1 to 200 letters, digits, '.', '_' and '-'.";

    public static bool IsName(string? name) =>
        name is { Length: > 0 and <= 200 } && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');

    public static string GroupOf(string service) => IsName(service) ? GroupPrefix + service : throw new ArgumentException(NameRule, nameof(service));

    public static JsonObject ToJson(ServiceInstance instance) => new()
    {
        ["service"] = instance.Service,
        ["address"] = instance.Address,
        ["tags"] = new JsonObject(instance.Tags.Select(tag => KeyValuePair.Create(tag.Key, (JsonNode?)tag.Value))),
    };

    public static GroupProtocol Write(ServiceInstance instance) => FindProblem(instance) is { } problem
        ? throw new ArgumentException(problem, nameof(instance))
        : new() { Name = "json", Metadata = ByteString.CopyFromUtf8(ToJson(instance).ToJsonString()) };

    /// <summary>Returns null for malformed metadata, so that one foreign member does not hide the others.</summary>
    public static ServiceInstance? Read(string service, ByteString metadata)
    {
        try
        {
            using JsonDocument json = JsonDocument.Parse(metadata.Memory);
            ServiceInstance instance = new(service, json.RootElement.GetProperty("address").GetString()!)
            {
                Tags = json.RootElement.GetProperty("tags").EnumerateObject().ToDictionary(tag => tag.Name, tag => tag.Value.GetString()!),
            };
            return FindProblem(instance) is null ? instance : null;
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    private static string? FindProblem(ServiceInstance instance) =>
        string.IsNullOrWhiteSpace(instance.Address) || instance.Address.Length > 1000 ? "An address has 1 to 1,000 characters."
        : instance.Tags.Count > 32 ? "An instance has at most 32 tags."
        : !IsName(instance.Service) || !instance.Tags.Keys.All(IsName) ? NameRule
        : instance.Tags.Values.Any(value => value is not { Length: <= 256 }) ? "The value of a tag is a text of at most 256 characters."
        : null;
}
