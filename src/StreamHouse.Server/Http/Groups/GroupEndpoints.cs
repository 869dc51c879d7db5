using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Server.Http.Requests;
using StreamHouse.Server.Security.Rights;
using StreamHouse.Server.Security.Web;

namespace StreamHouse.Server.Http.Groups;

/// <summary>Lists, describes and deletes consumer groups, and measures their lag.</summary>
internal static class GroupEndpoints
{
    public static void MapGroups(this RouteGroupBuilder api)
    {
        api.MapGet("/groups", ListAsync).NeedsLogin()
            .WithSummary("Lists groups that have members or committed offsets. Can be filtered by state.").Produces<GroupList>();
        api.MapGet("/groups/{group}", DescribeAsync).Needs(Right.DescribeGroup)
            .WithSummary("Describes a group and its members.").Produces<GroupDetails>();
        api.MapDelete("/groups/{group}", DeleteAsync).Needs(Right.DeleteGroup)
            .WithSummary("Deletes a group without members, including its offsets.")
            .Produces(StatusCodes.Status204NoContent);
        api.MapGet("/groups/{group}/lag", LagAsync).Needs(Right.DescribeGroup)
            .WithSummary("Shows the lag of a group in all topics or in one.").Produces<GroupLag>();
        api.MapGroupOffsets();
    }

    private static async Task<IResult> ListAsync(string? state, string? protocolType, HttpContext context, IBroker broker, CancellationToken ct)
    {
        GroupFilter filter = new()
        {
            States = state is null ? null : new HashSet<GroupState> { StateOf(state) },
            ProtocolTypes = protocolType is null ? null : new HashSet<string>(StringComparer.Ordinal) { protocolType },
        };
        IEnumerable<GroupListing> groups = (await broker.Groups.ListAsync(filter, ct)).Where(g => context.Caller().May(Right.ListGroup, g.Group));
        return Results.Json(
            new GroupList([.. groups.Select(g => new GroupSummary(g.Group, g.State.ToString(), g.ProtocolType))]), ApiJson.Context.GroupList);
    }

    private static async Task<IResult> DescribeAsync(string group, IBroker broker, CancellationToken ct)
    {
        GroupDescription found = await RequireAsync(broker, group, ct);
        return Results.Json(
            new GroupDetails(
                found.Group, found.State.ToString(), found.ProtocolType, found.Protocol, found.Generation, found.LeaderId,
                found.Type == GroupType.Consumer,
                [.. found.Members.Select(m => new MemberDetails(m.MemberId, m.InstanceId, m.ClientId, m.ClientHost, AssignmentOf(m, found.ProtocolType)))]),
            ApiJson.Context.GroupDetails);
    }

    private static async Task<IResult> DeleteAsync(string group, HttpContext context, IBroker broker, CancellationToken ct)
    {
        BrokerErrorCode outcome = (await context.Changes().DeleteGroupsAsync([group], ct))[0];
        return outcome == BrokerErrorCode.None ? Results.NoContent() : throw broker.Groups.Refuse(group, outcome);
    }

    private static async Task<IResult> LagAsync(string group, string? topic, HttpContext context, IBroker broker, CancellationToken ct)
    {
        TopicId? only = topic is null ? null : broker.RequireTopic(topic).Id;
        GroupDescription found = await RequireAsync(broker, group, ct);
        SortedDictionary<(string Topic, int Partition), (long? Committed, string? MemberId)> known = [];
        foreach (GroupMember member in found.Members)
        {
            foreach (AssignedPartitions assigned in AssignmentOf(member, found.ProtocolType) ?? [])
            {
                foreach (int partition in assigned.Partitions)
                {
                    known[(assigned.Topic, partition)] = (null, member.MemberId);
                }
            }
        }
        foreach (GroupOffset offset in await broker.Groups.FetchOffsetsAsync(group, null, ct))
        {
            if (broker.Topics.Find(offset.Partition.Topic) is { } committedTopic)
            {
                (string, int) key = (committedTopic.Name, offset.Partition.Partition);
                known[key] = (offset.Offset < 0 ? null : offset.Offset, known.GetValueOrDefault(key).MemberId);
            }
        }
        known.Keys.Where(key => !context.Caller().May(Right.DescribeTopic, key.Topic)).ToList().ForEach(key => known.Remove(key));
        return Results.Json(await LagOfAsync(group, only, known, broker, ct), ApiJson.Context.GroupLag);
    }

    private static async Task<GroupLag> LagOfAsync(
        string group, TopicId? only, SortedDictionary<(string Topic, int Partition), (long? Committed, string? MemberId)> known, IBroker broker,
        CancellationToken ct)
    {
        List<PartitionLag> partitions = [];
        Dictionary<TopicId, IReadOnlyList<PartitionStatus>> states = [];
        foreach (((string topicName, int partition), (long? committed, string? memberId)) in known)
        {
            if (broker.Topics.Find(topicName) is not { } topic || partition >= topic.Partitions || (only is { } one && one != topic.Id))
            {
                continue;
            }
            if (!states.TryGetValue(topic.Id, out IReadOnlyList<PartitionStatus>? ofTopic))
            {
                states.Add(topic.Id, ofTopic = await broker.Partitions.ReadAsync(topic.Id, ct));
            }
            long end = ofTopic[partition].HighWatermark;

            // A committed offset above the end was set by hand. The lag is then 0.
            partitions.Add(new PartitionLag(topicName, partition, committed, end, committed is { } at ? Math.Max(0, end - at) : null, memberId));
        }
        return new GroupLag(group, partitions.Sum(p => p.Lag ?? 0), partitions);
    }

    private static async Task<GroupDescription> RequireAsync(IBroker broker, string group, CancellationToken ct)
    {
        GroupDescription found = await broker.Groups.DescribeAsync(group, ct);
        return found.State != GroupState.Dead ? found : throw new BrokerException(BrokerErrorCode.GroupNotFound, $"Group '{group}' does not exist.");
    }

    private static List<AssignedPartitions>? AssignmentOf(GroupMember member, string protocolType) =>
        protocolType == ConsumerProtocol.ProtocolType
            ? ConsumerProtocol.ReadAssignment(member.Assignment.Span)?.ConvertAll(a => new AssignedPartitions(a.Topic, a.Partitions))
            : null;

    private static GroupState StateOf(string state) =>
        Enum.TryParse(state, ignoreCase: true, out GroupState parsed) && Enum.IsDefined(parsed) && !char.IsAsciiDigit(state[0])
            ? parsed
            : throw Arguments.Invalid($"'state' is '{state}'; it must be {string.Join(", ", Enum.GetNames<GroupState>())}.");
}
