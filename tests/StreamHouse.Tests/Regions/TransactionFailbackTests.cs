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

/// <summary>The topic has a committed transaction at offset 0, and an aborted one at offset 2. It ends exactly where its mirror was promoted.</summary>
public sealed class TransactionFailbackTests : MirrorRig
{
    [Theory]
    [InlineData("committed", false, null)]
    [InlineData("other", false, "t.diverged")]
    [InlineData("committed", true, "t.diverged")]
    public async Task Failback_keeps_a_topic_whose_transactions_differ_from_its_source(string first, bool hasSecond, string? branch)
    {
        await WriteAsync();
        Source.Show(0, 5, hasSecond ? [At(0, first), At(2, "aborted"), At(4)] : [At(0, first), At(4)]);

        MirrorRestartInfo back = await FailBackAsync();

        back.Branch.ShouldBe(branch);
        back.StrayOffsets.ShouldBe(branch is null ? 0 : 4);
    }

    [Theory]
    [InlineData("delete", true, "t.diverged")]
    [InlineData("compact", false, "t.diverged")]
    [InlineData("compact", true, null)]
    public async Task Only_compaction_after_a_takeover_explains_a_gap_in_the_place_of_a_committed_record(
        string policy, bool isPlanned, string? branch)
    {
        await WriteAsync(policy);
        await (isPlanned ? ClaimAsync() : Task.CompletedTask);
        Source.Show(0, 5, At(4));

        (await FailBackAsync()).Branch.ShouldBe(branch);
    }

    [Fact]
    public async Task Gap_at_the_log_start_is_not_beyond_the_retention()
    {
        byte[] recent = EngineRig.Batch(["v"], timestamp: Clock.GetUtcNow().ToUnixTimeMilliseconds());
        RecordBatchStamp.SetOffset(recent, 5, 0);
        Set(("retention.ms", "3600000"));
        Source.Show(0, 6, recent);
        await CreateAsync();
        await UntilAsync(m => m.Partitions[0].Offset == 6);

        MirrorInfo promoted = await PromoteAsync();

        promoted.Warnings.ShouldNotContain(warning => warning.Contains("retention"));
    }

    [Fact]
    public async Task Mirror_that_has_copied_nothing_since_its_failback_notices_another_history()
    {
        await WriteAsync();
        byte[] gap = new byte[RecordBatchLayout.Records];
        RecordBatchRewriter.WriteEmpty(gap, baseOffset: 1, offsets: 3, leaderEpoch: 0);
        Source.Show(0, 4, At(0, "committed"), gap);
        (await FailBackAsync()).Branch.ShouldBeNull();

        await Rig.RestartAsync(() => Task.Run(() => Show(0, 6, "other")));

        await UntilAsync(m => m.State == MirroringState.Diverged);
        Rig.Status(Topic).LogEndOffset.ShouldBe(4);
    }

    private Task<MirrorRestartInfo> FailBackAsync() => Mirrors.FailBackAsync(new MirrorRequest("east") { Topic = "t" }, _ => Task.CompletedTask, Ct);

    private async Task WriteAsync(string policy = "delete")
    {
        await Rig.Broker.TopicAdmin.CreateAsync("t", 1, Durability.Object, TopicConfig.Default, Ct);
        Set((TopicConfig.SealedName, "false"), (LinkFacts.MirrorOf, $"{Topic.Id}"), (LinkFacts.PromotedOffsets, "0:4:-1"), ("cleanup.policy", policy));
        TopicPartition partition = new(Topic.Id, 0);
        foreach (string id in (string[])["committed", "aborted"])
        {
            ProducerIdentity producer = await Rig.Broker.Transactions.InitAsync(id, TimeSpan.FromMinutes(5), null, Ct);
            await Rig.Broker.Transactions.AddPartitionsAsync(id, producer, [partition], Ct);
            byte[] batch = TestBatch.Transactional(id, producer.Id, producer.Epoch);
            AppendResult result = await Rig.Broker.AppendBatch(partition, batch, Acks.All, new TransactionClaim(id, false));
            result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
            await Rig.Broker.Transactions.EndAsync(id, producer, id == "committed", bumpsEpoch: false, Ct);
            await Eventually.TrueAsync(() => Rig.Status(Topic).HighWatermark == result.BaseOffset + 2);
        }
    }
}
