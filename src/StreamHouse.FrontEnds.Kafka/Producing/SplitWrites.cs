using System.Net;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.Records;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Kafka.Producing;

/// <summary>Decides when a batch for a split topic is refused as a notice, and when it waits. Thread-safe.</summary>
internal sealed class SplitWrites(IBroker broker, TimeProvider clock)
{
    private const int ToldMax = 100_000;

    // franz-go keeps its metadata for five minutes by default.
    private static readonly TimeSpan CachedTime = TimeSpan.FromMinutes(10);

    // The franz-go producers that have got a refusal.
    private readonly HashSet<Producer> _told = [];
    private volatile bool _hasTold;

    /// <summary>Whether the keys of a batch may be read here, which can take long.</summary>
    public bool MayTakeLong(KafkaClient client, TopicDescription topic) =>
        topic.Splits is { } splits && (splits.IsSplitting || client.Held?.IsHolding == true || MayBeCached(client, splits));

    /// <summary>
    /// Whether the client must read the metadata before it writes. That lasts for the connection. The split then waits for the batch's retry.
    /// </summary>
    public bool MustTell(KafkaClient client, TopicDescription topic, int partition, ReadOnlySpan<byte> batch)
    {
        bool isOutdated = !client.Topics.TryWrite(topic);
        if (topic.Splits is not { } splits || batch.Length < RecordBatchLayout.Records)
        {
            return isOutdated;
        }
        Producer producer = ProducerOf(client, topic, batch);
        bool isCached = client.IsFranzGo && MayBeCached(client, splits);

        // On a new connection only the keys show old metadata. The retry has the same keys, so each producer is told once.
        if (isCached && (isOutdated || HasMovedKey(topic, partition, batch)) && TryTell(producer))
        {
            isOutdated = true;
            client.Topics.NoteMovedKey();
        }
        if (isOutdated && (splits.IsSplitting || isCached))
        {
            bool isPassedOn = isCached && !ProducedBatch.IsTransactional(batch);
            _ = broker.SplitClients?.AwaitRetryAsync(new TopicPartition(topic.Id, partition), producer.Id, isPassedOn);
        }
        return isOutdated;
    }

    /// <summary>Passes a batch of a split topic to the broker, after a wait if its partition is closed, or if a late batch precedes it.</summary>
    public Task<AppendResult> Append(KafkaClient client, CheckedProduce produce, int partition, BufferSlice batch, Acks acks, int timeoutMs)
    {
        // franz-go retries a batch in the partition that it chose first, whatever it learns meanwhile.
        TopicDescription topic = produce.Topic!;
        bool isCached = MayBeCached(client, topic.Splits!) && (client.IsFranzGo || WasTold(client, topic, batch.Span));
        bool isLate = isCached && !ProducedBatch.IsTransactional(batch.Span) && HasMovedKey(topic, partition, batch.Span);
        return isLate || client.Late?.HoldsUp(topic, partition) == true
            ? AppendInTurn(client, produce, partition, batch, acks, timeoutMs, isLate)
            : AppendNow(client, produce, partition, batch, acks, timeoutMs);
    }

    private Task<AppendResult> AppendInTurn(
        KafkaClient client, CheckedProduce produce, int partition, BufferSlice batch, Acks acks, int timeoutMs, bool isLate)
    {
        client.Held ??= new HeldBatches(broker.Topics, clock, client.Ending);
        client.Late ??= new LateBatches(client.Topics);
        if (isLate)
        {
            client.Held.NoteMovedKey();
        }
        return client.Late.AppendAsync(produce.Topic!, partition, batch, isLate, () =>
            isLate ? produce.AppendLate(partition, batch, acks) : AppendNow(client, produce, partition, batch, acks, timeoutMs));
    }

    private Task<AppendResult> AppendNow(KafkaClient client, CheckedProduce produce, int partition, BufferSlice batch, Acks acks, int timeoutMs)
    {
        TopicDescription topic = produce.Topic!;
        PartitionSplit? split = topic.Splits!.Of(partition);
        if (split is not { IsOpen: false } && topic.Splits.IsSplitting && client.Held is { } held && HasMovedKey(topic, partition, batch.Span))
        {
            held.NoteMovedKey();
        }
        return split is { IsOpen: false } || (split is not null && client.Held?.IsHolding == true)
            ? Hold(client, produce, partition, batch, acks, timeoutMs) : produce.Append(partition, batch, acks);
    }

    private Task<AppendResult> Hold(KafkaClient client, CheckedProduce produce, int partition, BufferSlice batch, Acks acks, int timeoutMs)
    {
        batch.Owner.Retain();
        client.Held ??= new HeldBatches(broker.Topics, clock, client.Ending);
        return client.Held.Append(new TopicPartition(produce.Topic!.Id, partition), TimeSpan.FromMilliseconds(timeoutMs), acks != Acks.None, () =>
        {
            try
            {
                return produce.Append(partition, batch, acks);
            }
            finally
            {
                batch.Owner.Release();
            }
        });
    }

    private static Producer ProducerOf(KafkaClient client, TopicDescription topic, ReadOnlySpan<byte> batch) =>
        new(client.Remote.Address, Math.Max(-1, new RecordBatchView(batch).ProducerId), topic.Id, topic.Partitions);

    // A producer that was told may come back on a connection on which it does not name its library.
    private bool MayBeCached(KafkaClient client, TopicSplits splits) =>
        (client.IsFranzGo || (client.Software is null && _hasTold)) && clock.GetUtcNow() - splits.Children[^1].StartedAt < CachedTime;

    private bool TryTell(Producer producer)
    {
        lock (_told)
        {
            if (_told.Count >= ToldMax)
            {
                _told.Clear();
            }
            _hasTold = true;
            return _told.Add(producer);
        }
    }

    private bool WasTold(KafkaClient client, TopicDescription topic, ReadOnlySpan<byte> batch)
    {
        lock (_told)
        {
            return batch.Length >= RecordBatchLayout.Records && _told.Contains(ProducerOf(client, topic, batch));
        }
    }

    // The broker refuses a damaged batch later.
    private bool HasMovedKey(TopicDescription topic, int partition, ReadOnlySpan<byte> batch)
    {
        if (partition >= topic.Partitions / 2)
        {
            return false;
        }
        using RecordBatchReader reader = ServerReaders.UpTo(broker.Server.Limits.DecompressedBatchBytesMax);
        if (reader.TryOpen(batch, out RecordReader records) != RecordBatchError.None)
        {
            return false;
        }
        while (records.Read())
        {
            if (topic.Splits!.HomeOf(records.Current, partition) != partition)
            {
                return true;
            }
        }
        return false;
    }

    private readonly record struct Producer(IPAddress Address, long Id, TopicId Topic, int Partitions);
}
