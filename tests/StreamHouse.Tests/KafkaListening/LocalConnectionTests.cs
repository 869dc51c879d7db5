using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using StreamHouse.FrontEnds.Kafka.Listeners;

namespace StreamHouse.Tests.KafkaListening;

public sealed class LocalConnectionTests
{
    private const int TcpCongestion = 13;

    [Fact]
    public async Task Listener_does_not_pace_a_client_on_its_own_machine()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        RawClient client = await rig.ConnectAsync();
        await rig.WaitForConnectionsAsync(1);

        using Socket accepted = FindAccepted(rig.Endpoint.Port, ((IPEndPoint)client.Socket.LocalEndPoint!).Port);

        AlgorithmOf(accepted).ShouldBe("reno");
    }

    [Theory]
    [InlineData("::1", true)]
    [InlineData("::ffff:127.0.0.2", true)]
    [InlineData("192.0.2.1", false)]
    [InlineData("2001:db8::1", false)]
    public void Only_loopback_addresses_lose_the_choice_of_the_system(string remote, bool isLocal)
    {
        using Socket unconnected = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        string usual = AlgorithmOf(unconnected);

        LocalConnections.StopPacing(unconnected, IPAddress.Parse(remote));

        AlgorithmOf(unconnected).ShouldBe(isLocal ? "reno" : usual);
    }

    [Fact]
    public void Socket_that_refuses_the_option_is_still_served()
    {
        using Socket withoutTcp = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);

        Should.NotThrow(() => LocalConnections.StopPacing(withoutTcp, IPAddress.Loopback));
    }

    private static string AlgorithmOf(Socket socket)
    {
        byte[] name = new byte[16];
        socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpCongestion, name);
        return Encoding.ASCII.GetString(name).TrimEnd('\0');
    }

    // The listener runs in this process. The result does not own its descriptor.
    private static Socket FindAccepted(int port, int clientPort)
    {
        string inode = File.ReadLines("/proc/self/net/tcp").Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .First(row => row[1] == $"0100007F:{port:X4}" && row[2] == $"0100007F:{clientPort:X4}")[9];
        FileSystemInfo link = new DirectoryInfo("/proc/self/fd").EnumerateFileSystemInfos().First(entry => entry.LinkTarget == $"socket:[{inode}]");
        return new(new SafeSocketHandle(int.Parse(link.Name, CultureInfo.InvariantCulture), ownsHandle: false));
    }
}
