using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.Kafka;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Rights;
using Request = StreamHouse.Kafka.Messages.ShareFetchRequest;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>Settles records of a share session, and takes further ones in the same commit.</summary>
internal sealed class ShareFetchHandler(IBroker broker, ShareSessions sessions, BrokerDirectory directory, FetchMemory memory, KafkaOptions options)
    : IKafkaHandler<Request, ShareFetchAnswer>
{
    private const sbyte StrictMode = 1;

    public async ValueTask<ShareFetchAnswer> HandleAsync(Request request, KafkaCall call)
    {
        // A connection runs one fetch at a time, so a client that reads no responses cannot fill the server's memory.
        Task turn = call.Client.WaitForTurn() is { IsCompleted: false } earlier ? earlier : call.Client.FetchTurn;
        ShareFetchAnswer answer = new(new());
        call.Client.FetchTurn = answer.Sent;
        try
        {
            await turn;
            await ServeAsync(request, answer, call);
            return answer;
        }
        catch
        {
            answer.Dispose();
            throw;
        }
    }

    public ShareFetchAnswer Refuse(Request request, KafkaErrorCode error, string message) => new(new() { ErrorCode = error, ErrorMessage = message });

    private static IEnumerable<AcknowledgedRange> RangesOf(Request.Partition partition) =>
        partition.AcknowledgementBatches.Select(b => new AcknowledgedRange(b.FirstOffset, b.LastOffset, b.AcknowledgeTypes));

    private static void Check(Request request, Request.Partition[] named, bool acknowledges)
    {
        ShareChecks.RequireFew(
            named.Length + request.ForgottenTopicsData.Sum(t => (long)t.Partitions.Length),
            named.SelectMany(p => p.AcknowledgementBatches).Sum(b => (long)b.AcknowledgeTypes.Length));
        ShareChecks.Require(request.ShareAcquireMode is 0 or StrictMode, "ShareAcquireMode must be 0 or 1.");
        ShareChecks.Require(!acknowledges || request.ShareSessionEpoch != ShareSession.OpenEpoch, "A session cannot open with acknowledgements.");
        ShareChecks.Require(
            request is { IsRenewAck: false } or { MaxWaitMs: 0, MinBytes: 0, MaxBytes: 0, MaxRecords: 0 },
            "With IsRenewAck, the fields MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0.");
    }

    private async Task ServeAsync(Request request, ShareFetchAnswer answer, KafkaCall call)
    {
        ShareChecks.AdmitMember(call.Caller, request.GroupId, request.MemberId);
        Request.Partition[] named = [.. request.Topics.SelectMany(t => t.Partitions)];
        bool acknowledges = Array.Exists(named, p => p.AcknowledgementBatches.Length > 0);
        Check(request, named, acknowledges);
        TopicPartition[] keys = [.. request.Topics.SelectMany(t => t.Partitions, (t, p) => new TopicPartition(new(t.TopicId), p.PartitionIndex))];
        if (!Array.TrueForAll(keys, key => key.Partition < broker.Topics.Find(key.Topic)?.Partitions))
        {
            await broker.ReadTopicsAsync();
        }
        ShareSession session = sessions.Begin(
            request.GroupId, request.MemberId, request.ShareSessionEpoch, call.Client, keys,
            [.. request.ForgottenTopicsData.SelectMany(t => t.Partitions, (t, number) => new TopicPartition(new(t.TopicId), number))]);
        try
        {
            ShareAcknowledgements acks = new(broker, call.Caller, session, request.IsRenewAck);
            acks.Add(acknowledges ? keys.Zip(named.Select(RangesOf)) : []);
            await ExchangeAsync(request, session, acks, answer, call);
        }
        finally
        {
            await sessions.EndAsync(session);
        }
    }

    private async Task ExchangeAsync(Request request, ShareSession session, ShareAcknowledgements acks, ShareFetchAnswer answer, KafkaCall call)
    {
        // A take on a connection that is ending would only use up deliveries.
        bool takes = !request.IsRenewAck && request.ShareSessionEpoch != ShareSession.CloseEpoch && !call.Client.Ending.IsCancellationRequested;
        SharePartition[] fetched = takes ? session.Partitions : [];
        if (Resolve(fetched, answer, call) is { Count: > 0 } wanted)
        {
            TakeTerms terms = new(session.Holder, request.MaxRecords, call.Caller.FitFetch(Math.Clamp(request.MaxBytes, 1, options.FetchBytesMax)))
            {
                IsStrict = request.ShareAcquireMode == StrictMode,
            };
            var wait = TimeSpan.FromMilliseconds(request.MinBytes > 0 ? Math.Clamp(request.MaxWaitMs, 0, options.FetchWaitMax.TotalMilliseconds) : 0);
            answer.Taken = await broker.Queues.TakeAsync(
                new(session.Group, wanted, terms, wait) { Settlements = acks.Settlements, FindsLeaders = true, Budget = memory }, call.Client.Ending);
            foreach (TakenRecords taken in answer.Taken.Partitions)
            {
                _ = taken.Ranges.Count > 0 && session.TakenFrom.TryAdd(taken.Partition, true);
            }

            // The client may have lost a right while it waited.
            call.Caller.Demand(RightTo.UseQueue, session.Group);
            foreach (TakenRecords taken in answer.Taken.Partitions)
            {
                answer.Add(
                    broker.Topics.Find(taken.Partition.Topic) is not { } topic ? new(taken.Partition) { Error = BrokerErrorCode.UnknownTopic }
                    : call.Caller.Check(RightTo.UseQueueOfTopic, topic.Name) ? taken
                    : new(taken.Partition) { Error = BrokerErrorCode.TopicNotAuthorized });
            }
        }
        acks.Complete(answer.Taken?.Settled ?? await broker.Queues.SettleAsync(session.Group, acks.Settlements, call.Client.Closed));
        foreach ((TopicPartition key, PartFailure outcome) in acks.Outcomes)
        {
            (answer[key].AcknowledgeErrorCode, answer[key].AcknowledgeErrorMessage) = outcome;
        }
        answer.Complete(fetched, acks.LockMs);
        if (answer.NeedsLeaders)
        {
            answer.NameLeaders(await directory.ListAsync(call.Client, isFresh: true));
        }
    }

    // Returns the partitions to take from, and adds the errors of the others to the answer.
    private List<TopicPartition> Resolve(SharePartition[] partitions, ShareFetchAnswer answer, in KafkaCall call)
    {
        List<TopicPartition> wanted = new(partitions.Length);
        foreach (SharePartition partition in partitions)
        {
            (TopicDescription? topic, KafkaErrorCode error) = broker.Find(partition.Key.Topic.Value, call.Caller, RightTo.UseQueueOfTopic);
            partition.WasFound |= topic is not null;
            if ((error == KafkaErrorCode.UnknownTopicId && partition.WasFound) || (uint)partition.Key.Partition >= topic?.Partitions)
            {
                answer[partition.Key].ErrorCode = KafkaErrorCode.UnknownTopicOrPartition;
            }
            else if (topic is null || !call.Client.Topics.TryFetch(topic))
            {
                answer[partition.Key].ErrorCode = topic is null ? error : KafkaErrorCode.NotLeaderOrFollower;
            }
            else
            {
                wanted.Add(partition.Key);
            }
        }
        return wanted;
    }
}
