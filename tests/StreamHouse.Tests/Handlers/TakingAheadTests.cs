using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;
using StreamHouse.Client.Handlers;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Handlers;

/// <summary>The worker has one slot, and its clock stands still. So its handler is fast until it blocks.</summary>
public sealed class TakingAheadTests : HandlerRig
{
    private const int Records = 100, Blocking = 45;

    private readonly TaskCompletionSource _blocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ManualTimeProvider _clock = new();
    private readonly ConcurrentQueue<int> _asked = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Records_that_wait_behind_a_slow_handler_or_at_a_stop_return_and_lose_no_delivery(bool stops)
    {
        await SendAsync(Records, keys: Records, partition: 0);
        await using StreamHouseClient client = Watch(_clock, Note);
        IHost host = await StartQueueAsync((record, _) => BlockAsync(record), o => o.Parallelism = 1, client);
        await _blocked.Task.WaitAsync(Ct);
        _asked.Count.ShouldBeLessThan(10);
        (await CountAsync()).Held.ShouldBeGreaterThan(10);

        Task stopped = stops ? host.StopAsync(Ct) : Task.CompletedTask;
        _clock.Advance(stops ? TimeSpan.Zero : AheadWindow.WaitMax);

        await Eventually.TrueAsync(async () => await CountAsync() is { Held: 1, Ready: Records - Blocking - 1 });
        await StartQueueAsync();
        await Eventually.TrueAsync(async () => (await CountAsync()).Lag == 1);
        _gate.SetResult();
        await stopped;
        await Eventually.TrueAsync(async () => (await CountAsync()).Lag == 0);
        Done.Select(record => (record.Value.Id, record.Attempt)).Order().ShouldBe(Enumerable.Range(0, Records).Select(id => (id, 1)));
    }

    [Fact]
    public async Task Redeliveries_never_wait_for_a_slot()
    {
        ConcurrentQueue<(int Attempt, int Asked)> repeated = new();
        await SendAsync(Records, keys: Records, partition: 0);
        await Client.Queues.CreateAsync("orders", "billing", ct: Ct);
        IReadOnlyList<ReceivedRecord> failing = await Client.Queues.ReceiveAsync("orders", "billing", 5, lockDuration: TimeSpan.FromHours(1), ct: Ct);
        await using StreamHouseClient client = Watch(_clock, Note);
        await StartQueueAsync(HandleAsync, o => o.Parallelism = 1, client);
        await _blocked.Task.WaitAsync(Ct);

        await Client.Queues.ReleaseAsync("orders", "billing", failing.Select(record => record.Receipt), TimeSpan.Zero, Ct);
        _gate.SetResult();

        await Eventually.TrueAsync(async () => (await CountAsync()).Lag == 0);
        repeated.ShouldBe(Enumerable.Repeat((2, 1), 5));

        Task HandleAsync(ConsumedRecord<Order> record, CancellationToken ct)
        {
            if (record.Value.Id < 5)
            {
                repeated.Enqueue((record.Attempt, _asked.Last()));
            }
            return BlockAsync(record);
        }
    }

    private void Note(object request)
    {
        if (request is ReceiveRequest receive)
        {
            _asked.Enqueue(receive.MaxRecords);
        }
    }

    private Task BlockAsync(ConsumedRecord<Order> record) => record.Value.Id == Blocking && _blocked.TrySetResult() ? _gate.Task : Task.CompletedTask;

    private async Task<QueueRecordCounts> CountAsync() => (await Client.Queues.DescribeAsync("orders", "billing", Ct)).Counts;
}
