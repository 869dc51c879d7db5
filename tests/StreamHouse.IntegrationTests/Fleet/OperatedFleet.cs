using StreamHouse.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>The fleet of the guides for operators: the agents node-1 and node-2, the API server node-3, and the topic <c>orders</c>.</summary>
public sealed class OperatedFleet(S3Gateway gateway) : IAsyncLifetime
{
    internal S3Server S3 { get; } = new(gateway);

    internal TestFleet Fleet { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        await S3.InitializeAsync();

        // A stall must not end a session. This time also limits the wait for the move of a partition.
        Fleet = await TestSite.Busy.With("Cluster:SessionTimeToLive=15s").StartFleetAsync(S3, nodes: 2, apiServers: 1);
        await using StreamHouseClient client = new(Fleet.Nodes[2].Grpc);
        await client.Admin.CreateTopicAsync(new NewTopic("orders") { Partitions = 4 });
    }

    public async ValueTask DisposeAsync()
    {
        await (Fleet?.DisposeAsync() ?? ValueTask.CompletedTask);
        await S3.DisposeAsync();
    }
}
