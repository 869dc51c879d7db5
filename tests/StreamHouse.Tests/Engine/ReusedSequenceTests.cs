using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Records;
using StreamHouse.Tests.Compaction;

namespace StreamHouse.Tests.Engine;

/// <summary>A producer aborts a batch whose response was lost, and gives its sequence to new records.</summary>
public sealed class ReusedSequenceTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_batch_is_no_duplicate_of_one_in_an_earlier_transaction(bool crashes)
    {
        CancellationToken ct = TestContext.Current.CancellationToken;
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicPartition partition = new((await rig.CreateTopicAsync()).Id, 0);
        ProducerIdentity producer = await rig.Broker.Transactions.InitAsync("x", TimeSpan.FromMinutes(5), null, ct);
        (await SendAsync(0)).BaseOffset.ShouldBe(0);
        await (crashes ? rig.CrashAsync() : Task.CompletedTask);
        (await SendAsync(0)).BaseOffset.ShouldBe(0);

        await rig.Broker.Transactions.EndAsync("x", producer, false, false, ct);

        (await SendAsync(0)).Error.ShouldBe(BrokerErrorCode.OutOfOrderSequence);
        (await SendAsync(1)).BaseOffset.ShouldBe(2);
        (await SendAsync(0)).Error.ShouldBe(BrokerErrorCode.OutOfOrderSequence);
        (await SendAsync(1)).BaseOffset.ShouldBe(2);

        async Task<AppendResult> SendAsync(int sequence)
        {
            await rig.Broker.Transactions.AddPartitionsAsync("x", producer, [partition], ct);
            byte[] batch = CompactionRig.Batch("k=v", new RecordBatchOptions
            {
                ProducerId = producer.Id,
                ProducerEpoch = producer.Epoch,
                BaseSequence = sequence,
                IsTransactional = true,
            });
            BufferSlice slice = new(rig.Broker.Buffers.Rent(batch.Length), 0, batch.Length);
            batch.CopyTo(slice.Span);
            AppendResult result = await rig.Broker.Partitions.Append(new(partition, slice, Acks.All) { Transaction = new("x", false) });
            slice.Owner.Release();
            return result;
        }
    }
}
