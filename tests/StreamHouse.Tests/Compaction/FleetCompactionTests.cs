using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Tests.Remote;
using static StreamHouse.Tests.Compaction.CompactionRig;

namespace StreamHouse.Tests.Compaction;

/// <summary>A leader compacts slices that an API server has stored, and the API server reads them.</summary>
public sealed class FleetCompactionTests : ReferenceRig
{
    private static readonly TopicConfig Compacted = TopicConfig.Default.With("cleanup.policy", "compact").With("max.compaction.lag.ms", "1");

    [Fact]
    public async Task Referenced_slices_are_compacted_and_a_reader_in_the_middle_of_one_goes_on()
    {
        await FillAsync(Compacted);
        (await SlicesAsync()).ShouldBe([(3, true), (4, true), (6, true)]);
        await FetchAsync(Api.Broker, Partition, 0, bytesMax: 1);

        await Agent.Broker.Compactor!.RunAsync(Ct);

        (await SlicesAsync()).ShouldBe([(4, false), (6, false)]);
        new RecordBatchView(await FetchAsync(Api.Broker, Partition, 1, bytesMax: 1)).LastOffset.ShouldBe(2);
        await Rig.Store.Executor.WriteAsync(sql => sql.Execute("UPDATE objects SET shared_until = 0 WHERE shared_until IS NOT NULL"), Ct);
        await Rig.Store.PruneAsync(100, Ct);
        IReadOnlyList<PendingObject> replaced = await Rig.Store.ListPendingDeletesAsync(-TimeSpan.FromHours(1), 100, Ct);
        replaced.Count.ShouldBe(3);
        await Task.WhenAll(replaced.Select(o => Rig.Objects.DeleteAsync(o.Key, Ct)));
        (await LogAsync(Api.Broker, Partition, 2)).ShouldMatch("^2:c=1 .*5:a=4$");
        (await LogAsync(Agent.Broker, Partition)).ShouldBe("1:b=1 2:c=1 5:a=4");
        (await Rig.Store.FindProducerStatesAsync([Partition], Ct))[0]!.Newest.Records.ShouldBe(1);
    }

    [Fact]
    public async Task An_API_server_does_not_serve_removed_records_from_its_cache_for_long()
    {
        await FillAsync(Compacted.With("delete.retention.ms", "1000"));
        (await LogAsync(Api.Broker, Partition)).ShouldStartWith("0:a=1");

        await Agent.Broker.Compactor!.RunAsync(Ct);

        await Eventually.TrueAsync(async () => await LogAsync(Api.Broker, Partition) == "1:b=1 2:c=1 5:a=4");
    }

    private async Task FillAsync(TopicConfig config)
    {
        await CreateTopicAsync("compacted", config);
        foreach ((string batch, int sequence) in new[] { ("a=1 b=1 c=1", 0), ("a=2", 3), ("a=3 a=4", 4) })
        {
            (await AppendAsync(Batch(batch, new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = sequence })))
                .BaseOffset.ShouldBe(sequence);
        }
    }
}
