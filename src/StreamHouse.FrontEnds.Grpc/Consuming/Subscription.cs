using Google.Protobuf;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Reading;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Web;
using FetchRequest = StreamHouse.Contracts.Partitions.FetchRequest;
using ReadConsistency = StreamHouse.Contracts.Partitions.ReadConsistency;

namespace StreamHouse.FrontEnds.Grpc.Consuming;

/// <summary>
/// One open Subscribe call. In a loop it reads all followed partitions with one waiting fetch and sends the records. HTTP/2 flow control pauses the
/// loop while the client does not read; nothing is read ahead.
/// </summary>
internal sealed class Subscription(
    IBroker broker, FrontEndMetrics metrics, TimeProvider clock, ResponseMemory memory, HttpContext call, TopicDescription topic, int bytesMax,
    TimeSpan heartbeat, ResponseBuffer<WithBatches<SubscribeResponse>> responses)
{
    // Grpc:BuffersBytesMax counts smaller responses. Aborting their streams would free too little.
    private const int HeldBytesMin = 64 * 1024;

    private readonly Caller _caller = call.Caller();
    private readonly ByteString _topicId = TopicLookup.BytesOf(topic.Id);
    private readonly List<FetchPartition> _followed = [];
    private readonly List<SubscribeResponse> _errors = [];
    private readonly SubscribedHistories _histories = new(broker.Partitions);
    private bool _followsAll;
    private int _partitionsKnown;
    private ErrorDetail? _lastError;

    /// <summary>Serves the stream until the client cancels it or no partition is left.</summary>
    public async Task RunAsync(SubscribeRequest request, CancellationToken ct)
    {
        await FindStartsAsync(request, ct);
        ColdReader? cold = request.AcceptsColdServers ? new(BoundListener.Grpc) { Zone = ClientZone.Of(call.Request) } : null;
        while (true)
        {
            if (_followed.Count == 0)
            {
                await SendErrorsAsync();
                if (_lastError is null)
                {
                    // All partitions have gone to cold servers.
                    return;
                }
                throw _lastError.ToException();
            }
            if (!await _caller.WaitForQuotaAsync(QuotaKind.FetchedBytes, heartbeat, ct))
            {
                await responses.AddAsync(new(new SubscribeResponse { Heartbeat = true, TopicId = _topicId }, CommittedBatches.None));
                await responses.FlushAsync();
                continue;
            }
            long began = clock.GetTimestamp();
            TimeSpan wait = _errors.Count > 0 ? TimeSpan.Zero : heartbeat;
            FetchRequest next = new([.. _followed], BytesMin: 1, _caller.FitFetch(bytesMax), wait)
            {
                Budget = memory,
                ColdReader = cold,
                Isolation = IsolationLevel.ReadCommitted,
            };
            using FetchResult result = await memory.ReadAsync(new CheckedFetch(broker, _caller), next, ct);
            await _histories.FollowAsync(result, _followed, ct);
            long bytes = result.Partitions.Sum(static p => (long)p.Bytes);
            _caller.Charge(QuotaKind.FetchedBytes, bytes);
            using IDisposable? copy = bytes < HeldBytesMin ? null : memory.Hold(bytes, call);
            bool sent = await SendAsync(result, began);
            if (!sent)
            {
                SubscribeResponse beat = new() { Heartbeat = true, TopicId = _topicId, SplitPartitions = FindSplit()?.Partitions ?? 0 };
                _histories.AddTo(beat);
                await responses.AddAsync(new(beat, CommittedBatches.None));
                FollowNewPartitions();
            }
            else if (_followsAll && FindSplit() is not null)
            {
                // A busy topic has no heartbeats, and half of its keys would be missing.
                FollowNewPartitions();
            }
            result.ReleaseBuffers();
            await responses.FlushAsync();
            ct.ThrowIfCancellationRequested();
        }
    }

    private async ValueTask<bool> SendAsync(FetchResult result, long began)
    {
        bool sent = false;
        SubscribeResponse? redirects = null;
        for (int i = result.Partitions.Count - 1; i >= 0; i--)
        {
            PartitionFetch fetched = result.Partitions[i];
            if (_histories.TryTakeRefusal(fetched.Partition.Partition, out (long? Common, BrokerException? Error) refusal))
            {
                Refuse(_followed[i], refusal.Common, refusal.Error);
                _followed.RemoveAt(i);
            }
            else if (fetched.Error != BrokerErrorCode.None)
            {
                Fail(fetched.Partition.Partition, _followed[i].Offset, ConsumerService.ErrorOf(broker, fetched, topic.Name));
                metrics.FetchAnswered(FrontEnd.Grpc, fetched.Error, clock.GetElapsedTime(began));
                _followed.RemoveAt(i);
            }
            else if (fetched.ColdServer is { } server)
            {
                redirects ??= new SubscribeResponse { Partition = fetched.Partition.Partition, NextOffset = _followed[i].Offset, TopicId = _topicId };
                redirects.ColdServers.Add(fetched.Partition.Partition, server);
                _followed.RemoveAt(i);
            }
            else if (fetched.Bytes > 0)
            {
                CommittedBatches batches = CommittedBatches.Of(fetched, _followed[i].Offset);
                SubscribeResponse delivery = new()
                {
                    Partition = fetched.Partition.Partition,
                    HighWatermark = fetched.HighWatermark,
                    LogStartOffset = fetched.LogStartOffset,
                    NextOffset = batches.NextOffset,
                    LeaderEpoch = fetched.LeaderEpoch,
                    TopicId = _topicId,
                };
                AddSplits(delivery);
                _histories.AddTo(delivery);
                await responses.AddAsync(new(delivery, batches));
                _followed[i] = _followed[i] with { Offset = batches.NextOffset };
                sent = true;
            }
        }
        if (redirects is not null)
        {
            // One message has them all, because a client subscribes again after it.
            _errors.Insert(0, redirects);
        }
        if (sent && _followed.Count > 1)
        {
            // Rotate, so that a busy partition cannot starve the others.
            FetchPartition first = _followed[0];
            _followed.RemoveAt(0);
            _followed.Add(first);
        }
        metrics.FetchAnswered(FrontEnd.Grpc, BrokerErrorCode.None, clock.GetElapsedTime(began));
        return await SendErrorsAsync() || sent;
    }

    private TopicDescription? FindSplit() => broker.Topics.Find(topic.Id) is { Splits: not null } split ? split : null;

    private void AddSplits(SubscribeResponse delivery)
    {
        if (FindSplit() is { } split)
        {
            delivery.SplitPartitions = split.Partitions;
            foreach (PartitionSplit ancestor in split.Splits!.Ancestry(delivery.Partition))
            {
                delivery.Ancestors.Add(new SplitAncestor { Partition = ancestor.Parent, SplitOffset = ancestor.SplitOffset ?? -1 });
            }
        }
    }

    private void Refuse(FetchPartition asked, long? common, BrokerException? failure)
    {
        int partition = asked.Partition.Partition;
        BrokerException error = failure ?? ReadHistory.Stale(topic.Name, asked.Offset, common!.Value);
        Fail(partition, common ?? asked.Offset, BrokerErrors.Detail(broker, error.Code, error.Message, topic.Name, partition), isReplaced: failure is null);
    }

    private void Fail(int partition, long offset, ErrorDetail error, bool isReplaced = false)
    {
        _lastError = error;
        _errors.Add(new SubscribeResponse { Partition = partition, NextOffset = offset, Error = error, TopicId = _topicId, Replaced = isReplaced });
    }

    // Errors follow the records that are there: clients may subscribe again after an error, and would drop the records behind it.
    private async ValueTask<bool> SendErrorsAsync()
    {
        foreach (SubscribeResponse error in _errors)
        {
            await responses.AddAsync(new(error, CommittedBatches.None));
        }
        bool isAny = _errors.Count > 0;
        _errors.Clear();
        return isAny;
    }

    private async Task FindStartsAsync(SubscribeRequest request, CancellationToken ct)
    {
        _followsAll = request.Partitions.Count == 0;
        _partitionsKnown = topic.Partitions;
        if (_followsAll)
        {
            for (int partition = 0; partition < topic.Partitions; partition++)
            {
                await FollowAsync(partition, request.Start, ct);
            }
            return;
        }
        HashSet<int> seen = [];
        foreach (PartitionStart start in request.Partitions)
        {
            if (!seen.Add(start.Partition))
            {
                throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The request names partition {start.Partition} twice.");
            }
            _histories.Expect(start.Partition, start.History);
            await FollowAsync(start.Partition, start.Start ?? request.Start, ct);
        }
    }

    private async Task FollowAsync(int partition, StartPosition? start, CancellationToken ct)
    {
        TopicPartition id = new(topic.Id, partition);
        try
        {
            _followed.Add(new FetchPartition(id, await FindAsync(id, start, ct), bytesMax));
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.NotLeader)
        {
            // The stream still serves the partitions that this server leads.
            Fail(partition, 0, BrokerErrors.Detail(broker, e.Code, e.Message, topic.Name, partition));
        }
    }

    private async ValueTask<long> FindAsync(TopicPartition id, StartPosition? start, CancellationToken ct) => start?.Kind switch
    {
        null or StartPosition.Types.Kind.Offset => start?.Offset ?? 0,
        StartPosition.Types.Kind.Earliest => (await broker.Partitions.FindOffsetAsync(id, OffsetQuery.Earliest, 0, ReadConsistency.Strong, ct)).Offset,
        StartPosition.Types.Kind.Latest =>
            (await broker.Partitions.FindOffsetAsync(id, OffsetQuery.LatestStable, 0, ReadConsistency.Strong, ct)).Offset,
        StartPosition.Types.Kind.Timestamp => await broker.Partitions.FindStartAsync(id, start.TimestampMs, ReadConsistency.Strong, ct),
        _ => throw new BrokerException(BrokerErrorCode.InvalidRequest, $"This server does not know the kind {(int)start.Kind} of start."),
    };

    private void FollowNewPartitions()
    {
        if (_followsAll && broker.Topics.Find(topic.Id) is { } now)
        {
            for (; _partitionsKnown < now.Partitions; _partitionsKnown++)
            {
                _followed.Add(new FetchPartition(new TopicPartition(topic.Id, _partitionsKnown), 0, bytesMax));
            }
        }
    }
}
