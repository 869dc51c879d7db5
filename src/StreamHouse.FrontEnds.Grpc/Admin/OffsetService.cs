using Google.Protobuf;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Grpc.Consuming;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.FrontEnds.Grpc.Groups;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using GroupOffset = StreamHouse.Rpc.V1.GroupOffset;

namespace StreamHouse.FrontEnds.Grpc.Admin;

/// <summary>Serves the offset methods of <c>streamhouse.v1.AdminService</c>, for partitions and for consumer groups.</summary>
internal sealed class OffsetService(IBroker broker)
{
    public async Task<ListOffsetsResponse> ListOffsetsAsync(ListOffsetsRequest request, CancellationToken ct)
    {
        TopicDescription topic = await broker.LearnPartitionsAsync(await broker.RequireAsync(request.Topic), request.Partitions);
        OffsetQuery query = request.Kind switch
        {
            ListOffsetsRequest.Types.Kind.Earliest => OffsetQuery.Earliest,
            ListOffsetsRequest.Types.Kind.Latest => request.Stable ? OffsetQuery.LatestStable : OffsetQuery.Latest,
            ListOffsetsRequest.Types.Kind.Timestamp => OffsetQuery.ByTimestamp,
            ListOffsetsRequest.Types.Kind.MaxTimestamp => OffsetQuery.MaxTimestamp,
            _ => throw new BrokerException(BrokerErrorCode.InvalidRequest, $"kind has the unknown value {(int)request.Kind}."),
        };
        int[] partitions = request.Partitions.Count > 0 ? [.. request.Partitions] : [.. Enumerable.Range(0, topic.Partitions)];
        ListOffsetsResponse response = new() { Consistency = request.Consistency, TopicId = TopicLookup.BytesOf(topic.Id) };
        foreach (Task<OffsetResult> answer in broker.Partitions.FindOffsets(
            partitions.Select(p => new TopicPartition(topic.Id, p)), query, request.TimestampMs, ConsistencyLevels.FromWire(request.Consistency),
            ct))
        {
            response.Offsets.Add(await ToMessageAsync(topic, partitions[response.Offsets.Count], answer));
        }
        return response;
    }

    private async ValueTask<PartitionOffset> ToMessageAsync(TopicDescription topic, int partition, Task<OffsetResult> answer)
    {
        try
        {
            OffsetResult found = await answer;
            return new PartitionOffset
                { Partition = partition, Offset = found.Offset, TimestampMs = found.TimestampMs, LeaderEpoch = found.LeaderEpoch };
        }
        catch (BrokerException e)
        {
            return new PartitionOffset
            {
                Partition = partition, Offset = -1, TimestampMs = -1, LeaderEpoch = -1,
                Error = BrokerErrors.Detail(broker, e.Code, e.Message, topic.Name, partition),
            };
        }
    }

    public async Task<CommitGroupOffsetsResponse> CommitAsync(CommitGroupOffsetsRequest request, Caller caller, CancellationToken ct)
    {
        ThrowIfEmpty(request.Group);
        await OffsetCommits.LearnTopicsAsync(broker, request.Offsets);
        List<OffsetCommit> offsets = new(request.Offsets.Count);
        foreach (GroupOffset offset in request.Offsets)
        {
            TopicDescription topic = broker.Require(offset.Topic, Guid.Empty);
            if (offset.Partition < 0 || offset.Partition >= topic.Partitions)
            {
                // Check before storing: this method commits all offsets or none.
                throw new BrokerException(BrokerErrorCode.UnknownPartition, $"'{offset.Topic}' has no partition {offset.Partition}.");
            }
            offsets.Add(OffsetCommits.Read(offset, topic.Id));
        }
        IReadOnlyList<BrokerErrorCode> outcomes = await new CheckedBroker(broker, caller).CommitOffsetsAsync(
            request.Group, member: null, offsets, ct);
        for (int i = 0; i < outcomes.Count; i++)
        {
            if (outcomes[i] != BrokerErrorCode.None)
            {
                GroupOffset refused = request.Offsets[i];
                if (outcomes[i] == BrokerErrorCode.UnknownMember)
                {
                    throw new BrokerException(BrokerErrorCode.GroupNotEmpty, GroupErrors.MessageOf(BrokerErrorCode.GroupNotEmpty));
                }
                throw broker.Groups.Refuse(
                    request.Group,
                    outcomes[i],
                    $"The offset of '{refused.Topic}' partition {refused.Partition} was not stored. "
                    + $"{broker.Groups.Explain(request.Group, outcomes[i])}");
            }
        }
        return new CommitGroupOffsetsResponse();
    }

    public async Task<FetchGroupOffsetsResponse> FetchAsync(FetchGroupOffsetsRequest request, Caller caller, CancellationToken ct)
    {
        ThrowIfEmpty(request.Group);
        TopicId? only = request.Topic.Length > 0 ? (await broker.RequireAsync(request.Topic)).Id : null;
        FetchGroupOffsetsResponse response = new() { TopicId = only is { } named ? TopicLookup.BytesOf(named) : ByteString.Empty };
        if (only is null && request.Partitions.Count > 0)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, "The request names partitions but no topic.");
        }
        HashSet<int> missing = [.. request.Partitions];
        bool all = missing.Count == 0;

        // The coordinator returns joined ends only for named partitions. The topic may be one split ahead of this server.
        List<TopicPartition>? ofSplit = only is { } id && broker.Topics.Find(id) is { Splits: not null } split
            ? [.. Enumerable.Range(0, 2 * split.Partitions).Select(p => new TopicPartition(id, p))] : null;
        FetchedOffsets offsets = await FetchedOffsets.ReadAsync(broker, request.Group, ofSplit, request.RequireStable, ct);
        foreach (TopicPartition partition in offsets.Partitions)
        {
            bool asked = (only is null || only == partition.Topic) && (all || missing.Remove(partition.Partition));
            if (asked && broker.Topics.Find(partition.Topic) is { } topic && caller.May(RightTo.FetchOffsetsOfTopic, topic.Name))
            {
                response.Offsets.Add(offsets.ToMessage(topic, partition.Partition));
            }
        }
        response.Offsets.AddRange(missing.Order()
            .Select(p => new GroupOffset { Topic = request.Topic, Partition = p, Offset = -1, LeaderEpoch = -1 }));
        return response;
    }

    private static void ThrowIfEmpty(string group)
    {
        if (group.Length == 0)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, "The request names no group.");
        }
    }
}
