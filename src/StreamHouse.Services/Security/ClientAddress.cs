using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Services.Security;

/// <summary>The forms of a client's address that rights and limits use.</summary>
internal static class ClientAddress
{
    /// <summary>Returns an IPv4 client of an IPv6 socket as IPv4, and leaves out the interface of a link-local address.</summary>
    public static IPAddress Unmapped(this IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4()
        : address.AddressFamily == AddressFamily.InterNetworkV6 && address.ScopeId != 0 ? new IPAddress(address.GetAddressBytes())
        : address;

    /// <summary>Returns the address by which limits count. An IPv6 machine can choose the second half of its address, so that is left out.</summary>
    public static IPAddress Machine(this IPAddress address)
    {
        IPAddress plain = address.Unmapped();
        if (plain.AddressFamily != AddressFamily.InterNetworkV6)
        {
            return plain;
        }
        byte[] bytes = plain.GetAddressBytes();
        bytes.AsSpan(8).Clear();
        return new IPAddress(bytes);
    }
}
