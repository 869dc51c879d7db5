using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Kafka.Groups;

/// <summary>Deletes groups that have no members, with their offsets.</summary>
internal sealed class DeleteGroupsHandler(IBroker broker, TimeProvider clock) : IKafkaHandler<DeleteGroupsRequest, DeleteGroupsResponse>
{
    // Some clients wait exactly one session timeout before they delete the group. Retry shortly after, because the timer that removes the last member
    // can be some milliseconds late.
    private static readonly TimeSpan SessionSlack = TimeSpan.FromMilliseconds(20);

    public async ValueTask<DeleteGroupsResponse> HandleAsync(DeleteGroupsRequest request, KafkaCall call)
    {
        CheckedBroker groups = new(broker, call.Caller);
        string[] names = [.. request.GroupsNames.Distinct()];
        BrokerErrorCode[] outcomes = [.. await groups.DeleteGroupsAsync(names, call.Client.Closed)];
        if (outcomes.Contains(BrokerErrorCode.GroupNotEmpty))
        {
            await Task.Delay(SessionSlack, clock, call.Client.Closed);
            await DeleteAgainAsync(groups, names, outcomes, call.Client.Closed);
        }
        return new DeleteGroupsResponse
        {
            Results = [.. names.Select((g, i) => new DeleteGroupsResponse.Result { GroupId = g, ErrorCode = KafkaErrors.OfGroup(outcomes[i]) })],
        };
    }

    public DeleteGroupsResponse Refuse(DeleteGroupsRequest request, KafkaErrorCode error, string message) =>
        new() { Results = [.. request.GroupsNames.Select(g => new DeleteGroupsResponse.Result { GroupId = g, ErrorCode = error })] };

    private static async Task DeleteAgainAsync(CheckedBroker groups, string[] names, BrokerErrorCode[] outcomes, CancellationToken ct)
    {
        int[] kept = [.. Enumerable.Range(0, names.Length).Where(i => outcomes[i] == BrokerErrorCode.GroupNotEmpty)];
        IReadOnlyList<BrokerErrorCode> again = await groups.DeleteGroupsAsync([.. kept.Select(i => names[i])], ct);
        for (int i = 0; i < kept.Length; i++)
        {
            outcomes[kept[i]] = again[i];
        }
    }
}
