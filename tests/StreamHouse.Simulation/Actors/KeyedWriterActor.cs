using System.Text;
using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Network;
using Identity = StreamHouse.Contracts.Transactions.ProducerIdentity;

namespace StreamHouse.Simulation.Actors;

/// <summary>Writes values and tombstones for a few keys, one batch at a time. A transactional writer aborts some of its transactions.</summary>
/// <param name="world">The world.</param>
/// <param name="model">Learns of the acknowledged records.</param>
/// <param name="name">Name of the actor, and its transactional id.</param>
/// <param name="partition">The partition.</param>
/// <param name="producerId">The id of an idempotent writer. Null for a transactional one.</param>
internal sealed class KeyedWriterActor(SimWorld world, CompactionModel model, string name, TopicPartition partition, long? producerId)
    : Actor(world, name)
{
    private const int Keys = 60;
    private const int AttemptsInTransaction = 12;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private int _values;

    /// <summary>The last acknowledged batch of an idempotent writer, with its offset.</summary>
    public (byte[] Batch, long Offset)? Last { get; private set; }

    protected override async Task RunAsync()
    {
        int sequence = 0;
        while (!Finishing || (producerId is not null && Last is null))
        {
            if (producerId is { } id)
            {
                sequence += await SendAsync(new Identity(id, 0), sequence, int.MaxValue);
            }
            else
            {
                await TransactAsync();
            }
            await PauseAsync(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(Random.Chance(0.1) ? 15 : 0.5));
        }
    }

    private static async Task<AppendResult> AppendAsync(LocalBroker broker, TopicPartition partition, byte[] batch, TransactionClaim? claim)
    {
        SharedBuffer buffer = broker.Buffers.Rent(batch.Length);
        batch.CopyTo(buffer.Span);
        Task<AppendResult> answer =
            broker.Partitions.Append(new AppendRequest(partition, new BufferSlice(buffer, 0, batch.Length), Acks.All) { Transaction = claim });
        buffer.Release();
        AppendResult result = await answer;
        return result.Error == BrokerErrorCode.None ? result : throw new BrokerException(result.Error, result.Message ?? "");
    }

    private async Task TransactAsync()
    {
        try
        {
            Identity me = await CallAsync(b => b.Transactions.InitAsync(Name, 3 * Timeout, null, default), AttemptsInTransaction);
            await CallAsync(
                async b =>
                {
                    await b.Transactions.AddPartitionsAsync(Name, me, [partition], default);
                    return true;
                },
                AttemptsInTransaction);
            for (int sequence = 0; sequence == 0 || Random.Chance(0.5);)
            {
                sequence += await SendAsync(me, sequence, AttemptsInTransaction);
                await PauseAsync(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(4));
            }
            bool commits = Random.Chance(0.6);
            await CallAsync(b => b.Transactions.EndAsync(Name, me, commits, bumpsEpoch: false, default), AttemptsInTransaction);
        }
        catch (Exception e) when (e is BrokerException or SimNetworkException)
        {
            // The next transaction, or the timeout, ends this one. The model learns the outcome from the log.
        }
    }

    // Returns the number of records.
    private async Task<int> SendAsync(Identity me, int sequence, int attempts)
    {
        using RecordBatchBuilder builder = new();
        for (int i = Random.Between(1, 8); i > 0; i--)
        {
            OptionalBytes value = Random.Chance(0.25) ? default : new OptionalBytes(Encoding.UTF8.GetBytes($"{Name}.{_values++}".PadRight(200)));
            builder.Add(Process.Clock.GetUtcNow().ToUnixTimeMilliseconds() - i, Encoding.UTF8.GetBytes($"key{Random.Next(Keys)}"), value);
        }
        byte[] batch = builder.Build(new RecordBatchOptions
        {
            ProducerId = me.Id, ProducerEpoch = me.Epoch, BaseSequence = sequence, IsTransactional = producerId is null,
            Codec = Random.Chance(0.2) ? CompressionCodec.Snappy : CompressionCodec.None,
        }).ToArray();
        TransactionClaim? claim = producerId is null ? new TransactionClaim(Name, AddsPartition: false) : null;
        AppendResult result = await CallAsync(b => AppendAsync(b, partition, batch, claim), attempts);
        KeyedRecord.Read(batch, result.BaseOffset).Records.ForEach(model.Acknowledged);
        Last = (batch, result.BaseOffset);
        return builder.Count;
    }

    private async Task<T> CallAsync<T>(Func<LocalBroker, Task<T>> call, int attempts)
    {
        while (true)
        {
            try
            {
                T result = await Link.Connection.CallAsync(call, Timeout);
                Link.Succeeded();
                return result;
            }
            catch (Exception e) when ((ClientLink.IsFailure(e) || e is BrokerException { Code: BrokerErrorCode.UnknownTopic }) && --attempts > 0)
            {
                await Link.AfterFailureAsync();
            }
        }
    }
}
