using Grpc.Net.Client;
using StreamHouse.IntegrationTests.Server;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>The data folder of a unified server that has been used and killed, before and after a drain. Tests work on copies.</summary>
public sealed class OldServer : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-old-").FullName;

    public string Undrained => Path.Combine(_folder, "undrained");

    public string Drained => Path.Combine(_folder, "drained");

    public long ProducerId { get; private set; }

    /// <summary>What the server's clients saw. See <see cref="DescribeAsync"/>.</summary>
    public string Description { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        await using (ServerProcess server = await TestSite.Quiet.In(Undrained).StartProcessAsync())
        {
            using GrpcChannel channel = GrpcChannel.ForAddress(server.Grpc);
            await Site.StreamctlAsync(server, "topic create orders --partitions 2 --config retention.ms=86400000 --config max.message.bytes=99999");
            ProducerId = (await channel.UnaryAsync(ProducerService.InitProducer, new InitProducerRequest())).ProducerId;
            await ProduceAsync(channel, 0, "a", "b");
            foreach (string command in (string[])
            [
                "topic create audit --durability object --partitions 1", "produce audit x", "produce audit y", "produce audit z",
                "topic trim audit --partition 0 --before-offset 1", "topic create gone", "produce gone lost", "topic delete gone",
                "consume orders --group billing", "cluster config set num.partitions=6",
            ])
            {
                await Site.StreamctlAsync(server, command);
            }
            await ProduceAsync(channel, 2, "c");
            Description = await DescribeAsync(server);
        }
        await DeployFiles.RunAsync("cp", "-a", "--sparse=always", Undrained, Drained);
        await DeployFiles.RunAsync(ServerProcess.Executable, "--data-dir", Drained, "--drain");
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <summary>The records, committed offsets and settings of a server.</summary>
    internal static async Task<string> DescribeAsync(ServerProcess server) =>
        await Site.StreamctlAsync(server, "consume orders --output json") + await Site.StreamctlAsync(server, "consume audit --output json")
        + await Site.StreamctlAsync(server, "group lag billing") + await Site.StreamctlAsync(server, "cluster config list");

    /// <summary>Sends a batch of the old server's idempotent producer. Returns its offset.</summary>
    internal async Task<long> ProduceAsync(GrpcChannel channel, int sequence, params string[] values)
    {
        ProduceRequest request = GrpcCalls.RequestOf("orders", 0, values);
        (request.ProducerId, request.ProducerEpoch, request.BaseSequence) = (ProducerId, 0, sequence);
        return (await channel.UnaryAsync(ProducerService.Produce, request)).BaseOffset;
    }
}
