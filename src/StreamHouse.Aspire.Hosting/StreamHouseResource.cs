using Aspire.Hosting.ApplicationModel;

namespace StreamHouse.Aspire.Hosting;

/// <summary>A StreamHouse server that the AppHost runs as a process.</summary>
public sealed class StreamHouseResource : ExecutableResource, IResourceWithConnectionString
{
    internal StreamHouseResource(string name, string workingDirectory)
        : base(name, "dotnet", workingDirectory)
    {
        KafkaEndpoint = new EndpointReference(this, "kafka");
        GrpcEndpoint = new EndpointReference(this, "grpc");
        HttpEndpoint = new EndpointReference(this, "http");
    }

    /// <summary>The endpoint for Kafka clients.</summary>
    public EndpointReference KafkaEndpoint { get; }

    /// <summary>The endpoint for StreamHouse's own client and for <c>streamctl</c>.</summary>
    public EndpointReference GrpcEndpoint { get; }

    /// <summary>The endpoint of the console and the HTTP API.</summary>
    public EndpointReference HttpEndpoint { get; }

    /// <summary>The bootstrap server for Kafka clients, as <c>host:port</c>. Aspire's Kafka resource has the same form.</summary>
    public ReferenceExpression ConnectionStringExpression => ReferenceExpression.Create($"{Host(KafkaEndpoint)}:{Port(KafkaEndpoint)}");

    /// <summary>The address for StreamHouse's own client, as <c>http://host:port</c>.</summary>
    public ReferenceExpression UriExpression => UriOf(GrpcEndpoint);

    /// <summary>The full path of the server's program. Null if the build has recorded none.</summary>
    internal string? Program { get; set; }

    /// <summary>The full path of the data folder. Null for a temporary one.</summary>
    internal string? DataFolder { get; set; }

    internal List<DeclaredTopic> Topics { get; } = [];

    /// <inheritdoc/>
    public IEnumerable<KeyValuePair<string, ReferenceExpression>> GetConnectionProperties() =>
    [
        new("Host", ReferenceExpression.Create($"{Host(KafkaEndpoint)}")),
        new("Port", ReferenceExpression.Create($"{Port(KafkaEndpoint)}")),
        new("Uri", UriExpression),
        new("HttpUri", UriOf(HttpEndpoint)),
    ];

    private static ReferenceExpression UriOf(EndpointReference endpoint) => ReferenceExpression.Create($"http://{Host(endpoint)}:{Port(endpoint)}");

    // The server listens on 127.0.0.1. With "localhost", librdkafka tries ::1 first and logs an error.
    private static EndpointReferenceExpression Host(EndpointReference endpoint) => endpoint.Property(EndpointProperty.IPV4Host);

    private static EndpointReferenceExpression Port(EndpointReference endpoint) => endpoint.Property(EndpointProperty.Port);
}
