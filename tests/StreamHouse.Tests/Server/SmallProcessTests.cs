using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Listening;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Server;

/// <summary>Limits that follow from the memory of the process.</summary>
public sealed class SmallProcessTests
{
    private const long SmallBytes = 384L << 20;

    [Fact]
    public async Task A_server_that_is_past_its_limit_of_partitions_opens_and_refuses_only_further_ones()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(partitions: 8);
        await rig.AppendAsync(topic, "a");

        rig.NextOptions = EngineRig.Options with { Topics = new() { PartitionsMax = 4 } };
        await rig.RestartAsync();

        await rig.AppendAsync(topic, "b");
        (await rig.ReadAllAsync(topic)).ShouldBe(["0:a", "1:b"]);
        (await Should.ThrowAsync<BrokerException>(() => rig.CreateTopicAsync("more"))).Message.ShouldContain("Topics:PartitionsMax");
    }

    [Fact]
    public void The_unsent_bytes_of_many_connections_fit_into_a_small_container()
    {
        Enumerable.Range(1, 2000).Sum(open => SendBuffers.UnsentBytesOf(open, SmallBytes)).ShouldBeLessThan(64 << 20);
        SendBuffers.UnsentBytesOf(50, 16L << 30).ShouldBe(4 << 20, "few clients of a large server keep Linux's own limit");
    }

    [Fact]
    public async Task An_accepted_connection_gets_the_limit_of_unsent_bytes()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux gets the option.");
        SocketTransportFactory sockets = new(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance);
        await using IConnectionListener listener =
            await new BoundedTransport("test", 10, sockets, NullLoggerFactory.Instance).BindAsync(new IPEndPoint(IPAddress.Loopback, 0), Ct);
        using Socket client = new(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.EndPoint, Ct);

        await using ConnectionContext accepted = (await listener.AcceptAsync(Ct))!;

        byte[] value = new byte[sizeof(int)];
        accepted.Features.Get<IConnectionSocketFeature>()!.Socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, SendBuffers.UnsentOption, value);
        BitConverter.ToInt32(value).ShouldBe(SendBuffers.UnsentBytesOf(1, ProcessMemory.Bytes));
    }
}
