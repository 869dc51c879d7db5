using System.Security.Cryptography;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Reading;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.Services.Queues;

/// <summary>Adds a received record to a response. Returns the response's size in bytes so far.</summary>
internal delegate long DeliveryWriter(in Record record, TakenRecords from, string receipt, int deliveries);

/// <summary>How many records a client wants, how long it waits, and how long it locks them.</summary>
internal readonly record struct ReceiveTerms(int RecordsMax, TimeSpan Wait, TimeSpan? Lock);

/// <summary>Receives and settles the records of one queue by receipts, with a caller's rights and quota. It serves one request.</summary>
internal sealed class QueueReceiver(IBroker broker, Caller caller, string group, TopicDescription topic)
{
    private const int StoredBytesMax = 1 << 20;

    // A header of two bytes becomes an object of about this size.
    private const int HeaderBytes = 64;

    /// <summary>A response stays below this size, unless it has only one record. The encoding of its last record may add to that.</summary>
    public int ResponseBytesMax { get; init; } = 16 << 20;

    public async Task<ReceiptFailure?[]> SettleAsync(IReadOnlyList<ReceiptRequest> requests, CancellationToken ct)
    {
        Demand();
        ReceiptBatch receipts = new(group, topic.Id, requests);
        return receipts.ResultsOf(await broker.Queues.SettleAsync(group, receipts.Settlements, ct));
    }

    /// <summary>Settles receipts, and takes records in the same commit. The token ends when the client leaves or the server stops.</summary>
    public async Task<(ReceiptFailure?[] Results, TimeSpan Waited)> ReceiveAsync(
        ReceiveTerms terms, IReadOnlyList<ReceiptRequest> requests, IFetchBudget memory, UnpackedRoom room, DeliveryWriter write,
        CancellationToken ct)
    {
        Demand();
        if (terms.RecordsMax is < 1 or > ReceiptBatch.CountMax || terms.Wait < TimeSpan.Zero)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest, $"A receive takes 1 to {ReceiptBatch.CountMax} records, and its wait must not be negative.");
        }
        ReceiptBatch receipts = new(group, topic.Id, requests);
        long holder = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
        TopicPartition[] partitions = [.. Enumerable.Range(0, topic.Partitions).Select(number => new TopicPartition(topic.Id, number))];
        TakeTerms take = new(holder, terms.RecordsMax, caller.FitFetch(StoredBytesMax)) { Lock = terms.Lock };
        TakeRequest request = new(group, partitions, take, terms.Wait) { Settlements = receipts.Settlements, Budget = memory, FollowsTopic = true };
        using TakeResult result = await TakeAsync(request, ct);
        Sink sink = new(group, holder, ResponseBytesMax, room, write);
        bool isSent = false;
        try
        {
            // The caller may have lost its rights during the wait.
            Demand();
            if (ct.IsCancellationRequested)
            {
                // A client that has left reads no error, but its records must return.
                throw new BrokerException(BrokerErrorCode.ShuttingDown, "The server is shutting down. Retry after its restart.");
            }
            Deliver(result, sink);
            isSent = true;
        }
        finally
        {
            await ReleaseUnsentAsync(result, holder, sink, isSent);
        }
        caller.Charge(QuotaKind.FetchedBytes, sink.Bytes);
        if (sink.Bytes == 0 && room.IsCut)
        {
            // Otherwise the client would spin. The response must still report the settlements.
            result.Dispose();
            await ((Task)room.WaitAsync(ct).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return (receipts.ResultsOf(result.Settled), result.Waited);
    }

    // A leader may learn only from its take that a mirror or a reset has changed the queue. The next take loads the new state.
    private async Task<TakeResult> TakeAsync(TakeRequest request, CancellationToken ct)
    {
        TakeResult result = await broker.Queues.TakeAsync(request, ct);
        bool isStale = result.Partitions.Count > 0 && result.Partitions.All(static taken => taken.Error == BrokerErrorCode.NotLeader);
        if (!isStale || request.Wait > TimeSpan.Zero || request.Settlements.Count > 0)
        {
            return result;
        }
        result.Dispose();
        return await broker.Queues.TakeAsync(request, ct);
    }

    private void Demand()
    {
        caller.ThrowIfEnded();
        caller.Demand(RightTo.UseQueue, group);
        caller.Demand(RightTo.UseQueueOfTopic, topic.Name);
    }

    private void Deliver(TakeResult result, Sink sink)
    {
        using RecordBatchReader reader = ServerReaders.OfLogs(broker.Server.Limits.DecompressedBatchBytesMax);
        foreach (TakenRecords taken in result.Partitions)
        {
            sink.Read(taken, reader);
        }
        // A lasting error of one partition ends the wait. An empty response would hide it, and make the client spin.
        if (sink.Bytes == 0 && result.Partitions.FirstOrDefault(
            p => p.Error != BrokerErrorCode.None && (result.Partitions.Count >= topic.Partitions || !p.Error.IsRetriable())) is { } failed)
        {
            throw new BrokerException(failed.Error, failed.Message ?? $"Partition {failed.Partition.Partition} of '{topic.Name}' cannot be read.");
        }
    }

    // Compressed records can outgrow a response. The rest returns at once, and uses up no delivery.
    private async Task ReleaseUnsentAsync(TakeResult result, long holder, Sink sink, bool isSent)
    {
        List<Settlement> unsent = [];
        foreach (TakenRecords taken in result.Partitions)
        {
            int partition = taken.Partition.Partition;
            long first = isSent ? sink.Ends.GetValueOrDefault(partition) : 0;
            if (taken.ToRelease(holder, first, isUnsent: sink.Reading != partition) is { } settlement)
            {
                unsent.Add(settlement);
            }
        }
        if (unsent.Count > 0)
        {
            await broker.Queues.SettleAsync(group, unsent, CancellationToken.None);
        }
    }

    /// <summary>Passes on the records of the taken ranges, until the response is full.</summary>
    private sealed class Sink(string group, long holder, int bytesMax, UnpackedRoom room, DeliveryWriter write) : IRecordSink
    {
        private TakenRecords _taken = null!;
        private int _range;
        private long _headers;
        private bool _isFull;

        public long Bytes { get; private set; }

        /// <summary>The offset after the last written record of each partition.</summary>
        public Dictionary<int, long> Ends { get; } = [];

        /// <summary>The partition whose records are being written. If that fails, they use up their delivery, so that they die in the end.</summary>
        public int? Reading { get; private set; }

        public void Read(TakenRecords taken, RecordBatchReader reader)
        {
            if (taken.Ranges.Count > 0 && !_isFull && !room.IsCut)
            {
                (_taken, _range, Reading) = (taken, 0, taken.Partition.Partition);
                FetchedRecords.ReadInto(taken.Batches.Span, taken.Partition, new AbortedFilter([]), taken.Ranges[0].First, reader, this, room);
                Reading = null;
            }
        }

        public bool Take(in Record record)
        {
            TakenRange range = _taken.Ranges[_range];
            if (record.Offset >= range.First)
            {
                _headers += record.HeaderCount;
                _isFull = Bytes > 0 && Bytes + record.BodyBytes + (_headers * HeaderBytes) > bytesMax;
                if (_isFull)
                {
                    return false;
                }
                Ends[_taken.Partition.Partition] = record.Offset + 1;
                Bytes = write(record, _taken, new Receipt(_taken.Partition, record.Offset, holder).Format(group), range.Deliveries);
            }
            return record.Offset < range.Last || ++_range < _taken.Ranges.Count;
        }
    }
}
