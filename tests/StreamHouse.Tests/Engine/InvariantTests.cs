using Microsoft.Extensions.Logging;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

public sealed class InvariantTests
{
    [Theory]
    [InlineData(Durability.Local)]
    [InlineData(Durability.Object)]
    public async Task A_broken_invariant_fails_the_engine_although_its_exception_is_caught(Durability durability)
    {
        using LogLines log = new() { LevelMin = LogLevel.Critical };
        await using EngineRig rig = await EngineRig.StartAsync(loggers: log);
        TopicDescription broken = await rig.CreateTopicAsync("broken");
        TopicDescription other = await rig.CreateTopicAsync("other", durability: durability);
        await rig.AppendAsync(other, "before");
        rig.Log.Close();
        rig.Objects.Close();
        Task<AppendResult> inFlight = rig.Append(other, EngineRig.Batch(["in flight"]));

        Break(rig, broken);
        rig.Log.Open();
        rig.Objects.Open();

        (await rig.Broker.Failed.WaitAsync(Eventually.Limit, Ct)).ShouldBeOfType<BrokenInvariantException>().Message.ShouldContain("Readers see");
        (await inFlight.WaitAsync(Eventually.Limit, Ct)).Error.ShouldBe(BrokerErrorCode.TimedOut);
        foreach (Acks acks in Enum.GetValues<Acks>())
        {
            (await rig.Append(other, EngineRig.Batch(["after"]), acks: acks)).Error.ShouldBe(BrokerErrorCode.ShuttingDown);
        }
        log.All.ShouldHaveSingleItem().ShouldContain("An invariant is broken");

        await rig.RestartAsync();
        List<string> stored = await rig.ReadAllAsync(other);
        stored[0].ShouldBe("0:before");
        stored.ShouldAllBe(record => !record.EndsWith("after", StringComparison.Ordinal));
        (await rig.AppendAsync(broken, "again")).ShouldBe(0);
    }

    [Fact]
    public async Task After_a_broken_invariant_no_offset_and_no_transaction_is_acknowledged()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        TopicPartition partition = new(topic.Id, 0);
        var producer = await rig.Broker.Transactions.InitAsync("open", TimeSpan.FromMinutes(1), null, Ct);

        Break(rig, topic);

        (await rig.Broker.Groups.CommitOffsetsAsync("g", null, [new OffsetCommit(partition, 0)], Ct)).ShouldBe([BrokerErrorCode.ShuttingDown]);
        (await Should.ThrowAsync<BrokerException>(() => rig.Broker.Transactions.InitAsync("open", TimeSpan.FromMinutes(1), producer, Ct)))
            .Code.ShouldBe(BrokerErrorCode.ShuttingDown);
    }

    [Fact]
    public async Task One_release_too_many_fails_the_engine_of_that_buffer_and_no_other()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        await using EngineRig neighbour = await EngineRig.StartAsync();
        SharedBuffer buffer = rig.Broker.Buffers.Rent(BufferPool.RentBytesMax / 64);
        buffer.Release();

        Should.Throw<ObjectDisposedException>(buffer.Release);

        (await rig.Broker.Failed.WaitAsync(Eventually.Limit, Ct)).ShouldBeOfType<BrokenInvariantException>();
        (await neighbour.AppendAsync(await neighbour.CreateTopicAsync(), "a")).ShouldBe(0);
        neighbour.Broker.Failed.IsCompleted.ShouldBeFalse();
    }

    [Fact]
    public async Task A_background_loop_does_not_start_again_after_a_broken_invariant()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        int passes = 0;

        await rig.Broker.Engine.Core.Loops.RunAsync(
            BackgroundLoop.Retention,
            _ =>
            {
                Invariant.Check(++passes > 1, "This is not the first pass.");
                return Task.CompletedTask;
            },
            Ct);

        passes.ShouldBe(1);
        (await rig.Broker.Failed.WaitAsync(Eventually.Limit, Ct)).Message.ShouldEndWith("This is not the first pass.");
    }

    [Fact]
    public void An_invariant_that_breaks_after_another_failure_still_stops_acknowledgements()
    {
        FailureLatch latch = new();
        latch.Fail(new IOException("The disk has failed."));
        latch.IsBroken.ShouldBeFalse();

        Should.Throw<BrokenInvariantException>(() => Invariant.Check(latch.IsBroken, "The latch is broken.", latch));

        (latch.IsBroken, latch.Broken.IsCompleted).ShouldBe((true, true));
    }

    [Fact]
    public void A_check_that_holds_allocates_nothing()
    {
        FailureLatch latch = new();

        Allocations.Of(() => Invariant.Check(!latch.IsBroken, "The latch holds.", latch)).ShouldBe(0);
    }

    // Moves the start of a log beyond its end, and swallows the exception.
    private static void Break(EngineRig rig, TopicDescription topic) =>
        Should.Throw<BrokenInvariantException>(() => rig.Broker.Engine.Led.Find(new TopicPartition(topic.Id, 0))!.SetLogStart(1000));
}
