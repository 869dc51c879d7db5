using System.Text.Json.Nodes;
using Confluent.SchemaRegistry;

namespace StreamHouse.IntegrationTests.Registry;

/// <summary>How a serializer finds its schema, and where it puts the id.</summary>
internal enum WriteMode
{
    /// <summary>It registers its schema, and puts the id before the payload.</summary>
    Register,

    /// <summary>It takes the subject's latest version, as <c>use.latest.version</c> demands.</summary>
    Latest,

    /// <summary>It registers its schema, and puts the guid into a header.</summary>
    Header,
}

/// <summary>The value that all clients write. Its schemas are the files <c>clients/order.*</c>.</summary>
internal sealed record Order(string Id, int Count, Customer Customer);

internal sealed record Customer(string Name);

/// <summary>Where the clients find the server.</summary>
/// <param name="Url">The HTTP port, which is the registry's address.</param>
/// <param name="Bootstrap">The Kafka port.</param>
/// <param name="User">The login for both.</param>
/// <param name="Password">Its password.</param>
/// <param name="Descriptors">What protoc makes of <c>order.proto</c>.</param>
internal sealed record RegistrySite(string Url, string Bootstrap, string User, string Password, byte[] Descriptors);

/// <summary>Another project's registry client with its serializers.</summary>
internal interface ISerdes : IAsyncDisposable
{
    /// <summary>Writes one record. A client that cannot be given a schema derives its own from the value.</summary>
    Task WriteAsync(string topic, WriteMode mode, Schema schema, Order value);

    /// <summary>Reads the first record of each topic.</summary>
    Task<Dictionary<string, Order>> ReadAsync(Dictionary<string, SchemaType> formats);

    /// <summary>Registers two versions of a new subject, makes the client's other calls, and returns their answers.</summary>
    Task<JsonNode> AdministerAsync(string subject);
}
