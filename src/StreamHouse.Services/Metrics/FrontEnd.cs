namespace StreamHouse.Services.Metrics;

/// <summary>The protocol of a request.</summary>
internal enum FrontEnd
{
    /// <summary>The Kafka wire protocol.</summary>
    Kafka,

    /// <summary>gRPC.</summary>
    Grpc,

    /// <summary>The HTTP API.</summary>
    Http,
}
