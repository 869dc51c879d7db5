using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Rights;
using Request = StreamHouse.Kafka.Messages.ConsumerGroupHeartbeatRequest;

namespace StreamHouse.FrontEnds.Kafka.Groups;

/// <summary>Serves the members of the consumer protocol (KIP-848), and finds the topics of their regular expressions.</summary>
internal sealed class ConsumerGroupHeartbeatHandler(IBroker broker, TopicPatterns patterns) : IKafkaHandler<Request, ConsumerGroupHeartbeatResponse>
{
    // Clients of this version or later choose their member id (KIP-1082).
    private const short OwnIdVersion = 1;

    // Decoded lists need several times the memory of the request.
    private const int EntriesMax = 1_000_000;

    public async ValueTask<ConsumerGroupHeartbeatResponse> HandleAsync(Request request, KafkaCall call)
    {
        call.Caller.Demand(RightTo.BeGroupMember, request.GroupId);
        foreach (string topic in request.SubscribedTopicNames ?? [])
        {
            call.Caller.Demand(RightTo.SubscribeToTopic, topic);
        }
        MemberHeartbeat heartbeat = Read(request, call);
        await broker.LearnAsync(heartbeat.Topics ?? []);
        MemberHeartbeatResult answer = await SendAsync(heartbeat, heartbeat.Pattern, call);
        if (answer.PatternToMatch is { } pattern)
        {
            answer = await SendAsync(heartbeat, pattern, call);
        }
        if (answer.MemberId is null)
        {
            return Refuse(request, ErrorOf(answer.Error, heartbeat), answer.Message ?? "The member's regular expression has changed. Try again.");
        }
        return new ConsumerGroupHeartbeatResponse
        {
            MemberId = answer.MemberId,
            MemberEpoch = answer.Epoch,
            HeartbeatIntervalMs = (int)answer.Interval.TotalMilliseconds,
            Assignment = answer.Assignment is not { } assigned ? null : new()
            {
                TopicPartitions = [.. assigned.GroupBy(p => p.Topic, p => p.Partition)
                    .Select(t => new ConsumerGroupHeartbeatResponse.Topic { TopicId = t.Key.Value, Partitions = [.. t] })],
            },
        };
    }

    public ConsumerGroupHeartbeatResponse Refuse(Request request, KafkaErrorCode error, string message) =>
        new() { ErrorCode = error, ErrorMessage = message };

    private static MemberHeartbeat Read(Request request, in KafkaCall call)
    {
        if (request.MemberId.Length == 0 && call.Version >= OwnIdVersion)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, "The member id is missing. From version 1, the client chooses it.");
        }
        if (IsBlank(request.GroupId) || IsBlank(request.InstanceId) || IsBlank(request.RackId)
            || (request.MemberId.Length > 0 && IsBlank(request.MemberId)))
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, "The ids of the group, the member, the instance and the rack cannot be blank.");
        }
        if (request.SubscribedTopicNames?.Length > EntriesMax || request.TopicPartitions?.Sum(t => (long)t.Partitions.Length) > EntriesMax)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"A heartbeat can name at most {EntriesMax} topics or partitions.");
        }
        return new MemberHeartbeat
        {
            Group = request.GroupId,
            MemberId = request.MemberId,
            Epoch = request.MemberEpoch,
            InstanceId = request.InstanceId,
            RackId = request.RackId,
            ClientId = call.ClientId ?? "",
            ClientHost = JoinGroupHandler.HostOf(call.Client.Remote),
            RebalanceTimeout = RebalanceTimeoutOf(request),
            Topics = request.SubscribedTopicNames,
            Pattern = request.MemberEpoch < MemberHeartbeat.JoinEpoch ? null : request.SubscribedTopicRegex,
            Assignor = request.ServerAssignor,
            Owned = request.TopicPartitions?.SelectMany(t => t.Partitions.Select(p => new TopicPartition(new TopicId(t.TopicId), p))).ToList(),
        };
    }

    internal static bool IsBlank(string? id) => id is not null && id.All(c => c <= ' ');

    // Kafka demands only that a join has another value than -1. After the join, some clients send 0 for an unchanged timeout.
    private static TimeSpan? RebalanceTimeoutOf(Request request) =>
        request.RebalanceTimeoutMs > 0 || (request.MemberEpoch == MemberHeartbeat.JoinEpoch && request.RebalanceTimeoutMs != -1)
            ? TimeSpan.FromMilliseconds(Math.Max(1, request.RebalanceTimeoutMs)) : null;

    private static KafkaErrorCode ErrorOf(BrokerErrorCode error, MemberHeartbeat heartbeat) => error switch
    {
        // The search for a new pattern has not ended yet, or another request of the member has changed the pattern.
        BrokerErrorCode.None => KafkaErrorCode.CoordinatorLoadInProgress,
        BrokerErrorCode.IllegalGeneration => KafkaErrorCode.FencedMemberEpoch,
        BrokerErrorCode.InconsistentGroupProtocol => KafkaErrorCode.UnsupportedAssignor,
        BrokerErrorCode.FencedInstance when heartbeat.Epoch == MemberHeartbeat.JoinEpoch => KafkaErrorCode.UnreleasedInstanceId,
        _ => KafkaErrors.OfGroup(error),
    };

    private async Task<MemberHeartbeatResult> SendAsync(MemberHeartbeat heartbeat, string? pattern, KafkaCall call)
    {
        if (pattern is { Length: > 0 } && heartbeat.Epoch >= MemberHeartbeat.JoinEpoch)
        {
            // A member must not lose its session while the searches of other clients hold up its own.
            IReadOnlyList<string>? matching = heartbeat.Epoch == MemberHeartbeat.JoinEpoch
                ? await patterns.MatchAsync(pattern, call.Client.Closed) : await patterns.TryMatchSoonAsync(pattern, call.Client.Closed);
            heartbeat = matching is null
                ? heartbeat with { KeepsMatches = true }
                : heartbeat with { Matches = new PatternMatches(pattern, [.. matching.Where(t => call.Caller.May(RightTo.SubscribeToTopic, t))]) };
        }
        return await broker.Groups.MemberHeartbeatAsync(heartbeat, call.Client.Closed);
    }
}
