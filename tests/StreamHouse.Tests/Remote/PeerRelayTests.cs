using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Peers;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Rpc;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Remote;

/// <summary>A server cannot reach another, and a third one passes its calls on, over real ports.</summary>
public sealed class PeerRelayTests
{
    [Fact]
    public async Task Calls_and_their_errors_take_a_detour_while_the_direct_way_fails()
    {
        await using ClusterRig rig = await ClusterRig.StartAsync();
        LocalBroker far = (await rig.AddAsync("far")).Broker, near = (await rig.AddAsync("near")).Broker;
        await using GrpcPeerCalls onward = Connect(), calls = Connect();
        await using GrpcTestServer target = await ServeAsync(far, relay: null);
        ClusterNode reachable = NodeAt("far", target.Address.Authority);
        PeerRelay passing = new(onward, incarnation => incarnation == reachable.Incarnation ? reachable : null);
        await using GrpcTestServer third = await ServeAsync(near, passing);

        // The caller knows the same process by a port that is bound, but accepts nothing.
        using Socket closed = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        ClusterNode cutOff = NodeAt("far", $"{closed.LocalEndPoint}", reachable.Incarnation), relay = NodeAt("near", third.Address.Authority);
        ClusterFollower cluster = new(null!, TimeProvider.System);
        cluster.Adopt(new ClusterChanges(1, false) { Nodes = [cutOff, relay] });
        using CancellationTokenSource stop = new();
        using LogLines log = new();
        Detours detours = new(calls, cluster, "me", TimeProvider.System, log, stop.Token);
        calls.Follow(detours);

        BrokerException direct = await Should.ThrowAsync<BrokerException>(() => calls.DeleteRecordsAsync(cutOff, Unknown, 1, Ct));
        await Eventually.TrueAsync(() => log.Lines.Count > 0);

        direct.Code.ShouldBe(BrokerErrorCode.TimedOut);
        log.Lines[0].Text.ShouldMatch($"agent 'far'.* agent 'near'.*{closed.LocalEndPoint}.*refused");
        await Eventually.TrueAsync(async () => await calls.AwaitNewsAsync(cutOff, [new KnownEnd(Unknown, 0)], TimeSpan.Zero) is [_]);
        (await Should.ThrowAsync<BrokerException>(() => calls.DeleteRecordsAsync(cutOff, Unknown, 1, Ct)))
            .Code.ShouldBe(BrokerErrorCode.UnknownTopic);
        (await calls.ProbeAsync(NodeAt("stranger", target.Address.Authority), relay)).ShouldNotBeNull().ShouldContain("does not know");

        cluster.Adopt(new ClusterChanges(2, false) { Nodes = [relay] });
        await Eventually.TrueAsync(() => detours.FindRelay(cutOff) is null);
    }

    private static TopicPartition Unknown => new(new TopicId(new Guid("3fa85f64-5717-4562-b3fc-2c963f66afa6")), 0);

    private static GrpcPeerCalls Connect() => new(tls: null, NullLogger.Instance) { ConnectTimeout = Eventually.Limit };

    private static ClusterNode NodeAt(string name, string address, Guid? incarnation = null) => new(
        new Session(incarnation ?? Guid.NewGuid(), name, new Dictionary<string, string> { ["grpc"] = $"http://{address}" }) { Capacity = 1 },
        1, false, false, SessionReport.None);

    private static Task<GrpcTestServer> ServeAsync(LocalBroker broker, PeerRelay? relay) => GrpcTestServer.StartAsync(
        broker,
        configure: app =>
        {
            IEndpointConventionBuilder endpoints = ((IEndpointRouteBuilder)app).MapGrpcService<PeerService>();
            relay?.AddTo(endpoints);
        },
        register: services => PeerService.Register(services, broker.Peer));
}
