using System.Net;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Groups;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>Tests deleting a group at the moment when the session of its last member ends.</summary>
public sealed class DeleteGroupsTests
{
    [Fact]
    public async Task Group_whose_last_session_ends_at_this_moment_is_deleted_and_one_with_members_is_not()
    {
        // The coordinator notices the end of a session only after the first call.
        List<string> asked = [];
        IGroupCoordinator groups = Proxy.Of<IGroupCoordinator>((method, args) =>
        {
            method.Name.ShouldBe(nameof(IGroupCoordinator.DeleteGroupsAsync));
            var names = (IEnumerable<string>)args[0]!;
            asked.Add(string.Join(',', names));
            return Task.FromResult<IReadOnlyList<BrokerErrorCode>>(
            [
                .. names.Select(g => g == "used" || (g == "expiring" && asked.Count == 1) ? BrokerErrorCode.GroupNotEmpty : BrokerErrorCode.None),
            ]);
        });
        IBroker broker = Proxy.Of<IBroker>((method, _) =>
            method.ReturnType == typeof(IGroupCoordinator) ? groups : throw new NotSupportedException());
        IPEndPoint address = new(IPAddress.Loopback, 9092);
        using KafkaClient client = new(ListenerRig.Loopback("internal"), address, address, TestAccess.Open());

        DeleteGroupsResponse response = await new DeleteGroupsHandler(broker, TimeProvider.System).HandleAsync(
            new DeleteGroupsRequest { GroupsNames = ["gone", "expiring", "used"] }, new KafkaCall(client, 2, "test"));

        response.Results.Select(r => (r.GroupId, r.ErrorCode)).ShouldBe(
            [("gone", KafkaErrorCode.None), ("expiring", KafkaErrorCode.None), ("used", KafkaErrorCode.NonEmptyGroup)]);
        asked.ShouldBe(["gone,expiring,used", "expiring,used"]);
    }
}
