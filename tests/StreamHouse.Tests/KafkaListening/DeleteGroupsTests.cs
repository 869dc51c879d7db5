using System.Net;
using System.Reflection;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Groups;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Security;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>Tests deleting a group at the moment when the session of its last member ends.</summary>
public sealed class DeleteGroupsTests
{
    [Fact]
    public async Task Group_whose_last_session_ends_at_this_moment_is_deleted_and_one_with_members_is_not()
    {
        IGroupCoordinator groups = DispatchProxy.Create<IGroupCoordinator, LateTimers>();
        IPEndPoint address = new(IPAddress.Loopback, 9092);
        using KafkaClient client = new(ListenerRig.Loopback("internal"), address, address, TestAccess.Open());

        DeleteGroupsResponse response = await new DeleteGroupsHandler(new GroupsOnly(groups), TimeProvider.System).HandleAsync(
            new DeleteGroupsRequest { GroupsNames = ["gone", "expiring", "used"] }, new KafkaCall(client, 2, "test"));

        response.Results.Select(r => (r.GroupId, r.ErrorCode)).ShouldBe(
            [("gone", KafkaErrorCode.None), ("expiring", KafkaErrorCode.None), ("used", KafkaErrorCode.NonEmptyGroup)]);
        ((LateTimers)(object)groups).Asked.ShouldBe(["gone,expiring,used", "expiring,used"]);
    }

    /// <summary>A coordinator that notices the end of a session only after the first call.</summary>
    public class LateTimers : DispatchProxy
    {
        public List<string> Asked { get; } = [];

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            targetMethod!.Name.ShouldBe(nameof(IGroupCoordinator.DeleteGroupsAsync));
            var names = (IEnumerable<string>)args![0]!;
            Asked.Add(string.Join(',', names));
            return Task.FromResult<IReadOnlyList<BrokerErrorCode>>(
            [
                .. names.Select(g => g == "used" || (g == "expiring" && Asked.Count == 1) ? BrokerErrorCode.GroupNotEmpty : BrokerErrorCode.None),
            ]);
        }
    }

    private sealed class GroupsOnly(IGroupCoordinator groups) : IBroker
    {
        public IGroupCoordinator Groups => groups;

        public ITransactionCoordinator Transactions => throw new NotSupportedException();

        public ITopicCatalog Topics => throw new NotSupportedException();

        public ITopicAdmin TopicAdmin => throw new NotSupportedException();

        public IPartitions Partitions => throw new NotSupportedException();

        public ICluster Cluster => throw new NotSupportedException();

        public IServerInfo Server => throw new NotSupportedException();

        public BufferPool Buffers => throw new NotSupportedException();
    }
}
