using System.Net;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Listeners;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Copying;
using StreamHouse.Services.Settings;

namespace StreamHouse.FrontEnds.Kafka;

/// <summary>Registers the Kafka front end with a server.</summary>
internal static class KafkaFeature
{
    public static ServerBuilder AddKafka(this ServerBuilder server) => server.AddSettings(OptionSection.Of<KafkaOptions>("Kafka")).AddListener(Plan);

    private static ListenerPlan Plan(ServerSettings settings, ServerTls tls)
    {
        IReadOnlyList<KafkaEndpoint> endpoints = KafkaEndpoints.Of(settings.Get<ServerOptions>(), settings.Get<KafkaOptions>(), tls.Kafka);
        return new ListenerPlan([.. endpoints.Select(PortOf)], parts => new Ports(Create(endpoints, parts)));

        PlannedPort PortOf(KafkaEndpoint endpoint) => new(
            BoundListener.KafkaPrefix + endpoint.Name, "Kafka", endpoint.Setting, endpoint.Requested, FrontEnd.Kafka)
        {
            Name = endpoints.Count == 1 ? "Kafka" : $"Kafka ({endpoint.Name})",
            Tls = endpoint.Tls,
            AdvertisedHost = endpoint.AdvertisedHost,
            AdvertisedPort = endpoint.AdvertisedPort,
        };
    }

    private static KafkaListener Create(IReadOnlyList<KafkaEndpoint> endpoints, ServerParts parts)
    {
        KafkaOptions options = parts.Settings.Get<KafkaOptions>();
        options = options with
        {
            ConnectionsMax = parts.Get<ConnectionLimits>().Kafka,
            NodeId = parts.Get<ServerIdentity>().NodeId ?? options.NodeId,
        };
        return KafkaFrontEnd.Create(
            parts.Get<IBroker>(), parts.Get<AccessControl>(), parts.Get<FrontEndMetrics>(), parts.Get<BackgroundLoops>(), parts.Get<TimeProvider>(),
            options, endpoints, parts.Get<ILoggerFactory>(), parts.Get<FetchMemory>(), parts.Settings.Get<ServerOptions>().Platform,
            parts.Find<INodeAdmin>(), parts.Get<ServerIdentity>().Joining, parts.Find<ISchemaAnswers>());
    }

    private sealed class Ports(KafkaListener listener) : IListener
    {
        public Task<IReadOnlyList<IPEndPoint>> StartAsync() => Task.FromResult<IReadOnlyList<IPEndPoint>>([.. listener.Start().Select(b => b.Endpoint)]);

        public int CountConnections(PlannedPort port) => listener.ConnectionsOf(port.Protocol[BoundListener.KafkaPrefix.Length..]);

        public void NoteStopping()
        {
            // Kafka's protocol has no health check. Its clients learn of the stop from the metadata.
        }

        public void DropConnections(bool forGood) => listener.DropConnections(forGood);

        public Task StopAsync(CancellationToken ct) => listener.StopAsync(ct);

        public ValueTask DisposeAsync() => listener.DisposeAsync();
    }
}
