using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Offsets;

/// <summary>
/// Finds offsets by timestamp, or by a special value for a position in the log. For a reader of committed records, the log ends at the last
/// stable offset.
/// </summary>
internal sealed class ListOffsetsHandler(IBroker broker, KafkaOptions options, TimeProvider clock)
    : IKafkaHandler<ListOffsetsRequest, ListOffsetsResponse>
{
    // The replica id with which tools ask a follower.
    private const int DebuggingReplica = -2;

    private const sbyte ReadCommitted = 1;
    private const long FirstPendingUpload = -6;

    private readonly PromisedEnds _promises = new(broker, clock);

    public async ValueTask<ListOffsetsResponse> HandleAsync(ListOffsetsRequest request, KafkaCall call)
    {
        List<Question> questions = [];
        Dictionary<(string Topic, int Partition), int> places = [];
        foreach (ListOffsetsRequest.Topic asked in request.Topics)
        {
            (TopicDescription? topic, KafkaErrorCode error) = broker.Find(asked.Name, call.Caller, RightTo.ListOffsets);
            foreach (ListOffsetsRequest.Partition partition in asked.Partitions)
            {
                if (places.TryAdd((asked.Name, partition.PartitionIndex), questions.Count))
                {
                    questions.Add(
                        new Question(asked.Name, topic?.Id, error, partition.PartitionIndex, partition.Timestamp, partition.CurrentLeaderEpoch));
                    continue;
                }

                // As in Kafka: an error instead of an answer to one of the questions.
                int place = places[(asked.Name, partition.PartitionIndex)];
                questions[place] = questions[place] with { IsRepeated = true };
            }
        }
        OffsetPatience patience = new();
        ListOffsetsResponse.Partition[] found = await PartitionQuestions.AnswerAsync(
            questions, q => FindAsync(q, request, patience, call), call.Client.Closed);
        await KeepPromisesAsync(questions, found, call);
        NoteStarts(questions, found, call.Client);
        return new ListOffsetsResponse
        {
            Topics = [.. questions.Zip(found).GroupBy(a => a.First.Name, a => a.Second).Select(t => new ListOffsetsResponse.Topic
            {
                Name = t.Key, Partitions = [.. t],
            })],
        };
    }

    public ListOffsetsResponse Refuse(ListOffsetsRequest request, KafkaErrorCode error, string message) => new()
    {
        Topics = [.. request.Topics.Select(t => new ListOffsetsResponse.Topic
        {
            Name = t.Name, Partitions = [.. t.Partitions.Select(p => Failed(p.PartitionIndex, error))],
        })],
    };

    private static ListOffsetsResponse.Partition Failed(int partition, KafkaErrorCode error) =>
        new() { PartitionIndex = partition, ErrorCode = error };

    private void NoteStarts(List<Question> questions, ListOffsetsResponse.Partition[] found, KafkaClient client)
    {
        foreach ((Question asked, ListOffsetsResponse.Partition answer) in questions.Zip(found))
        {
            if (asked.Topic is not { } topic || answer.ErrorCode != KafkaErrorCode.None || answer.Offset < 0)
            {
                continue;
            }

            // franz-go fetches on another connection, but it asks only for the offset that it needs.
            if (client.IsFranzGo)
            {
                broker.SplitClients?.NoteStart(new TopicPartition(topic, asked.Partition), client.Id ?? "", answer.Offset);
            }
            else
            {
                client.Asked.Add(new TopicPartition(topic, asked.Partition));
            }
        }
    }

    // A member that resets to the start needs no promise, so its question counts too.
    private async ValueTask KeepPromisesAsync(List<Question> questions, ListOffsetsResponse.Partition[] found, KafkaCall call)
    {
        Dictionary<TopicPartition, int> places = [];
        for (int i = 0; i < found.Length; i++)
        {
            if (questions[i] is { Timestamp: -1 or -2, Topic: { } topic } asked && found[i].ErrorCode == KafkaErrorCode.None
                && broker.Topics.Find(topic)?.Splits?.Of(asked.Partition) is not null)
            {
                places[new TopicPartition(topic, asked.Partition)] = i;
            }
        }
        try
        {
            // kafka-go asks with version 1, first for the start and then for the end, whichever it needs.
            bool asksAgain = call.Version <= 1 && questions is [{ Timestamp: -2 }];
            SeenPromises seen = call.Client.Promises;
            foreach ((TopicPartition child, List<Promise> promises) in await _promises.AskAsync([.. places.Keys], call.ClientId, seen.IsNews))
            {
                (int at, long end) = (places[child], promises[^1].End);
                if (questions[at].Timestamp == -1 && end < found[at].Offset)
                {
                    found[at].Offset = Math.Max(end, (await broker.Partitions.ReadAsync([child], CancellationToken.None))[0].LogStartOffset);
                }
                seen.Note(child, found[at].Offset, asksAgain ? [] : promises, promises[0].Origin == call.Client.Origin ? promises[0] : null);
            }
        }
        catch (BrokerException e)
        {
            foreach ((TopicPartition child, int at) in places)
            {
                found[at] = Failed(child.Partition, KafkaErrors.OfOffsetSearch(e.Code));
            }
        }
    }

    private async ValueTask<ListOffsetsResponse.Partition> FindAsync(
        Question asked, ListOffsetsRequest request, OffsetPatience patience, KafkaCall call)
    {
        if (asked.TopicError == KafkaErrorCode.TopicAuthorizationFailed)
        {
            return Failed(asked.Partition, asked.TopicError);
        }
        if (asked.IsRepeated)
        {
            return Failed(asked.Partition, KafkaErrorCode.InvalidRequest);
        }
        if (QueryOf(asked.Timestamp, call.Version) is not { } query)
        {
            return Failed(asked.Partition, KafkaErrorCode.UnsupportedVersion);
        }
        if (asked.Topic is not { } topic)
        {
            return Failed(asked.Partition, asked.TopicError);
        }
        try
        {
            TopicPartition partition = new(topic, asked.Partition);
            bool asksReplica = request.ReplicaId == DebuggingReplica && broker.Cluster.View.HasReplica(partition, options.NodeId);
            bool isReadCommitted = request.IsolationLevel == ReadCommitted && !asksReplica;
            query = isReadCommitted && query == OffsetQuery.Latest ? OffsetQuery.LatestStable : query;
            LeaderEpochs.Check(asked.CurrentLeaderEpoch, broker, partition);
            OffsetResult found = await (asksReplica
                ? broker.Partitions.FindOffsetAsFollowerAsync(partition, query, asked.Timestamp, patience, call.Client.Closed)
                : broker.Partitions.FindOffsetAsync(partition, query, asked.Timestamp, ReadConsistency.Strong, patience, call.Client.Closed));
            if (isReadCommitted && query is OffsetQuery.ByTimestamp or OffsetQuery.MaxTimestamp
                && found.Offset >= broker.Partitions.Describe(partition).LastStableOffset)
            {
                found = new OffsetResult(-1, -1, -1);
            }
            return new ListOffsetsResponse.Partition
            {
                PartitionIndex = asked.Partition,
                Offset = asked.Timestamp == FirstPendingUpload && found.Offset >= 0 ? found.Offset + 1 : found.Offset,
                Timestamp = found.TimestampMs,
                LeaderEpoch = (int)found.LeaderEpoch,
            };
        }
        catch (BrokerException e)
        {
            return Failed(asked.Partition, KafkaErrors.OfOffsetSearch(e.Code));
        }
    }

    // Each special value was added in a certain version. Returns null if the request's version does not have it.
    private static OffsetQuery? QueryOf(long timestamp, short version) => timestamp switch
    {
        >= 0 => OffsetQuery.ByTimestamp,
        -1 => OffsetQuery.Latest,
        -2 => OffsetQuery.Earliest,
        -3 when version >= 7 => OffsetQuery.MaxTimestamp,
        -4 when version >= 8 => OffsetQuery.EarliestUntiered,
        -5 when version >= 9 => OffsetQuery.LatestTiered,
        FirstPendingUpload when version >= 11 => OffsetQuery.LatestTiered,
        _ => null,
    };

    private readonly record struct Question(
        string Name, TopicId? Topic, KafkaErrorCode TopicError, int Partition, long Timestamp, int CurrentLeaderEpoch, bool IsRepeated = false);
}
