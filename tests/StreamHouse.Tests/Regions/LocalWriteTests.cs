using StreamHouse.Broker.Mirroring.Convergence;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Storage.Checkpoints;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Regions;

public sealed class LocalWriteTests
{
    [Theory]
    [InlineData("counter", "5", null)]
    [InlineData("counter", "5", "")]
    [InlineData("counter", "5", "1.5")]
    [InlineData("counter", "5", "1\0")]
    [InlineData("counter", "5", "9223372036854775807")]
    [InlineData("set", """{"add":["a"]}""", null)]
    [InlineData("set", """{"add":["a"]}""", "{}")]
    [InlineData("set", """{"add":["a"]}""", """{"add":[1]}""")]
    [InlineData("set", """{"add":["a"]}""", """{"add":"b"}""")]
    [InlineData("set", """{"add":["a"]}""", """{"add":["\ud800"]}""")]
    [InlineData("set", """{"add":["a"]}""", """{"ad":["b"]}""")]
    [InlineData("set", """{"add":["a"]}""", """{"add":["b"]} x""")]
    [InlineData("set", """{"add":["a"]}""", """{"add":["b"]""")]
    public async Task Bad_operation_refuses_its_whole_batch(string kind, string sound, string? bad)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await CreateAsync(rig, kind);

        AppendResult refused = await rig.Append(topic, Batch(("k", sound), ("k", bad)));

        (refused.Error, refused.Message![..21]).ShouldBe((BrokerErrorCode.InvalidRecord, "Record 1 of the batch"));
        await rig.Append(topic, Batch(("k", sound)));
        (await rig.ReadAllAsync(topic)).ShouldBe([kind == "set" ? """0:["a"]""" : "0:5"]);
    }

    [Fact]
    public async Task Counter_continues_from_objects_and_tail_after_a_crash()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await CreateAsync(rig, "counter");
        await rig.Append(topic, Batch(("a", "5"), ("b", "+1")));
        await rig.TierAsync(topic);
        await rig.Append(topic, Batch(("a", " -2\n")));
        await rig.CrashAsync();

        await rig.Append(topic, Batch(("a", "10"), ("b", "10")));

        (await rig.ReadAllAsync(topic)).ShouldBe(["0:5", "1:1", "2:3", "3:13", "4:11"]);
    }

    [Fact]
    public async Task Full_state_refuses_new_keys_but_takes_changes_and_deletions_until_a_topic_is_deleted()
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Regions = new() { StateBytesMax = 100 } });
        (TopicDescription topic, TopicDescription other) = (await CreateAsync(rig, "lww"), await CreateAsync(rig, "lww", "other"));
        await rig.Append(topic, Batch(("a", "1")));

        (await rig.Append(other, Batch(("b", "1")))).Message!.ShouldContain("Regions:StateBytesMax");
        (await rig.Append(topic, Batch(("a", "2"), ("a", null)))).BaseOffset.ShouldBe(1);
        await rig.Broker.TopicAdmin.DeleteAsync(topic.Id, Ct);
        await Eventually.TrueAsync(async () => (await rig.Append(other, Batch(("b", "1")))).BaseOffset == 0);
    }

    [Fact]
    public async Task Set_cannot_outgrow_the_largest_message_but_can_shrink()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await CreateAsync(rig, "set");
        await rig.Append(topic, Batch(("k", $$"""{"add":["{{new string('a', 300)}}","b"]}""")));
        await rig.Broker.TopicAdmin.SetConfigAsync(topic.Id, topic.Config.With("max.message.bytes", "500"), Ct);

        (await rig.Append(topic, Batch(("k", """{"add":["c"]}""")))).Error.ShouldBe(BrokerErrorCode.BatchTooLarge);
        (await rig.Append(topic, Batch(("k", """{"remove":["b"]}""")))).BaseOffset.ShouldBe(1);
    }

    [Fact]
    public async Task Batch_cannot_outgrow_what_the_next_leader_may_decompress()
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { DecompressedBatchBytesMax = 1 << 20 });
        TopicDescription topic = await CreateAsync(rig, "set");
        await rig.Append(topic, Batch(("k", $$"""{"add":["{{new string('a', 100_000)}}"]}""")));

        AppendResult large = await rig.Append(topic, Batch([.. Enumerable.Repeat<(string, string?)>(("k", """{"add":["b"]}"""), 10)]));
        await rig.RestartAsync();

        (await rig.Append(topic, Batch(("other", """{"add":["c"]}""")))).Message.ShouldBeNull();
        large.Error.ShouldBe(BrokerErrorCode.BatchTooLarge);
    }

    [Theory]
    [InlineData(1L << 62, 1)]
    [InlineData(1, 1024)]
    public async Task State_of_another_region_at_a_limit_leaves_the_partition_usable(long clock, int replicas)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await CreateAsync(rig, "counter");
        await rig.Append(topic, Batch(("k", "1")));

        Exception? refusal = Xunit.Record.Exception(() => MergeRemote(rig, clock, replicas));
        await rig.Append(topic, Batch(("other", "1")));
        await rig.RestartAsync();

        (await rig.Append(topic, Batch(("k", "1")))).Message.ShouldBeNull();
        refusal.ShouldBeOfType<BrokerException>().Code.ShouldBe(BrokerErrorCode.InvalidRecord);
    }

    [Fact]
    public async Task Restored_topic_remembers_the_regions_that_were_removed()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        rig.NextExports = new TableExports((work, ct) => ((SqlMetadataStore)rig.Store).Executor.ReadAsync(work, ct), key: null, TimeProvider.System);
        await rig.RestartAsync();
        TopicDescription topic = await CreateAsync(rig, "lww");
        await rig.Append(topic, Batch(("k", "1")));
        await Eventually.TrueAsync(
            async () => await rig.Store.TryChangeRegionAsync((await rig.Store.ReadLinksAsync(Ct)).Regions[0] with { Removed = ["gone"] }, Ct));

        BranchResult restored = await rig.Broker.Recovery!.BranchAsync(new BranchRequest(BranchKind.Restore, "t", "t"), Ct);

        (await rig.Broker.Mirrors.ReadFactsAsync(restored.Topic, isForLink: true, Ct))[LinkFacts.Removed].ShouldBe("gone");
    }

    [Theory]
    [InlineData("streamhouse.merge", "set", "cannot be changed")]
    [InlineData("streamhouse.partitioner", "crc32", "keeps its partitioner")]
    [InlineData("cleanup.policy", "compact,delete", "Retention would lose keys")]
    [InlineData("streamhouse.sealed", "true", "cannot be sealed")]
    [InlineData("streamhouse.regions", "", "needs both")]
    [InlineData("streamhouse.regions", "east,EAST", "different names")]
    [InlineData("streamhouse.regions", "east,west", "no link for east or west")]
    public async Task Setting_that_would_keep_regions_from_converging_is_refused(string name, string value, string reason)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await CreateAsync(rig, "lww");

        BrokerException refused = await Should.ThrowAsync<BrokerException>(
            () => rig.Broker.TopicAdmin.ChangeConfigAsync(topic.Id, [new(name, TopicConfigOperation.Set, value)], Ct));

        refused.Message.ShouldContain(reason);
    }

    private static Task<TopicDescription> CreateAsync(EngineRig rig, string kind, string name = "t") =>
        rig.CreateTopicAsync(name, config: [(TopicConfig.MergeName, kind), (TopicConfig.RegionsName, "east")]);

    private static void MergeRemote(EngineRig rig, long clock, int replicas)
    {
        KeyState state = new([.. Enumerable.Range(1, replicas).Select(replica => new VectorEntry(replica, clock, 0))], []);
        using RecordBatchBuilder builder = new();
        builder.Add(1000, "k"u8.ToArray(), "0"u8.ToArray(), [new(MergeHeader.Name, MergeHeader.Encode(MergeKind.Counter, clock, state))]);
        RecordBatchView batch = new(builder.Build(new()).Span);
        RecordReader records = new(batch, batch.Payload);
        long position = 0;
        KeyMerger.Of(rig.Broker.Engine.Led.All.Single())!.AppendMerged(ref records, ref position, out _);
    }

    private static byte[] Batch(params (string Key, string? Value)[] records) => TestBatch.Of(
        records.Select(r => new TestRecord(TestBatch.Utf8(r.Value), r.Key)), new() { Codec = CompressionCodec.Lz4, CompressAlways = true });
}
