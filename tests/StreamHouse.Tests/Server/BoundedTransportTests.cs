using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using StreamHouse.Services.Listening;

namespace StreamHouse.Tests.Server;

public sealed class BoundedTransportTests
{
    [Fact]
    public async Task Connections_above_the_limit_are_closed_at_once_and_room_is_used_again()
    {
        BoundedTransport transport = Create(connectionsMax: 1);
        await using IConnectionListener listener = await transport.BindAsync(new IPEndPoint(IPAddress.Loopback, 0), CancellationToken.None);
        using Socket first = await ConnectAsync(listener);
        ConnectionContext served = (await listener.AcceptAsync().AsTask().WaitAsync(Eventually.Limit))!;

        Task<ConnectionContext?> next = listener.AcceptAsync().AsTask();
        for (int i = 0; i < 5; i++)
        {
            using Socket refused = await ConnectAsync(listener);
            (await refused.ReceiveAsync(new byte[1]).WaitAsync(Eventually.Limit)).ShouldBe(0);
        }
        next.IsCompleted.ShouldBeFalse();
        transport.Open.ShouldBe(1);

        await served.DisposeAsync();
        transport.Open.ShouldBe(0);
        using Socket last = await ConnectAsync(listener);
        await using ConnectionContext? room = await next.WaitAsync(Eventually.Limit);
        room.ShouldNotBeNull();
        transport.Open.ShouldBe(1);
    }

    [Fact]
    public async Task Accepting_ends_when_the_port_is_unbound()
    {
        BoundedTransport transport = Create(connectionsMax: 1);
        await using IConnectionListener listener = await transport.BindAsync(new IPEndPoint(IPAddress.Loopback, 0), CancellationToken.None);
        Task<ConnectionContext?> next = listener.AcceptAsync().AsTask();

        await listener.UnbindAsync();

        (await next.WaitAsync(Eventually.Limit)).ShouldBeNull();
    }

    private static BoundedTransport Create(int connectionsMax)
    {
        SocketTransportFactory sockets = new(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance);
        return new BoundedTransport("test", connectionsMax, sockets, NullLoggerFactory.Instance);
    }

    private static async Task<Socket> ConnectAsync(IConnectionListener listener)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.EndPoint);
        return socket;
    }
}
