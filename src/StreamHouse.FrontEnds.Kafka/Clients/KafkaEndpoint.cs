using System.Net;
using StreamHouse.Services.Tls;

namespace StreamHouse.FrontEnds.Kafka.Clients;

/// <summary>A listener: its bound and its advertised address.</summary>
/// <param name="Name">The name.</param>
/// <param name="Requested">The address to bind. Port 0 selects a free port.</param>
/// <param name="AdvertisedHost">The advertised host, or null for the address that each client has connected to.</param>
/// <param name="AdvertisedPort">The advertised port, or null for the port that each client has connected to.</param>
/// <param name="Tls">The certificates. Null for clear text.</param>
internal sealed record KafkaEndpoint(string Name, IPEndPoint Requested, string? AdvertisedHost, int? AdvertisedPort, ListenerTls? Tls = null)
{
    /// <summary>The option or setting that changes the bound port.</summary>
    public string Setting => Name == ListenerAddress.InternalName ? "--kafka-port" : "Kafka:Listeners";
}
