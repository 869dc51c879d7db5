using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts.Queues;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;
using static StreamHouse.Contracts.Queues.AcknowledgeType;

namespace StreamHouse.Tests.Queues;

/// <summary>A member has a session for each partition, as with a leader for each. It crashes on a poison job before it runs any other.</summary>
public sealed class FetchAheadTests
{
    private const int Partitions = 4;

    [Theory]
    [InlineData("none", true, 500)]
    [InlineData("none", true, 5000)]
    [InlineData("none", false, 500)]
    [InlineData("key", true, 500)]
    public void Only_the_poison_job_dies(string order, bool disconnects, int fetchPauseMs) => RunForMinutes(async () =>
    {
        await using EngineRig engine = await EngineRig.StartAsync();
        QueueRig q = await QueueRig.CreateAsync(engine, $"streamhouse.order={order} share.delivery.count.limit=2");
        await q.Engine.Broker.TopicAdmin.AddPartitionsAsync(q.Topic.Id, Partitions, Ct);
        for (int partition = 0; partition < Partitions; partition++)
        {
            await q.SendAsync(partition == 1 ? "poison" : $"job{partition}", partition);
        }
        (List<string> handled, int crashes) = ([], 0);

        for (; (await q.DescribeAsync()).Counts.Lag() > 0; await OneThread.PassAsync(fetchPauseMs))
        {
            List<Delivery> fetched = await FetchAsync(q);
            if (fetched.Exists(delivery => delivery.Value == "poison"))
            {
                crashes++;
                await CrashAsync(q, disconnects ? fetched : []);
                continue;
            }
            handled.AddRange(fetched.Select(delivery => delivery.Value));
            await q.SettleAsync(Accept, fetched);
        }

        handled.ShouldBe(["job0", "job2", "job3"], ignoreOrder: true);
        (crashes, (await q.DescribeAsync()).Counts).ShouldBe((2 + QueueState.CrashesMax, new QueueCounts { Dead = 1 }));
    });

    [Fact]
    public void Release_of_a_last_delivery_kills_at_once() => QueueRig.Run("share.delivery.count.limit=2", async q =>
    {
        await q.SendAsync("a");

        await q.SettleAsync(Release, await FetchAsync(q));
        await q.SettleAsync(Release, await FetchAsync(q));

        await q.UntilAsync(new() { Dead = 1 });
    });

    private static void RunForMinutes(Func<Task> test) => OneThread.Run(test, new ManualTimeProvider());

    private static async Task<List<Delivery>> FetchAsync(QueueRig q)
    {
        List<Delivery> fetched = [];
        for (int partition = 0; partition < q.Topic.Partitions; partition++)
        {
            TakeRequest request = q.Request();
            TakeTerms terms = request.Terms with { FetchesAhead = true, Lock = TimeSpan.FromSeconds(1) };
            fetched.AddRange(await q.TakeAsync(request with { Partitions = [new(q.Topic.Id, partition)], Terms = terms }));
        }
        return fetched;
    }

    // The member stays away beyond all locks and waits.
    private static async Task CrashAsync(QueueRig q, List<Delivery> disconnected)
    {
        await q.Queues.SettleAsync(
            "g", [.. disconnected.Select(d => new Settlement(new(q.Topic.Id, d.Partition), d.Holder, SettlementKind.Disconnected, []))], Ct);
        await OneThread.PassAsync(17_000);
    }
}
