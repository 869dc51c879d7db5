using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.FrontEnds.Kafka.Polling;
using StreamHouse.Kafka;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Threads;
using Request = StreamHouse.Kafka.Messages.ShareFetchRequest;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>Settles records of a share session, and takes further ones in the same commit.</summary>
internal sealed class ShareFetchHandler(IBroker broker, ShareSessions sessions, BrokerDirectory directory, FetchMemory memory, KafkaOptions options)
    : IKafkaHandler<Request, ShareFetchAnswer>
{
    public bool HasShortRequests => true;

    // The change of threads would cost more than a take of few records. The queue leaves the loop itself for all that can be long.
    public bool IsShort(Request request) => request is { MaxRecords: <= TakeRequest.FewRecords, ShareSessionEpoch: > ShareSession.OpenEpoch }
        && sessions.CountPartitions(request.GroupId, request.MemberId) <= TakeRequest.FewPartitions;

    public async ValueTask<ShareFetchAnswer> HandleAsync(Request request, KafkaCall call)
    {
        // A connection runs one fetch at a time, so a client that reads no responses cannot fill the server's memory.
        Task turn = call.Client.WaitForTurn() is { IsCompleted: false } earlier ? earlier : call.Client.FetchTurn;
        ShareFetchAnswer answer = new(new());
        call.Client.FetchTurn = answer.Sent;
        ShareSession? session = null;
        try
        {
            await turn;
            ShareChecks.AdmitMember(call.Caller, request.GroupId, request.MemberId);
            (NamedPartition[] named, TopicPartition[] forgotten, bool acknowledges) = ShareFetchParts.Of(request);
            if (!AreKnown(named))
            {
                await CurrentWork.MayBeLongAsync();
                await broker.ReadTopicsAsync();
            }

            session = sessions.Begin(request.GroupId, request.MemberId, request.ShareSessionEpoch, call.Client, named, forgotten);
            ShareAcknowledgements acks = new(broker, call.Caller, session, request.IsRenewAck, acknowledges ? named : []);
            SharePartition[] fetched = Takes(request, call) ? session.Partitions : [];
            if (Resolve(fetched, answer, call) is { Count: > 0 } wanted)
            {
                EventLoop.Stay();
                answer.Taken = await broker.Queues.TakeAsync(TakeOf(request, session, wanted, acks, call), call.Client.Ending);
                EventLoop.StayNoMore();
                AddRecords(answer.Taken.Partitions, session, answer, call.Caller);
            }

            acks.Complete(answer.Taken?.Settled ?? await broker.Queues.SettleAsync(session.Group, acks.Settlements, call.Client.Closed));
            answer.Complete(fetched, acks);
            if (answer.NeedsLeaders)
            {
                await CurrentWork.MayBeLongAsync();
                answer.NameLeaders(await directory.ListAsync(call.Client, isFresh: true));
            }

            return answer;
        }
        catch
        {
            answer.Dispose();
            throw;
        }
        finally
        {
            await (session is null ? Task.CompletedTask : sessions.EndAsync(session));
        }
    }

    public ShareFetchAnswer Refuse(Request request, KafkaErrorCode error, string message) => new(new() { ErrorCode = error, ErrorMessage = message });

    // A take on a connection that is ending would only use up deliveries.
    private static bool Takes(Request request, in KafkaCall call) =>
        !request.IsRenewAck && request.ShareSessionEpoch != ShareSession.CloseEpoch && !call.Client.Ending.IsCancellationRequested;

    private bool AreKnown(NamedPartition[] named)
    {
        foreach ((TopicPartition key, _) in named)
        {
            if (!(key.Partition < broker.Topics.Find(key.Topic)?.Partitions))
            {
                return false;
            }
        }

        return true;
    }

    private TakeRequest TakeOf(Request request, ShareSession session, List<TopicPartition> wanted, ShareAcknowledgements acks, in KafkaCall call)
    {
        TakeTerms terms = new(session.Holder, request.MaxRecords, call.Caller.FitFetch(Math.Clamp(request.MaxBytes, 1, options.FetchBytesMax)))
        {
            IsStrict = request.ShareAcquireMode == ShareFetchParts.StrictMode,
            FetchesAhead = true,
        };
        var wait = TimeSpan.FromMilliseconds(request.MinBytes > 0 ? Math.Clamp(request.MaxWaitMs, 0, options.FetchWaitMax.TotalMilliseconds) : 0);
        return new TakeRequest(session.Group, wanted, terms, wait) { Settlements = acks.Settlements, FindsLeaders = true, Budget = memory };
    }

    private void AddRecords(IReadOnlyList<TakenRecords> all, ShareSession session, ShareFetchAnswer answer, Caller caller)
    {
        // The client may have lost a right while it waited.
        for (int i = 0; i < all.Count; i++)
        {
            TakenRecords taken = all[i];

            // A take that timed out may have locked records.
            if (taken.Ranges.Count > 0 || taken.Error == BrokerErrorCode.TimedOut)
            {
                session.TakenFrom.GetOrAdd(taken.Partition, true);
            }

            answer.Add(
                broker.Topics.Find(taken.Partition.Topic) is not { } topic ? new(taken.Partition) { Error = BrokerErrorCode.UnknownTopic }
                : caller.Check(RightTo.UseQueueOfTopic, topic.Name) ? taken
                : new(taken.Partition) { Error = BrokerErrorCode.TopicNotAuthorized });
        }

        caller.Demand(RightTo.UseQueue, session.Group);
    }

    // Returns the partitions to take from, and adds the errors of the others to the answer.
    private List<TopicPartition> Resolve(SharePartition[] partitions, ShareFetchAnswer answer, in KafkaCall call)
    {
        List<TopicPartition> wanted = new(partitions.Length);
        (TopicDescription? topic, KafkaErrorCode error) = (null, KafkaErrorCode.None);
        foreach (SharePartition partition in partitions)
        {
            if (topic is null || topic.Id != partition.Key.Topic)
            {
                (topic, error) = broker.Find(partition.Key.Topic.Value, call.Caller, RightTo.UseQueueOfTopic);
            }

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
