using System.Net;
using System.Net.Sockets;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;
using StreamHouse.Services.Tls;

namespace StreamHouse.FrontEnds.Kafka.Listeners;

/// <summary>Creates the configured endpoints.</summary>
internal static class KafkaEndpoints
{
    /// <summary>Returns all listeners. The first is <c>internal</c>.</summary>
    /// <exception cref="StartupException">An address cannot be resolved, or a name matches no listener.</exception>
    public static IReadOnlyList<KafkaEndpoint> Of(ServerOptions server, KafkaOptions options, ListenerTls? certificates = null)
    {
        ListenerAddress.TryParseList(options.Listeners, portRequired: true, out IReadOnlyList<ListenerAddress> further);
        ListenerAddress.TryParseList(options.AdvertisedListeners, portRequired: false, out IReadOnlyList<ListenerAddress> advertised);
        HashSet<string> tls = certificates is null
            ? [] : [.. options.TlsListeners.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)];
        string[] names = [ListenerAddress.InternalName, .. further.Select(f => f.Name)];
        if (advertised.Select(a => a.Name).Concat(tls.Where(t => t != "*")).FirstOrDefault(n => !names.Contains(n)) is { } unknown)
        {
            throw new StartupException(
                ExitCode.InvalidConfiguration, $"There is no Kafka listener '{unknown}'. Kafka:Listeners has {string.Join(", ", names)}.");
        }
        IPEndPoint[] requested = [new(server.BindAddress, server.KafkaPort), .. further.Select(f => new IPEndPoint(Resolve(f.Host), f.Port!.Value))];
        return [.. names.Zip(requested, (name, endpoint) =>
        {
            ListenerAddress? told = advertised.FirstOrDefault(a => a.Name == name);
            return new KafkaEndpoint(name, endpoint, told?.Host, told?.Port, tls.Contains("*") || tls.Contains(name) ? certificates : null);
        })];
    }

    private static IPAddress Resolve(string host)
    {
        if (host == "*")
        {
            return IPAddress.Any;
        }
        if (IPAddress.TryParse(host, out IPAddress? address))
        {
            return address;
        }
        try
        {
            return Dns.GetHostAddresses(host).First();
        }
        catch (Exception e) when (e is SocketException or InvalidOperationException)
        {
            throw new StartupException(ExitCode.AddressUnusable, $"The Kafka address '{host}' cannot be resolved: {e.Message} (Kafka:Listeners)", e);
        }
    }
}
