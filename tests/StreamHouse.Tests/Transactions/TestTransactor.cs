using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Records;
using StreamHouse.Tests.Compaction;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Transactions;

/// <summary>A producer of transaction version 2 that calls an engine directly.</summary>
internal sealed class TestTransactor(Func<LocalBroker> broker, string id)
{
    private readonly Dictionary<TopicPartition, int> _sequences = [];

    public ProducerIdentity Producer { get; private set; }

    public async Task<TestTransactor> InitAsync()
    {
        Producer = await broker().Transactions.InitAsync(id, TimeSpan.FromMinutes(5), null, default);
        _sequences.Clear();
        return this;
    }

    /// <summary>Appends one batch, written as for <see cref="CompactionRig.Batch"/>, and returns its offset.</summary>
    public async Task<long> SendAsync(TopicPartition partition, string records = "k=v")
    {
        int sequence = _sequences.GetValueOrDefault(partition);
        byte[] batch = CompactionRig.Batch(records, new RecordBatchOptions
        {
            ProducerId = Producer.Id, ProducerEpoch = Producer.Epoch, BaseSequence = sequence, IsTransactional = true,
        });
        AppendResult result = await broker().AppendBatch(partition, batch, Acks.All, new TransactionClaim(id, true));
        result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
        _sequences[partition] = sequence + result.RecordCount;
        return result.BaseOffset;
    }

    /// <summary>Adds a partition without records, so that it gets only a marker.</summary>
    public Task AddAsync(TopicPartition partition) => broker().Transactions.AddPartitionsAsync(id, Producer, [partition], default);

    public async Task EndAsync(bool commits)
    {
        Producer = await broker().Transactions.EndAsync(id, Producer, commits, bumpsEpoch: true, default);
        _sequences.Clear();
    }
}
