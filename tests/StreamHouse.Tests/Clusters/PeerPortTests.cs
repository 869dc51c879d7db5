using System.Net;
using System.Net.Sockets;
using System.Text;
using StreamHouse.Contracts;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Peers.Calling;
using StreamHouse.Hosting.Peers.Release060;
using StreamHouse.Replication;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Nodes;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Tests.Clusters;

/// <summary>What the leader's peer port does with requests that it must not follow.</summary>
[Collection(nameof(SharedNodes))]
[Full]
public sealed class PeerPortTests(SharedNodes shared)
{
    private readonly ReplicatedNode _leader = shared.Nodes.Leader!;
    private readonly long _term = shared.Nodes.Leader!.Inside.Replica!.Tenure!.Term;

    private string Address => _leader.Inside.Book.Options.Address;

    [Fact]
    public async Task A_call_that_fails_while_it_is_cancelled_counts_as_an_absent_node()
    {
        NodeLinks links = new(new(SecretFile.Read(shared.Nodes.Site.PathOf("secret")).DeriveKeys())) { ConnectTimeout = Eventually.Limit };
        links.Dispose();

        await Should.ThrowAsync<NodeUnavailableException>(links.CallAsync(Address, CallNames.Hello, [], new CancellationToken(canceled: true)));
    }

    [Theory]
    [InlineData("""{"ListPlanetsAsync":{}}""", "ListPlanetsAsync")]
    [InlineData("""{"ListTopicsAsync":{"colour":1}}""", "colour")]
    [InlineData("""{"CreateTopicAsync":{"topic":{"Name":"t","Colour":1}}}""", "Colour")]
    public async Task The_leader_refuses_an_unknown_method_or_field(string call, string unknown)
    {
        using NodeLinks links = new(new(SecretFile.Read(shared.Nodes.Site.PathOf("secret")).DeriveKeys())) { ConnectTimeout = Eventually.Limit };
        Envelope request = new(_leader.Inside.Book.Cluster, _leader.Inside.Book.Id, ClusterJson.Write(""), Encoding.UTF8.GetBytes(call));

        RentedBytes reply = await links.CallAsync(Address, CallNames.Read, request.Encode(), CancellationToken.None);

        BrokerException refusal = Should.Throw<BrokerException>(() => Replies.Open(reply));
        refusal.Code.ShouldBe(BrokerErrorCode.InvalidRequest);
        refusal.Message.ShouldContain(unknown, Case.Sensitive);
        refusal.Message.ShouldContain("Upgrade the voters first");
    }

    [Theory]
    [InlineData(NodePort.CallsPath + "/hello")]
    [InlineData("/streamhouse.raft.v1.Peer/Control")]
    public async Task A_new_cluster_refuses_the_proof_of_release_0_6_0(string path)
    {
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
        using HttpRequestMessage request = new(HttpMethod.Post, $"http://{Address}{path}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(new byte[64]) { Headers = { ContentType = new("application/grpc") } },
        };
        request.Headers.Add(ClusterSecret.Header, ClusterSecret.ProofOf(ClusterSite.Secret));

        await Should.ThrowAsync<HttpRequestException>(http.SendAsync(request));

        await ShouldStillLeadAsync();
    }

    [Theory]
    [InlineData("")]
    [InlineData("GET / HTTP/1.1\r\n\r\n")]
    [InlineData("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")]
    public async Task Garbage_ends_only_its_own_connection(string beginning)
    {
        byte[] garbage = new byte[4096];
        new Random(29).NextBytes(garbage);
        Encoding.ASCII.GetBytes(beginning).CopyTo(garbage, 0);
        using TcpClient stranger = new();
        await stranger.ConnectAsync(IPEndPoint.Parse(Address));

        await stranger.GetStream().WriteAsync(garbage);

        // The node may close the connection or reset it.
        Exception? end = await Record.ExceptionAsync(() => stranger.GetStream().CopyToAsync(Stream.Null).WaitAsync(Eventually.Limit));
        (end is null or IOException).ShouldBeTrue($"{end}");
        await ShouldStillLeadAsync();
    }

    private async Task ShouldStillLeadAsync()
    {
        (await shared.Nodes["api"].Admin.ListAsync(CancellationToken.None)).Term.ShouldBe(_term);
        await shared.Nodes.AwaitEqualTablesAsync();
    }
}
