using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Tests.Splits;

public sealed class SplitAppendTests : SplitRig
{
    private static readonly RecordBatchOptions Idempotent = new() { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0 };

    [Theory]
    [InlineData(Durability.Local)]
    [InlineData(Durability.Object)]
    public async Task Split_that_a_crash_interrupts_ends_after_the_last_moved_key_and_still_knows_its_retry(Durability durability)
    {
        await RestartAsync(Endless);
        await Rig.CreateTopicAsync(durability: durability);
        await Broker.Splits.SplitAsync(Topic.Id, KeyHash.Murmur2, dryRun: false, Ct);

        Task<AppendResult> closed = AppendAsync(1, KeyOf(1, 2));
        closed.IsCompleted.ShouldBeTrue("A closed child must not let the connection wait.");
        (await closed).Error.ShouldBe(BrokerErrorCode.Overloaded);
        (await AppendAsync(0, Idempotent, KeyOf(0, 2), KeyOf(1, 2))).BaseOffset.ShouldBe(0);
        Rig.NextOptions = OptionsOf(Quick);
        await Rig.CrashAsync();
        await UntilOpenAsync();
        await Rig.CrashAsync();

        (Topic.Splits!.Of(1)!.Value.SplitOffset, Rig.Status(Topic).TieredEndOffset).ShouldBe((2L, 2L));
        (await AppendAsync(0, Idempotent, KeyOf(0, 2), KeyOf(1, 2))).BaseOffset.ShouldBe(0);
        (await AppendAsync(0, Idempotent with { BaseSequence = 2 }, KeyOf(1, 2))).Error.ShouldBe(BrokerErrorCode.KeyMoved);
        (await AppendAsync(1, KeyOf(1, 2))).BaseOffset.ShouldBe(0);
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    public async Task Parent_refuses_the_keys_of_all_its_descendants_and_takes_all_others(CompressionCodec codec)
    {
        await Rig.CreateTopicAsync(partitions: 3);
        await SplitAsync();
        await SplitAsync();

        foreach (int partition in (int[])[1, 4, 7])
        {
            List<int> refused = [];
            for (int home = 0; home < 12; home++)
            {
                AppendResult result =
                    await AppendAsync(partition, new RecordBatchOptions { Codec = codec }, null, KeyOf(partition, 12), KeyOf(home, 12));
                result.Error.ShouldBeOneOf(BrokerErrorCode.None, BrokerErrorCode.KeyMoved);
                refused.AddRange(result.Error == BrokerErrorCode.None ? [] : [home]);
            }
            refused.ShouldBe(partition switch { 1 => [4, 7, 10], 4 => [10], _ => [] });
        }
    }

    [Fact]
    public async Task Split_ends_however_late_the_catalog_learns_of_it()
    {
        await Rig.CreateTopicAsync();

        ((TopicCatalog)Broker.Topics).Put(await Rig.Store.BeginSplitAsync(new(Topic.Id, 1, KeyHash.Murmur2, null, []), Ct));

        await UntilOpenAsync();
        Topic.Splits!.Of(1)!.Value.SplitOffset.ShouldBe(0);
    }

    [Fact]
    public async Task Batch_behind_a_refused_first_one_does_not_overtake_its_records()
    {
        await Rig.CreateTopicAsync();
        await SplitAsync();

        (await AppendAsync(0, Idempotent, KeyOf(0, 2), KeyOf(1, 2))).Error.ShouldBe(BrokerErrorCode.KeyMoved);

        (await AppendAsync(0, Idempotent with { BaseSequence = 2 }, KeyOf(0, 2))).Error.ShouldBe(BrokerErrorCode.OutOfOrderSequence);
    }

    [Fact]
    public async Task Moved_keys_are_refused_for_ever_only_after_the_split_offset_is_stored()
    {
        await Rig.CreateTopicAsync();
        TaskCompletionSource storing = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Rig.Metadata.OnCall = name =>
        {
            if (name == nameof(ISplitStore.EndSplitsAsync))
            {
                storing.TrySetResult();
                throw new MetadataUnavailableException("It is away.");
            }
        };
        await Broker.Splits.SplitAsync(Topic.Id, KeyHash.Murmur2, dryRun: false, Ct);
        await storing.Task.WaitAsync(Ct);

        (await AppendAsync(0, KeyOf(1, 2))).Error.ShouldBe(BrokerErrorCode.Overloaded);
        (await AppendAsync(0, KeyOf(0, 2))).Error.ShouldBe(BrokerErrorCode.None);
        Rig.Read("streamhouse.split.closed_partitions").ShouldBe(1);
        Rig.Metadata.OnCall = null;
        await UntilOpenAsync();

        (await AppendAsync(0, KeyOf(1, 2))).Error.ShouldBe(BrokerErrorCode.KeyMoved);
        Rig.Read("streamhouse.split.closed_partitions").ShouldBe(0);
    }

    [Theory]
    [InlineData(nameof(ISplitStore.BeginSplitAsync))]
    [InlineData(nameof(ISplitStore.EndSplitsAsync))]
    public async Task Split_ends_although_a_response_of_the_metadata_is_lost(string call)
    {
        await Rig.CreateTopicAsync();
        Rig.Metadata.LosesReplyOf = call;

        await Xunit.Record.ExceptionAsync(() => Broker.Splits.SplitAsync(Topic.Id, KeyHash.Murmur2, dryRun: false, Ct));

        await UntilOpenAsync();
        await Eventually.TrueAsync(async () => (await AppendAsync(0, KeyOf(1, 2))).Error == BrokerErrorCode.KeyMoved);
        (await AppendAsync(1, KeyOf(1, 2))).Error.ShouldBe(BrokerErrorCode.None);
    }
}
