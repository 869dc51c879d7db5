using StreamHouse.Contracts.Queues;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Queues;

/// <summary>What the takes after a slow one return.</summary>
public sealed class SweepTests
{
    private const string Schedules = "streamhouse.delay.max.ms=600000 share.record.lock.duration.ms=60000";

    [Theory]
    [InlineData(2000)]
    [InlineData(100)]
    public void Sweep_outlasts_the_limit_of_locks(int locks) => QueueRig.Run($"{Schedules} share.partition.max.record.locks={locks}", async q =>
    {
        await BeginSweepAsync(q, 99, 1);
        List<Delivery> held = await q.TakeAsync(max: 99);
        held.Select(d => d.Offset).ShouldBe(Enumerable.Sequence(2L, 100, 1));
        await q.SettleAsync(AcknowledgeType.Accept, held);

        (await q.TakeAsync(max: 1)).Select(d => d.Offset).ShouldBe([101]);
    });

    [Fact]
    public void Sweep_continues_within_a_batch() => QueueRig.Run(Schedules, async q =>
    {
        await BeginSweepAsync(q, 2, 2, 2);
        List<long> offsets = [];
        for (int i = 0; i < 7; i++)
        {
            offsets.Add((await q.TakeAsync(max: 1)).Single().Offset);
        }

        string.Join(' ', offsets).ShouldBe("2 3 4 5 6 7 0");
    });

    [Fact]
    public void Due_records_come_before_new_ones_at_the_end_of_a_sweep() => QueueRig.Run(Schedules, async q =>
    {
        await BeginSweepAsync(q, 1);
        await q.SendAsync("new");

        (await q.TakeAsync(max: 2)).Select(d => d.Offset).ShouldBe([2]);
        (await q.TakeAsync(max: 2)).Select(d => d.Offset).ShouldBe([0, 3]);
    });

    // A slow take gets offset 1. Offset 0 becomes due after it. The batches of these sizes follow, and are due.
    private static async Task BeginSweepAsync(QueueRig q, params int[] sizes)
    {
        string large = new('a', 20_000);
        await q.SendAsync($"{large}@{q.NowMs + 25_000}");
        foreach (int size in sizes.Prepend(1))
        {
            await q.SendAsync(string.Join(' ', Enumerable.Repeat($"{large[..(large.Length / size)]}@{q.NowMs + 10_000}", size)));
        }
        await q.ExpectAsync("");
        await q.Engine.TierAsync(q.Topic);
        await q.Engine.RestartAsync();
        await OneThread.PassAsync(12_000);
        q.Engine.Objects.BeforeRead = () => OneThread.PassAsync(300);
        (await q.TakeAsync()).Select(d => d.Offset).ShouldBe([1]);
        q.Engine.Objects.BeforeRead = () => Task.CompletedTask;
        await OneThread.PassAsync(15_000);
    }
}
