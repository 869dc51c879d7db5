using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>Which group protocols a client finds.</summary>
public sealed class GroupProtocolTests
{
    private const ApiKey StreamsGroupHeartbeat = (ApiKey)88;

    [Fact]
    public async Task Streams_groups_are_not_advertised()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        RawClient client = await rig.ConnectAsync();

        (await client.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0)).ApiKeys
            .ShouldNotContain(api => api.ApiKey == (short)StreamsGroupHeartbeat);
        await client.SendAsync(new byte[] { 0, 0, 0, 11, 0, (byte)StreamsGroupHeartbeat, 0, 0, 0, 0, 0, 1, 0xFF, 0xFF, 0 });
        await client.ShouldBeClosedAsync();
    }

    [Theory]
    [InlineData("consumer", "new")]
    [InlineData("Classic", "old")]
    [InlineData("share", "")]
    public async Task Groups_are_listed_by_type(string type, string expected)
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        RawClient client = await rig.ConnectAsync();
        await client.CallAsync<JoinGroupRequest, JoinGroupResponse>(
            new() { GroupId = "old", SessionTimeoutMs = 30_000, ProtocolType = "consumer", Protocols = [new() { Name = "range" }] }, 4);
        ConsumerGroupHeartbeatResponse joined = await client.CallAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
            new() { GroupId = "new", RebalanceTimeoutMs = 1000, SubscribedTopicNames = ["t"], TopicPartitions = [] }, 0);
        joined.MemberId.ShouldNotBeNullOrEmpty("in version 0 the server chooses the id");

        ListGroupsResponse listed = await client.CallAsync<ListGroupsRequest, ListGroupsResponse>(new() { TypesFilter = [type] }, 5);

        string.Join(' ', listed.Groups.Select(g => g.GroupId)).ShouldBe(expected);
    }
}
