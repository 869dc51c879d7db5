using System.Net;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Running;

/// <summary>The addresses at which clients and other servers reach the listeners of this server.</summary>
internal static class AdvertisedAddresses
{
    /// <summary>Returns a URL for gRPC and HTTP, and <c>host:port</c> for each Kafka listener, by <see cref="BoundListener.Protocol"/>.</summary>
    public static IReadOnlyDictionary<string, string> Of(
        ServerOptions options, IReadOnlyList<BoundListener> listeners, IReadOnlyList<PlannedPort> ports) =>
        listeners.ToDictionary(
            listener => listener.Protocol,
            listener =>
            {
                PlannedPort port = ports.Single(p => p.Protocol == listener.Protocol);
                string host = port.AdvertisedHost ?? (options.AdvertisedHost.Length > 0 ? options.AdvertisedHost : listener.Endpoint.Address.ToString());
                string address = $"{(IPAddress.TryParse(host, out IPAddress? ip) ? Bracketed(ip) : host)}:{port.AdvertisedPort ?? listener.Endpoint.Port}";
                return listener.KafkaName is not null ? address : listener.UsesTls ? $"https://{address}" : $"http://{address}";
            },
            StringComparer.Ordinal);

    private static string Bracketed(IPAddress ip) => ip.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6 ? $"[{ip}]" : ip.ToString();
}
