using StreamHouse.Services.Listening;

namespace StreamHouse.Hosting;

/// <summary>Where clients on this machine reach a server.</summary>
public sealed class ServerEndpoints
{
    internal ServerEndpoints(IReadOnlyList<BoundListener> listeners)
    {
        Kafka = listeners.First(l => l.KafkaName is not null).Address;
        KafkaListeners = listeners.Where(l => l.KafkaName is not null).ToDictionary(l => l.KafkaName!, l => l.Address);
        Grpc = listeners.Single(l => l.Protocol == BoundListener.Grpc).Address;
        Http = listeners.Single(l => l.Protocol == BoundListener.Http).Address;
    }

    /// <summary>The value for <c>bootstrap.servers</c>, such as <c>127.0.0.1:9092</c>.</summary>
    public string Kafka { get; }

    /// <summary>The addresses of all Kafka listeners, by their names. <see cref="Kafka"/> is that of <c>internal</c>.</summary>
    public IReadOnlyDictionary<string, string> KafkaListeners { get; }

    /// <summary>The URL for <c>StreamHouseClient</c> and <c>streamctl</c>, such as <c>http://127.0.0.1:50051</c>.</summary>
    public string Grpc { get; }

    /// <summary>The URL of the HTTP API, such as <c>http://127.0.0.1:8080</c>.</summary>
    public string Http { get; }
}
