using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace StreamHouse.Testing.Resources;

/// <summary>
/// Keeps the ports of a server through its stops. Otherwise another test's server could get one, and this test's clients would talk to it. A socket
/// that does not listen refuses connections.
/// </summary>
internal sealed class ReservedPorts : IDisposable
{
    private static readonly string[] PortSettings = ["KafkaPort", "GrpcPort", "HttpPort"];

    private readonly Dictionary<int, Socket> _sockets = [];

    /// <summary>Reads <c>address:port</c>, with or without a scheme.</summary>
    public static IPEndPoint EndPointOf(string address) => IPEndPoint.Parse(address.Split("://")[^1]);

    /// <summary>Reserves those ports that are not reserved yet.</summary>
    public void Reserve(params IEnumerable<string> addresses)
    {
        foreach (int port in addresses.Select(address => EndPointOf(address).Port).Where(port => !_sockets.ContainsKey(port)))
        {
            try
            {
                Bind(port);
            }
            catch (SocketException)
            {
                // Another process was faster. A restart reports that.
            }
        }
    }

    /// <summary>Lets the server listen. Only Linux allows that beside a reservation, so there the ports are chosen here, and are never free.</summary>
    public void PrepareStart(IDictionary<string, string> settings)
    {
        if (!OperatingSystem.IsLinux())
        {
            Dispose();
            return;
        }
        foreach (string name in PortSettings.Where(name => settings[name] == "0"))
        {
            settings[name] = Bind(0).ToString(CultureInfo.InvariantCulture);
        }
    }

    /// <summary>Frees the ports. They can be reserved again.</summary>
    public void Dispose()
    {
        foreach (Socket socket in _sockets.Values)
        {
            socket.Dispose();
        }
        _sockets.Clear();
    }

    private int Bind(int port)
    {
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Any, port));
        }
        catch
        {
            socket.Dispose();
            throw;
        }
        int bound = ((IPEndPoint)socket.LocalEndPoint!).Port;
        _sockets.Add(bound, socket);
        return bound;
    }
}
