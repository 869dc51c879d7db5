using StreamHouse.Kafka.Messages;
using static StreamHouse.Kafka.KafkaErrorCode;

namespace StreamHouse.Tests.Kafka.Replicas;

[Full]
[Collection(nameof(ThreeBrokers))]
public sealed class ReturnTests(ThreeBrokers brokers) : IAsyncDisposable
{
    public async ValueTask DisposeAsync() => await brokers.StartAsync(3);

    [Fact]
    public async Task Returning_broker_leads_follows_and_completes_its_move()
    {
        TestPartition alone = await brokers.CreateAsync("3");
        TestPartition pair = await brokers.CreateAsync("1,3");
        TestPartition strict = await brokers.CreateAsync("1,2,3", "min.insync.replicas=3");
        TestPartition moving = await brokers.CreateAsync("1,2");
        await alone.WriteAsync(3);
        int epoch = (await alone.ShowAsync()).LeaderEpoch;
        await brokers.StopAsync(3);

        // The leader may not have noticed yet that its majority is gone. The batch then waits, and times out.
        (ProduceResponse.Partition unsure, _) = await pair.ProduceAsync(1, timeoutMs: 100);
        unsure.ErrorCode.ShouldBeOneOf(RequestTimedOut, NotLeaderOrFollower, NotEnoughReplicas);
        unsure.BaseOffset.ShouldBe(-1);
        await strict.WriteAsync(1, acks: 1);
        (await moving.MoveAsync([2, 3])).ShouldBe(None);
        await brokers.StartAsync(3);

        (await alone.AwaitReplicasAsync(3)).LeaderEpoch.ShouldBeGreaterThan(epoch);
        (await alone.WriteAsync(3)).ShouldBe(1);
        await strict.AwaitReplicasAsync(1, 2, 3);
        (await strict.WriteAsync(1)).ShouldBe(1);
        await moving.AwaitReplicasAsync(2, 3);
        await pair.AwaitAsync(p => p is { LeaderId: 1, IsrNodes.Length: 2 });
        (await pair.WriteAsync(1)).ShouldBeInRange(0, unsure.ErrorCode == RequestTimedOut ? 1 : 0);
    }
}
