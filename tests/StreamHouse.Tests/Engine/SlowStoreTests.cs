using StreamHouse.Broker;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>Uploads to a store that is slow, away, or fails during a stop.</summary>
public class SlowStoreTests
{
    private const int FlushBytes = 64 << 10;
    private const int BatchBytes = 20_000;

    private static readonly BrokerOptions SmallUploads = EngineRig.Options with
    {
        LocalUploads = EngineRig.Options.LocalUploads with { FlushBytes = FlushBytes },
        ObjectUploads = EngineRig.Options.ObjectUploads with { FlushBytes = FlushBytes },
    };

    [Theory]
    [InlineData(Durability.Local)]
    [InlineData(Durability.Object)]
    public async Task What_gathers_in_an_outage_is_uploaded_in_pieces_with_the_producer_state_of_each(Durability durability)
    {
        const int Batches = 40;
        await using EngineRig rig = await EngineRig.StartAsync(SmallUploads);
        TopicDescription topic = await rig.CreateTopicAsync(partitions: 2, durability: durability);
        rig.Objects.Failing = (new ObjectStoreException("503, says the test"), false);
        Task<AppendResult>[] answers = [.. Enumerable.Range(0, Batches).Select(i => rig.Append(topic, Large(i), partition: i % 2))];
        await Eventually.TrueAsync(() => rig.Broker.Partitions.Describe(topic.Id).Sum(p => p.TailBytes) > Batches * BatchBytes);

        rig.Objects.Failing = null;

        (await Task.WhenAll(answers).WaitAsync(Eventually.Limit)).ShouldAllBe(a => a.Error == BrokerErrorCode.None);
        for (int partition = 0; partition < 2; partition++)
        {
            await rig.TierAsync(topic, partition);
            TopicPartition id = new(topic.Id, partition);
            IReadOnlyList<SegmentRow> rows = await rig.Broker.Partitions.ListSegmentsAsync(id, 0, 100, CancellationToken.None);
            rows.ShouldAllBe(r => r.ObjectBytes < (2 * FlushBytes) + (2 * BatchBytes));
            rows[^1].EndOffset.ShouldBe(Batches / 2);
        }

        // The state of the newest slice is complete, although it was sealed before or after others.
        await rig.CrashAsync();
        for (int i = Batches - 10; i < Batches; i++)
        {
            (await rig.Append(topic, Large(i), partition: i % 2).WaitAsync(Eventually.Limit)).BaseOffset.ShouldBe(i / 2);
        }
    }

    [Fact]
    public async Task An_upload_may_take_long_while_the_store_makes_progress()
    {
        ManualTimeProvider clock = new();
        await using EngineRig rig = await EngineRig.StartAsync(clock: clock);
        TopicDescription topic = await rig.CreateTopicWithRecordAsync("a");
        rig.Objects.BeforePut = (progress, ct) =>
        {
            for (int minute = 0; minute < 10; minute++)
            {
                clock.Advance(TimeSpan.FromMinutes(1));
                ct.ThrowIfCancellationRequested();
                progress!.Report(1);
            }
            return Task.CompletedTask;
        };

        await rig.TierAsync(topic);

        rig.Objects.Puts.ShouldBe(1);
    }

    [Fact]
    public async Task A_put_that_fails_during_a_stop_is_not_an_unforeseen_fault()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicWithRecordAsync("a");
        TaskCompletionSource begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
        rig.Objects.BeforePut = async (_, ct) =>
        {
            TaskCompletionSource cancelled = new(TaskCreationOptions.RunContinuationsAsynchronously);
            await using CancellationTokenRegistration registration = ct.Register(() => cancelled.TrySetResult());
            begun.TrySetResult();
            await cancelled.Task;
            throw new ObjectStoreFullException("full, says the test");
        };
        rig.Broker.Uploads.Flush();
        await begun.Task.WaitAsync(Eventually.Limit);

        await rig.Broker.StopAsync(CancellationToken.None).WaitAsync(Eventually.Limit);

        rig.Broker.Failed.IsCompleted.ShouldBeFalse();
        await rig.CrashAsync();
        (await rig.ReadAllAsync(topic)).ShouldBe(["0:a"]);
    }

    private static byte[] Large(int number) =>
        EngineRig.Batch([new string('x', BatchBytes)], producer: number % 2, sequence: number / 2);
}
