using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using StreamHouse.FrontEnds.Kafka.Listeners;

namespace StreamHouse.Tests.KafkaListening;

public sealed class LocalConnectionTests
{
    private const int TcpCongestion = 13;

    public LocalConnectionTests() => Assert.SkipUnless(OperatingSystem.IsLinux(), "The options are those of Linux.");

    [Fact]
    public async Task Listener_does_not_pace_a_client_on_its_own_machine()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        RawClient client = await rig.ConnectAsync();
        await rig.WaitForConnectionsAsync(1);

        using Socket accepted = FindAccepted(rig.Endpoint.Port, ((IPEndPoint)client.Socket.LocalEndPoint!).Port);

        AlgorithmOf(accepted).ShouldBe("reno");
    }

    // Only a system whose default is BBR can fail this. BBR turns pacing on during the handshake, and a later change of the algorithm leaves it on.
    [Fact]
    public async Task Long_response_to_a_local_client_is_not_held_back()
    {
        const int QuickAck = 12, UnackedAt = 24, UnsentAt = 144, WindowAt = 228;
        await using ListenerRig rig = await ListenerRig.StartAsync();
        using Socket client = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 1 << 20 };
        await client.ConnectAsync(rig.Endpoint, Ct);
        await rig.WaitForConnectionsAsync(1);
        using Socket accepted = FindAccepted(rig.Endpoint.Port, ((IPEndPoint)client.LocalEndPoint!).Port);

        // Delayed acknowledgements lengthen the round trip, and with it the pauses of pacing.
        for (int i = 0; i < 14; i++)
        {
            client.SetRawSocketOption((int)SocketOptionLevel.Tcp, QuickAck, new byte[sizeof(int)]);
            accepted.Send(new byte[1]);
            await client.ReceiveAsync(new byte[1], Ct);
            await Eventually.TrueAsync(() => BitConverter.ToInt32(InfoOf(accepted), UnackedAt) == 0);
        }
        client.SetRawSocketOption((int)SocketOptionLevel.Tcp, QuickAck, BitConverter.GetBytes(1));
        accepted.Send(new byte[150_000]);
        byte[] info = InfoOf(accepted);

        (int unacked, int unsent, int window) =
            (BitConverter.ToInt32(info, UnackedAt), BitConverter.ToInt32(info, UnsentAt), BitConverter.ToInt32(info, WindowAt));
        (unacked == 0 && unsent > 0 && window > unsent).ShouldBeFalse($"{unsent} bytes wait, with nothing in flight and a window of {window} bytes.");
    }

    [Theory]
    [InlineData("::1", true)]
    [InlineData("127.0.0.2", true)]
    [InlineData("0.0.0.0", false)]
    [InlineData("192.0.2.1", false)]
    [InlineData("2001:db8::1", false)]
    public void Only_loopback_addresses_lose_the_choice_of_the_system(string bound, bool isLocal)
    {
        using Socket unconnected = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        string usual = AlgorithmOf(unconnected);

        LocalConnections.StopPacing(unconnected, IPAddress.Parse(bound));

        AlgorithmOf(unconnected).ShouldBe(isLocal ? "reno" : usual);
    }

    [Fact]
    public void Socket_that_refuses_the_option_is_still_served()
    {
        using Socket withoutTcp = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);

        Should.NotThrow(() => LocalConnections.StopPacing(withoutTcp, IPAddress.Loopback));
    }

    private static byte[] InfoOf(Socket socket)
    {
        const int TcpInfo = 11;
        byte[] info = new byte[256];
        socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info);
        return info;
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
