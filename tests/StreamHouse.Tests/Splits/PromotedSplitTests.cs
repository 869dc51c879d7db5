using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Regions;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Splits;

public sealed class PromotedSplitTests : SplitRig
{
    [Fact]
    public async Task Promotion_keeps_the_split_offset_of_a_parent_that_has_copied_all_its_records()
    {
        // Partition 1 has left partition 0 at offset 5.
        using ScriptedSource source = new() { Partitions = 2, EmptyPartition = 1 };
        source.Settings = new Dictionary<string, string> { [TopicConfig.PartitionerName] = "murmur2", [LinkFacts.SplitOffsets] = "1:5" };
        TestRecord record = new(new byte[1], KeyOf(1, 2), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        source.Show(0, 5, TestBatch.Of(Enumerable.Repeat(record, 5)));
        Rig.NextLinks = new Dictionary<string, IRemoteLog> { ["east"] = source };
        await Rig.RestartAsync();
        await Broker.Mirrors.CreateAsync(new MirrorRequest("east") { Topic = "t" }, Ct);
        await Eventually.TrueAsync(() => Rig.Status(Topic).HighWatermark == 5);
        await Broker.Groups.CommitOffsetsAsync("g", null, [new OffsetCommit(new(Topic.Id, 0), 1)], Ct);
        (await Broker.Splits.ListWaitingAsync("g", Ct)).Count.ShouldBe(1);

        await Broker.Mirrors.PromoteAsync("t", Promotion.Forced, Ct);
        await Eventually.TrueAsync(async () => (await AppendAsync(0, KeyOf(1, 2))).Error == BrokerErrorCode.KeyMoved);

        (await Rig.Store.ListTopicsAsync(Ct)).Single(t => t.Name == "t").Splits!.Of(1)!.Value.SplitOffset.ShouldBe(5);
    }
}
