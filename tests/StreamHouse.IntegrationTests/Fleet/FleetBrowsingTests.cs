using System.Text;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Records;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Browsing records in a fleet, where no agent leads all partitions.</summary>
[Long("It starts a fleet of its own.")]
public sealed class FleetBrowsingTests(S3Server s3) : IClassFixture<S3Server>
{
    [Fact]
    public async Task Every_server_searches_follows_masks_and_replays_all_partitions()
    {
        using CancellationTokenSource patience = new(TimeSpan.FromMinutes(5));
        CancellationToken ct = patience.Token;
        await using TestFleet fleet = await TestSite.Busy.StartFleetAsync(s3, nodes: 2, apiServers: 1);
        await using StreamHouseClient one = new(fleet.Nodes[0].Grpc), other = new(fleet.Nodes[1].Grpc), api = new(fleet.Nodes[2].Grpc);
        StreamHouseClient[] all = [one, other, api];
        await api.Admin.CreateTopicAsync(new NewTopic("in") { Partitions = 4 }, ct);
        await api.Admin.CreateTopicAsync(new NewTopic("out") { Partitions = 4 }, ct);
        await fleet.UntilSettledAsync();
        RecordQuery live = new("in") { Order = RecordOrder.Live };
        string? start = (await api.Records.SearchAsync(live, ct).FirstAsync(ct)).Cursor;
        Task<int>[] tails = [.. all.Select(client => FindAsync(client, live with { Cursor = start }, ct).Take(8).CountAsync(ct).AsTask())];

        DateTimeOffset now = DateTimeOffset.UtcNow;
        await using (Producer producer = api.CreateProducer())
        {
            for (int i = 0; i < 8; i++)
            {
                await producer.EnqueueAsync(
                    "in", OptionalBytes.Null, Encoding.UTF8.GetBytes($$"""{"n":{{i}}}"""), default, now.AddSeconds(i), i % 4, ct);
            }
        }

        (await Task.WhenAll(tails)).ShouldBe([8, 8, 8]);
        foreach (StreamHouseClient client in all)
        {
            RecordPosition[] found = await FindAsync(client, new RecordQuery("in") { Since = now.AddSeconds(2), JsonPath = "$.n < 6" }, ct)
                .Select(record => record.Position).ToArrayAsync(ct);
            found.ShouldBe([new(1, 1), new(0, 1), new(3, 0), new(2, 0)]);
            ReplayResult replay = await client.Records.ReplayAsync("in", found, "out", ct);
            replay.Replayed.ShouldBe(4, replay.Problem);
        }
        (await FindAsync(one, new RecordQuery("out"), ct).CountAsync(ct)).ShouldBe(12);

        await one.Records.SetMasksAsync("in", new RecordMasks { Paths = ["$.n"] }, ct);
        await Eventually.TrueAsync(async () => await FindAsync(api, new RecordQuery("in"), ct).AllAsync(record => record.IsMasked, ct));
    }

    private static IAsyncEnumerable<BrowsedRecord> FindAsync(StreamHouseClient client, RecordQuery query, CancellationToken ct) =>
        client.Records.SearchAsync(query, ct).SelectMany(page => page.Records);
}
