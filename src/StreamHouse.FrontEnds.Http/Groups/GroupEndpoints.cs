using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Records;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Groups;

/// <summary>Lists, describes and deletes consumer groups.</summary>
internal static class GroupEndpoints
{
    public static void MapGroups(this RouteGroupBuilder api)
    {
        api.MapGet("/groups", ListAsync).NeedsLogin()
            .WithSummary("Lists groups that have members or committed offsets. Can be filtered by state.").Produces<GroupList>();
        api.MapGet("/groups/{group}", DescribeAsync).Needs(RightTo.DescribeGroup)
            .WithSummary("Describes a group and its members.").Produces<GroupDetails>();
        api.MapDelete("/groups/{group}", DeleteAsync).Needs(RightTo.DeleteGroup)
            .WithSummary("Deletes a group without members, including its offsets.")
            .Produces(StatusCodes.Status204NoContent);
        api.MapLag();
        api.MapResets();
        api.MapGroupOffsets();
    }

    private static async Task<IResult> ListAsync(string? state, string? protocolType, HttpContext context, IBroker broker, CancellationToken ct)
    {
        GroupFilter filter = GroupFilter.WithoutServices with
        {
            States = state is null ? null : new HashSet<GroupState> { StateOf(state) },
            ProtocolTypes = protocolType is null ? null : new HashSet<string>(StringComparer.Ordinal) { protocolType },
        };
        IEnumerable<GroupListing> groups = (await broker.Groups.ListAsync(filter, ct)).Where(g => context.Caller().May(Right.ListGroup, g.Group));
        return ApiJson.Answer(new GroupList([.. groups.Select(g => new GroupSummary(g.Group, g.State.ToString(), g.ProtocolType))])
        {
            Partial = !GroupBrowser.ListsAll(broker),
        });
    }

    private static async Task<IResult> DescribeAsync(string group, HttpContext context, IBroker broker, CancellationToken ct)
    {
        GroupDescription found = await new GroupBrowser(broker, context.Caller()).RequireAsync(group, ct);
        IReadOnlyList<Client.WaitingPartitionInfo> waiting = await context.Changes().Splits.ListWaitingAsync(group, ct);
        return ApiJson.Answer(
            new GroupDetails(
                found.Group, found.State.ToString(), found.ProtocolType, found.Protocol, found.Generation, found.LeaderId,
                found.Type == GroupType.Consumer,
                [.. found.Members.Select(m => new MemberDetails(
                    m.MemberId, m.InstanceId, m.ClientId, m.ClientHost, AssignmentOf(m, found.ProtocolType)))])
            {
                Waiting = waiting,
            });
    }

    private static async Task<IResult> DeleteAsync(string group, HttpContext context, IBroker broker, CancellationToken ct)
    {
        BrokerErrorCode outcome = (await context.Changes().DeleteGroupsAsync([group], ct))[0];
        return outcome == BrokerErrorCode.None ? Results.NoContent() : throw broker.Groups.Refuse(group, outcome);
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
