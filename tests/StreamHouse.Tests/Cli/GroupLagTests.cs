using System.Collections.Concurrent;
using StreamHouse.Cli.Groups;
using StreamHouse.Client;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Cli.Schemas;
using StreamHouse.Tests.Client;

namespace StreamHouse.Tests.Cli;

public sealed class GroupLagTests : SchemaCommandRig
{
    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 4)]
    public async Task One_call_finds_the_ends_of_all_topics_unless_the_server_is_older(bool isOlder, int singleLookups)
    {
        ConcurrentQueue<object> calls = new();
        await Client.Admin.CreateTopicAsync(new NewTopic("bills") { Partitions = 2 }, Ct);
        await RunAsync("produce orders", "a\nb\nc\nd\n");
        await Client.Admin.CommitGroupOffsetsAsync("g", [new("orders", 0, 1), new("bills", 1, 0)], Ct);
        await Client.Admin.DeleteRecordsAsync("orders", new Dictionary<int, long> { [0] = 2 }, Ct);
        FaultyTransport network = new(Server.GrpcAddress) { AfterCall = (request, _) => Note(request) };
        await using StreamHouseClient client = network.CreateClient(PatientClient.Options(Server.GrpcAddress), TimeProvider.System);

        List<PartitionLag> rows = await PartitionLag.FindAsync(client.Admin, "g", null, Ct);

        rows.ShouldBe([new(new("bills", 0), null, 0, 0, null), new(new("bills", 1), 0, 0, 0, null), new(new("orders", 0), 1, 2, 4, null)]);
        calls.OfType<ListOffsetsRequest>().Count().ShouldBe(singleLookups);
        (await client.Admin.LogEnds.ListAsync(["gone", "orders"], Ct)).Single().Latest.ShouldBe(4);

        void Note(object request) => calls.Enqueue(
            isOlder && request is ListLogEndsRequest ? throw new StreamHouseException(StreamHouseErrorCode.Protocol, "unimplemented") : request);
    }
}
