using StreamHouse.Client;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Compaction;

public sealed class ServerSpillTests
{
    private const int Keys = 1000;

    [Fact]
    public async Task A_server_compacts_more_keys_than_its_memory_holds_in_one_pass()
    {
        await using EmbeddedServer server = await TestSite.Quiet
            .With("Compaction:Interval=20ms", "Compaction:DirtyBytesMin=0", "Compaction:KeyMapBytesMax=16384").StartEmbeddedAsync();
        await using StreamHouseClient client = new(PatientClient.Options(server.Endpoints.Grpc));
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = server.Http };
        await client.Admin.CreateTopicAsync(new("prices") { Partitions = 1, Durability = RecordDurability.Object });
        await using Producer producer = client.CreateProducer();
        await Task.WhenAll(
            Enumerable.Range(0, 2 * Keys).Select(async i => await producer.SendAsync("prices", BitConverter.GetBytes(i % Keys), "v"u8.ToArray())));

        await client.Admin.AlterTopicAsync("prices", new() { SetConfig = new Dictionary<string, string> { ["cleanup.policy"] = "compact" } });

        await Eventually.TrueAsync(async () => await ShowsAsync($"records_total {Keys}") && await ShowsAsync("passes_total 1"));

        async Task<bool> ShowsAsync(string sample) =>
            (await http.GetStringAsync("/metrics", Ct)).Split('\n').Contains($"streamhouse_compaction_{sample}");
    }
}
