using Google.Protobuf;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Messages;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using GroupOffset = StreamHouse.Rpc.V1.GroupOffset;
using State = StreamHouse.Contracts.Groups.GroupState;

namespace StreamHouse.FrontEnds.Grpc.Groups;

/// <summary>Serves the part of <c>streamhouse.v1.GroupService</c> for committed offsets and administration.</summary>
internal sealed class GroupOffsetService(IBroker broker)
{
    public async Task<CommitOffsetsResponse> CommitAsync(CommitOffsetsRequest request, Caller caller, CancellationToken ct)
    {
        GroupName.ThrowIfInvalid(request.Group);
        await OffsetCommits.LearnTopicsAsync(broker, request.Offsets);
        List<OffsetCommit> commits = new(request.Offsets.Count);
        foreach (GroupOffset offset in request.Offsets)
        {
            // An unknown topic gets an empty id, so that only its own offsets are refused.
            TopicId topic = OffsetCommits.FindTopic(broker, offset);
            commits.Add(OffsetCommits.Read(offset, topic));
        }
        MemberIdentity? member = request.Member is null ? null : GroupService.IdentityOf(request.Member);
        IReadOnlyList<BrokerErrorCode> outcomes = await new CheckedBroker(broker, caller).CommitOffsetsAsync(request.Group, member, commits, ct);
        CommitOffsetsResponse response = new();
        for (int i = 0; i < outcomes.Count; i++)
        {
            if (outcomes[i] is BrokerErrorCode.None)
            {
                continue;
            }
            if (!IsOfOnePartition(outcomes[i]))
            {
                BrokerErrorCode code = outcomes[i] switch
                {
                    BrokerErrorCode.UnknownMember when member is null => BrokerErrorCode.GroupNotEmpty,
                    // A member rejoins in both cases.
                    BrokerErrorCode.GroupNotFound => BrokerErrorCode.UnknownMember,
                    _ => outcomes[i],
                };
                throw broker.Groups.Refuse(request.Group, code);
            }
            response.Errors.Add(BrokerErrors.Detail(
                broker, outcomes[i], broker.Groups.Explain(request.Group, outcomes[i]), request.Offsets[i].Topic, request.Offsets[i].Partition));
        }
        return response;
    }

    public async Task<DescribeGroupResponse> DescribeAsync(DescribeGroupRequest request, Caller caller, CancellationToken ct)
    {
        GroupDescription group = await broker.Groups.DescribeAsync(request.Group, ct);
        if (group.State == State.Dead)
        {
            throw new BrokerException(BrokerErrorCode.GroupNotFound, $"Group '{request.Group}' does not exist.");
        }
        DescribeGroupResponse response = new()
        {
            Group = group.Group,
            State = StateOf(group.State),
            ProtocolType = group.ProtocolType,
            Protocol = group.Protocol,
            Generation = group.Generation,
            LeaderId = group.LeaderId,
            ServerAssigns = group.Type == GroupType.Consumer,
            Waiting = { (await new CheckedSplits(broker, caller).ListWaitingAsync(group.Group, ct)).Select(AnswerMessages.ToMessage) },
        };
        foreach (StreamHouse.Contracts.Groups.GroupMember member in group.Members)
        {
            response.Members.Add(Describe(member, group.ProtocolType));
        }
        return response;
    }

    public async Task<ListConsumerGroupsResponse> ListAsync(ListConsumerGroupsRequest request, Caller caller, CancellationToken ct)
    {
        GroupFilter filter = GroupFilter.WithoutServices with
        {
            States = request.States.Count == 0 ? null : request.States.Select(StateOf).ToHashSet(),
            ProtocolTypes = request.ProtocolTypes.Count == 0 ? null : request.ProtocolTypes.ToHashSet(StringComparer.Ordinal),
        };
        ListConsumerGroupsResponse response = new() { IsComplete = broker.Server.ForwardsAll };
        foreach (GroupListing group in (await broker.Groups.ListAsync(filter, ct)).Where(g => caller.May(Right.ListGroup, g.Group)))
        {
            response.Groups.Add(new ListConsumerGroupsResponse.Types.Group
            {
                Group_ = group.Group, State = StateOf(group.State), ProtocolType = group.ProtocolType,
            });
        }
        return response;
    }

    public async Task<DeleteGroupResponse> DeleteAsync(DeleteGroupRequest request, Caller caller, CancellationToken ct)
    {
        BrokerErrorCode outcome = (await new CheckedBroker(broker, caller).DeleteGroupsAsync([request.Group], ct))[0];
        return outcome == BrokerErrorCode.None
            ? new DeleteGroupResponse() : throw broker.Groups.Refuse(request.Group, outcome);
    }

    public async Task<DeleteOffsetsResponse> DeleteOffsetsAsync(DeleteOffsetsRequest request, Caller caller, CancellationToken ct)
    {
        await broker.LearnAsync(request.Topics.Select(t => t.Topic));
        List<(TopicDescription Topic, int Partition)> named = PartitionsOf(request.Topics);
        IReadOnlyList<BrokerErrorCode> outcomes = await new CheckedBroker(broker, caller).DeleteOffsetsAsync(
            request.Group, named.ConvertAll(n => new TopicPartition(n.Topic.Id, n.Partition)), ct);
        DeleteOffsetsResponse response = new();
        for (int i = 0; i < outcomes.Count; i++)
        {
            if (outcomes[i] != BrokerErrorCode.None)
            {
                response.Errors.Add(BrokerErrors.Detail(
                    broker, outcomes[i], broker.Groups.Explain(request.Group, outcomes[i]), named[i].Topic.Name, named[i].Partition));
            }
        }
        return response;
    }

    private static Rpc.V1.GroupMember Describe(StreamHouse.Contracts.Groups.GroupMember member, string protocolType)
    {
        Rpc.V1.GroupMember told = new()
        {
            MemberId = member.MemberId,
            ClientId = member.ClientId,
            ClientHost = member.ClientHost,
            Metadata = UnsafeByteOperations.UnsafeWrap(member.Metadata),
            Assignment = UnsafeByteOperations.UnsafeWrap(member.Assignment),
        };
        if (member.InstanceId is { } instance)
        {
            told.InstanceId = instance;
        }
        if (protocolType == ConsumerProtocol.ProtocolType && ConsumerProtocol.ReadAssignment(member.Assignment.Span) is { } assigned)
        {
            foreach ((string topic, List<int> partitions) in assigned)
            {
                told.Assigned.Add(new TopicPartitions { Topic = topic, Partitions = { partitions } });
            }
        }
        return told;
    }

    private List<(TopicDescription Topic, int Partition)> PartitionsOf(IEnumerable<TopicPartitions> topics)
    {
        List<(TopicDescription Topic, int Partition)> partitions = [];
        foreach (TopicPartitions named in topics)
        {
            TopicDescription topic = broker.Require(named.Topic, Guid.Empty);
            foreach (int partition in named.Partitions.Count > 0 ? named.Partitions : Enumerable.Range(0, topic.Partitions))
            {
                if (partition < 0 || partition >= topic.Partitions)
                {
                    throw new BrokerException(BrokerErrorCode.UnknownPartition, $"'{topic.Name}' has no partition {partition}.");
                }
                partitions.Add((topic, partition));
            }
        }
        return partitions;
    }

    private static bool IsOfOnePartition(BrokerErrorCode error) => error is BrokerErrorCode.UnknownTopic or BrokerErrorCode.UnknownPartition
        or BrokerErrorCode.InvalidRequest or BrokerErrorCode.OffsetMetadataTooLarge;

    internal static Rpc.V1.GroupState StateOf(State state) => state switch
    {
        State.Empty => Rpc.V1.GroupState.Empty,
        State.PreparingRebalance => Rpc.V1.GroupState.PreparingRebalance,
        State.CompletingRebalance => Rpc.V1.GroupState.CompletingRebalance,
        State.Stable => Rpc.V1.GroupState.Stable,
        State.Assigning => Rpc.V1.GroupState.Assigning,
        State.Reconciling => Rpc.V1.GroupState.Reconciling,
        State.Dead => Rpc.V1.GroupState.Unspecified,
        _ => throw new ArgumentOutOfRangeException(nameof(state), state, "Not a state of a group."),
    };

    private static State StateOf(Rpc.V1.GroupState state) => state switch
    {
        Rpc.V1.GroupState.Empty => State.Empty,
        Rpc.V1.GroupState.PreparingRebalance => State.PreparingRebalance,
        Rpc.V1.GroupState.CompletingRebalance => State.CompletingRebalance,
        Rpc.V1.GroupState.Stable => State.Stable,
        Rpc.V1.GroupState.Assigning => State.Assigning,
        Rpc.V1.GroupState.Reconciling => State.Reconciling,
        _ => throw new BrokerException(BrokerErrorCode.InvalidRequest, $"states contains {(int)state}, which is not a known group state."),
    };
}
