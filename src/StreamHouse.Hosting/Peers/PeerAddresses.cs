using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Hosting.Peers;

/// <summary>The text of a server's address.</summary>
internal static class PeerAddresses
{
    public static string Join(string host, int port) => string.Create(
        CultureInfo.InvariantCulture,
        $"{(IPAddress.TryParse(host, out IPAddress? ip) && ip.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{ip}]" : host.ToLowerInvariant())}:{port}");

    /// <summary>Takes a URL, or a host and a port.</summary>
    public static DnsEndPoint EndPointOf(string address)
    {
        Uri uri = new(address.Contains("://", StringComparison.Ordinal) ? address : $"tcp://{address}");
        return new(uri.IdnHost, uri.Port);
    }
}
