using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Fleet;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Security;

/// <summary>Two agents and an API server with logins.</summary>
public sealed class SecuredFleetTests(S3Server s3) : IClassFixture<S3Server>
{
    private static readonly AccessRule[] Describing = [new("User:alice", AccessOperation.Describe, AccessResource.Topic, "t")];

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task Changes_reach_all_servers_and_all_events_reach_the_topic_and_outsiders_reach_no_agent()
    {
        await using TestFleet fleet = await TestSite.Busy
            .With("Security:CreateAdmin=true", "Security:AdminPassword=admin-secret")
            .StartFleetAsync(s3, nodes: 2, apiServers: 1);
        StreamHouseClient[] admins = [.. fleet.Nodes.Select(node => ClientOf(node, "admin"))];
        StreamHouseClient[] alices = [.. fleet.Nodes.Select(node => ClientOf(node, "alice"))];
        await admins[2].Admin.CreateTopicAsync(new NewTopic("t"));
        await admins[2].Security.AddUserAsync("alice", "alice-secret");
        await admins[2].Security.AddAclsAsync(Describing);
        await Task.WhenAll(alices.Select(alice => UntilAsync(alice, seesTopic: true)));

        List<TimeSpan> delays = [];
        for (int i = 0; i < 4; i++)
        {
            (int server, bool isAllowed) = (i % 3, i % 2 == 1);
            await (isAllowed ? admins[server].Security.AddAclsAsync(Describing) : admins[server].Security.RemoveAclsAsync(Describing));
            long began = Stopwatch.GetTimestamp();
            (await SeesTopicAsync(alices[server])).ShouldBe(isAllowed, "the server that answered follows at once");
            await Task.WhenAll(alices.Select(alice => UntilAsync(alice, isAllowed)));
            delays.Add(Stopwatch.GetElapsedTime(began));
        }
        TestContext.Current.TestOutputHelper!.WriteLine($"Delays in ms: {string.Join(", ", delays.Select(d => (int)d.TotalMilliseconds))}");
        // A busy machine can delay one change, so the slowest does not count.
        delays.Order().ElementAt(2).ShouldBeLessThan(TimeSpan.FromSeconds(2));

        await ShouldRefuseAsync(fleet.Nodes[0], []);
        await ShouldRefuseAsync(fleet.Nodes[0], [new("authorization", $"Basic {Convert.ToBase64String("admin:admin-secret"u8)}")]);
        await ShouldRefuseAsync(fleet.Nodes[1], [new("streamhouse-peer-secret", new string('0', 64))]);

        HashSet<string> silent = [.. fleet.Nodes.Select(node => node.Name)];
        await Eventually.TrueAsync(() => admins[2].Admin.ListTopicsAsync().AnyAsync(t => t.Name == "__audit").AsTask(), "The audit topic exists");
        await using (Consumer consumer = admins[2].CreateConsumer())
        {
            using CancellationTokenSource limit = new(Eventually.Limit);
            consumer.Assign("__audit", ConsumerStart.Earliest);
            await consumer.Select(record => JsonElement.Parse(record.Value!.Value.Span))
                .Where(e => e.GetProperty("action").GetString() is "add_acl" or "remove_acl")
                .FirstAsync(e => silent.Remove(e.GetProperty("server").GetString()!) && silent.Count == 0, limit.Token);
        }
        Regex.Count(fleet.Logs(), "has the password of Security:AdminPassword").ShouldBe(1);
        fleet.Logs().ShouldNotContain("-secret");
        await Task.WhenAll(admins.Concat(alices).Select(client => client.DisposeAsync().AsTask()));
    }

    private static StreamHouseClient ClientOf(FleetNode node, string user) =>
        new(new StreamHouseClientOptions { Addresses = [node.Grpc], Login = SecuredServer.LoginOf(user) });

    private static Task UntilAsync(StreamHouseClient client, bool seesTopic) =>
        Eventually.TrueAsync(async () => await SeesTopicAsync(client) == seesTopic, "The server follows the change");

    private static async Task<bool> SeesTopicAsync(StreamHouseClient client)
    {
        try
        {
            return await client.Admin.ListTopicsAsync().AnyAsync();
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.Unauthenticated)
        {
            return false;
        }
    }

    private static async Task ShouldRefuseAsync(FleetNode agent, Metadata headers)
    {
        Marshaller<byte[]> bytes = new(message => message, message => message);
        using GrpcChannel channel = GrpcChannel.ForAddress(agent.Grpc);
        foreach (string name in (string[])["Append", "AwaitNews", "AskGroup", "ListProducers", "DeleteRecords", "RefreshTopics", "AppendAudit"])
        {
            Method<byte[], byte[]> method = new(MethodType.Unary, "streamhouse.peer.v1.PeerService", name, bytes, bytes);
            using AsyncUnaryCall<byte[]> call = channel.CreateCallInvoker().AsyncUnaryCall(method, null, new CallOptions(headers), []);
            (await Should.ThrowAsync<RpcException>(call.ResponseAsync)).StatusCode.ShouldBe(StatusCode.Unauthenticated, name);
        }
    }
}
