using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Tests.KafkaListening;

namespace StreamHouse.Tests.Security;

public sealed class GroupPatternTests
{
    [Fact]
    public async Task A_pattern_matches_only_topics_that_the_member_may_describe()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        rig.Clock.Stop();
        TopicDescription open = await rig.Engine.CreateTopicAsync("open");
        await rig.Engine.CreateTopicAsync("secret");
        await rig.SetAclsAsync(
            SecuredRig.Allow("alice", AclOperation.Read, ResourceType.Group, "g"),
            SecuredRig.Allow("alice", AclOperation.Read, ResourceType.Topic, "open"));
        using RawClient alice = await rig.ConnectAsync("alice");
        using RawClient admin = await rig.ConnectAsync("admin");

        (await JoinAsync(alice, "a", "(")).ErrorCode.ShouldBe(KafkaErrorCode.InvalidRegularExpression);
        (await JoinAsync(alice, "a", ".*")).Assignment!.TopicPartitions.ShouldHaveSingleItem().TopicId.ShouldBe(open.Id.Value);
        (await DescribeAsync(alice)).Members.ShouldHaveSingleItem().SubscribedTopicRegex.ShouldBe(".*");

        // The same pattern of another member finds more. That must show neither in alice's assignment nor in her description.
        await JoinAsync(admin, "b", ".*");
        (await JoinAsync(alice, "a", ".*")).Assignment!.TopicPartitions.ShouldAllBe(t => t.TopicId == open.Id.Value);
        (await DescribeAsync(alice)).ErrorCode.ShouldBe(KafkaErrorCode.TopicAuthorizationFailed);
        (await DescribeAsync(admin)).Members.SelectMany(m => m.TargetAssignment.TopicPartitions).ShouldContain(t => t.TopicName == "secret");
    }

    private static Task<ConsumerGroupHeartbeatResponse> JoinAsync(RawClient client, string id, string pattern) =>
        client.CallAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
            new() { GroupId = "g", MemberId = id, RebalanceTimeoutMs = 60_000, SubscribedTopicRegex = pattern, TopicPartitions = [] }, 1);

    private static async Task<ConsumerGroupDescribeResponse.Group> DescribeAsync(RawClient client) =>
        (await client.CallAsync<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(new() { GroupIds = ["g"] }, 1)).Groups[0];
}
