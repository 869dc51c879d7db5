using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Tests.Regions;

/// <summary>Two histories differ, although the last committed record of partition 0 is in both.</summary>
public sealed class HiddenHistoryTests : MirrorRig
{
    // The transaction has offset 0, another producer's record has offset 1, and the marker has offset 2.
    [Theory]
    [InlineData(true, true, null)]
    [InlineData(false, false, null)]
    [InlineData(false, true, "t.diverged")]
    [InlineData(true, false, "t.diverged")]
    public async Task Failback_compares_a_transaction_that_ends_after_the_last_record(bool commits, bool sourceHasIt, string? branch)
    {
        await CreateOldAsync("delete", hasLostStart: commits != sourceHasIt);
        await TransactAsync(commits, () => Rig.AppendAsync(Topic, "v"));
        Source.Show(0, 4, sourceHasIt ? [At(0), At(1), At(3)] : [At(1), At(3)]);

        (await FailBackAsync()).Branch.ShouldBe(branch);
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("compact")]
    public async Task Failback_notices_a_last_transaction_that_only_the_source_has_committed(string policy)
    {
        await CreateOldAsync(policy, hasLostStart: true);
        await Rig.AppendAsync(Topic, "v");
        await TransactAsync(commits: false, () => Task.CompletedTask);
        await Rig.Broker.TopicAdmin.ChangeConfigAsync(Topic.Id, [new("cleanup.policy", TopicConfigOperation.Set, policy)], Ct);
        Source.Show(0, 4, At(0), At(1), At(3));

        (await FailBackAsync()).Branch.ShouldBe("t.diverged");
    }

    [Fact]
    public async Task Mirror_stops_if_its_source_has_aborted_a_copied_transaction_before_the_last_record()
    {
        byte[] first = BatchOf(7, 0);
        RecordBatchStamp.SetOffset(first, 0, 0);
        Source.Show(0, 3, first, At(1), MarkerAt(2, ControlRecordType.Commit));
        await CreateAsync();
        await Eventually.TrueAsync(() => Rig.Status(Topic).HighWatermark == 3);

        await Rig.RestartAsync(() => Task.Run(() =>
        {
            Source.Aborted = [new(7, 0)];
            Source.Show(0, 4, first, At(1), MarkerAt(2, ControlRecordType.Abort), At(3));
        }));

        (await UntilAsync(m => m.State == MirroringState.Diverged || m.Partitions[0].Offset == 4)).State.ShouldBe(MirroringState.Diverged);
    }

    [Fact]
    public async Task Failback_refuses_while_the_source_names_fewer_partitions_than_its_facts()
    {
        await Rig.Broker.TopicAdmin.CreateAsync("t", 2, Durability.Object, TopicConfig.Default, Ct);
        await Rig.AppendAsync(Topic, "v");
        await Rig.Append(Topic, EngineRig.Batch(["other"]), partition: 1);
        Set(
            (TopicConfig.SealedName, "false"), (LinkFacts.MirrorOf, $"{Topic.Id}"), (LinkFacts.PromotedOffsets, "0:1:-1,1:1:-1"),
            (LinkFacts.Partitions, "2"));

        (await FailBackAsync().ShouldThrowAsync<BrokerException>()).Code.ShouldBe(BrokerErrorCode.TimedOut);

        Source.Partitions = 2;
        (await FailBackAsync()).Branch.ShouldBe("t.diverged");
    }

    private static byte[] BatchOf(long producer, short epoch) => TestBatch.Transactional("v", producer, epoch);

    private static byte[] MarkerAt(long offset, ControlRecordType type)
    {
        System.Buffers.ArrayBufferWriter<byte> bytes = new();
        new ControlRecord(type, 0).WriteBatch(bytes, 1_000, 7, 0);
        byte[] marker = bytes.WrittenSpan.ToArray();
        RecordBatchStamp.SetOffset(marker, offset, 0);
        return marker;
    }

    private Task<MirrorRestartInfo> FailBackAsync() => Mirrors.FailBackAsync(new MirrorRequest("east") { Topic = "t" }, _ => Task.CompletedTask, Ct);

    private async Task CreateOldAsync(string sourcePolicy, bool hasLostStart)
    {
        await Rig.Broker.TopicAdmin.CreateAsync("t", 1, Durability.Object, TopicConfig.Default, Ct);
        (string, string)[] start = hasLostStart ? [(LinkFacts.PromotedStart, "2:lost")] : [];
        Set(
        [
            (TopicConfig.SealedName, "false"), (LinkFacts.MirrorOf, $"{Topic.Id}"), (LinkFacts.PromotedOffsets, "0:3:-1"),
            ("cleanup.policy", sourcePolicy), .. start,
        ]);
    }

    private async Task TransactAsync(bool commits, Func<Task> whileOpen)
    {
        TopicPartition partition = new(Topic.Id, 0);
        ProducerIdentity producer = await Rig.Broker.Transactions.InitAsync("x", TimeSpan.FromMinutes(5), null, Ct);
        await Rig.Broker.Transactions.AddPartitionsAsync("x", producer, [partition], Ct);
        AppendResult result = await Rig.Broker.AppendBatch(partition, BatchOf(producer.Id, producer.Epoch), Acks.All, new TransactionClaim("x", false));
        result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
        await whileOpen();
        await Rig.Broker.Transactions.EndAsync("x", producer, commits, bumpsEpoch: false, Ct);
        await Eventually.TrueAsync(() => Rig.Status(Topic).HighWatermark == 3);
    }
}
