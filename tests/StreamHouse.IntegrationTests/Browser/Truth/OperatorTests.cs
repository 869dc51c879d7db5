using System.Text;
using Microsoft.Playwright;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Browser.Places;

namespace StreamHouse.IntegrationTests.Browser.Truth;

public sealed class OneServerOperatorTests(ConsoleFixture fixture, OneServer place) : OperatorTests(fixture, place), IClassFixture<OneServer>;

[Long("It starts a cluster of its own.")]
public sealed class ClusterOperatorTests(ConsoleFixture fixture, ThreeNodes place) : OperatorTests(fixture, place), IClassFixture<ThreeNodes>;

[Long("It starts a fleet of its own.")]
public sealed class FleetOperatorTests(ConsoleFixture fixture, BalancedFleet place) : OperatorTests(fixture, place), IClassFixture<BalancedFleet>;

/// <summary>What an operator must be able to trust, wherever the console runs. Each of the other files has one kind of it.</summary>
public abstract partial class OperatorTests(ConsoleFixture fixture, ConsolePlace place) : BrowserTest(fixture)
{
    private StreamHouseClient Admin => place.Admin;

    private static ILocator Tile(ConsoleTab tab, string label) => tab.Page.Locator($".tile:has(.tile-label:text-is('{label}')) .tile-value");

    private Task<ConsoleTab> VisitAsync(string path, string user = "admin") => OpenAsync(path, user, place.Http);

    // The other servers learn of a user and its rights a moment later. These users may describe the cluster.
    private async Task<ConsoleTab> VisitAsNewUserAsync(string path, string user)
    {
        foreach (Uri server in place.Servers)
        {
            await Eventually.ValueAsync(() => AskAsync(server, "/v1/cluster", user), response => response.Ok);
        }
        return await VisitAsync(path, user);
    }

    private async Task<IAPIResponse> AskAsync(Uri server, string path, string user)
    {
        string login = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{user}-secret"));
        return await (await Fixture.ProfileAsync(place.Http, user: null)).APIRequest.GetAsync(
            $"{new Uri(server, path)}", new() { Headers = [KeyValuePair.Create("Authorization", $"Basic {login}")] });
    }

    private async Task CreateAsync(string topic, int partitions = 1, int records = 0)
    {
        await Admin.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = partitions });
        await WriteAsync(topic, records);
    }

    private async Task WriteAsync(string topic, int records, int partition = 0)
    {
        await using Producer producer = Admin.CreateProducer();
        await Task.WhenAll(Enumerable.Range(0, records).Select(i => producer.SendAsync(topic, $"k{i}", $"v{i}", partition: partition).AsTask()));
    }

    private ValueTask<BrowsedRecord[]> ReadAsync(string topic) => Admin.Records
        .SearchAsync(new RecordQuery(topic) { Order = RecordOrder.Oldest, Limit = 500 }).SelectMany(page => page.Records).ToArrayAsync();

    private async Task<long> CountAsync(string topic) =>
        (await Admin.Admin.GetTopicAsync(topic)).Partitions.Sum(partition => partition.HighWatermark - partition.LogStartOffset);

    // Rejects the next records of a queue.
    private async Task KillAsync(string topic, string group, int records)
    {
        IReadOnlyList<ReceivedRecord> held = await ReceiveAsync(topic, group, records);
        await Admin.Queues.RejectAsync(topic, group, [.. held.Select(record => record.Receipt)]);
    }

    private async Task<IReadOnlyList<ReceivedRecord>> ReceiveAsync(string topic, string group, int records)
    {
        List<ReceivedRecord> held = [];
        await Eventually.TrueAsync(async () =>
        {
            int left = records - held.Count;
            held.AddRange(left == 0 ? [] : await Admin.Queues.ReceiveAsync(topic, group, left, lockDuration: TimeSpan.FromHours(1)));
            return held.Count == records;
        });
        return held;
    }
}
