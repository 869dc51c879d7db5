using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>A quota makes the link to StreamHouse slow.</summary>
public sealed class SlowRelayTests() : OutboxRig(new SqliteDatabase())
{
    [Fact]
    [Long("Its backlog must outlast several leases.")]
    public async Task A_backlog_that_takes_longer_than_the_lease_is_published()
    {
        const int Records = 800, Keys = 8;
        for (int number = 0; number < Records; number++)
        {
            Db.Publish("orders", $"{number % Keys}", $"{number}".PadLeft(20_000));
        }
        await Db.SaveChangesAsync(Ct);
        await LimitAsync(1_000_000);

        await StartAsync(outbox => outbox.LeaseDuration = TimeSpan.FromSeconds(3));
        await StartAsync(outbox => outbox.LeaseDuration = TimeSpan.FromSeconds(3));

        List<int> read = [];
        while (read.Count < Records)
        {
            read.Add(int.Parse((await Server.NextAsync<string>("orders", Eventually.Limit, Ct)).Value, provider: null));
            await (read.Count == Records / 2 ? LimitAsync(null) : Task.CompletedTask);
        }
        read.OrderBy(number => number % Keys).ShouldBe(Enumerable.Range(0, Records).OrderBy(number => number % Keys));
    }

    private Task LimitAsync(double? bytesPerSecond) => Client.Security.ChangeQuotasAsync(
        new(User: QuotaSubject.Each), new Dictionary<string, double?> { ["producer_byte_rate"] = bytesPerSecond }, Ct);
}
