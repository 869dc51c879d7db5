using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;
using static StreamHouse.Kafka.KafkaErrorCode;

namespace StreamHouse.Tests.Security;

/// <summary>A request with several faults gets the error that Apache Kafka checks first. Alice may describe the topics "seen...".</summary>
public sealed class KafkaCheckOrderTests : IAsyncLifetime
{
    private SecuredRig _rig = null!;
    private RawClient _alice = null!;
    private RawClient _admin = null!;
    private TopicDescription _seen = null!;

    public async ValueTask InitializeAsync()
    {
        _rig = await SecuredRig.StartAsync();
        _seen = await _rig.Engine.CreateTopicAsync("seen");
        await _rig.Engine.CreateTopicAsync("hidden");
        await _rig.SetAclsAsync(
            SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Topic, "seen"),
            SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Topic, "seen-absent"),
            SecuredRig.Allow("alice", AclOperation.Read, ResourceType.Group, "g"));
        (_alice, _admin) = (await _rig.ConnectAsync("alice"), await _rig.ConnectAsync("admin"));
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task DeleteTopics_checks_the_form_then_describe_then_existence_then_delete()
    {
        DeleteTopicsRequest.Topic[] asked =
        [
            new() { Name = "seen" }, new() { Name = "seen-absent" }, new() { Name = "hidden" }, new() { Name = "hidden-absent" },
            new() { Name = "hidden", TopicId = Guid.NewGuid() }, new() { Name = null },
        ];

        DeleteTopicsResponse refused = await _alice.CallAsync<DeleteTopicsRequest, DeleteTopicsResponse>(new() { Topics = asked }, 6);
        DeleteTopicsResponse twice = await _admin.CallAsync<DeleteTopicsRequest, DeleteTopicsResponse>(
            new() { Topics = [new() { Name = "seen" }, new() { Name = null, TopicId = _seen.Id.Value }] }, 6);

        refused.Responses.Select(t => t.ErrorCode).ShouldBe(
            [TopicAuthorizationFailed, UnknownTopicOrPartition, TopicAuthorizationFailed, TopicAuthorizationFailed, InvalidRequest, InvalidRequest]);
        twice.Responses.ShouldHaveSingleItem().ErrorCode.ShouldBe(InvalidRequest);
        _rig.Engine.Broker.Topics.Find("seen").ShouldNotBeNull();
    }

    [Theory]
    [InlineData(12)]
    [InlineData(17)]
    public async Task Fetch_with_a_replica_id_needs_the_right_on_the_cluster_instead_of_that_on_the_topic(short version)
    {
        FetchRequest request = RawClient.FetchOf("seen", 0);
        (request.ReplicaId, request.ReplicaState, request.Topics[0].TopicId) = (5, new() { ReplicaId = 5 }, _seen.Id.Value);

        await _rig.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.Read, ResourceType.Topic, "seen"));
        (await _alice.FetchAsync(request, version)).Responses[0].Partitions[0].ErrorCode.ShouldBe(TopicAuthorizationFailed);
        await _rig.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.ClusterAction, ResourceType.Cluster));
        (await _alice.FetchAsync(request, version)).Responses[0].Partitions[0].ErrorCode.ShouldBe(None);
    }

    [Fact]
    public async Task ListOffsets_checks_the_right_then_the_request_then_existence()
    {
        ListOffsetsRequest.Topic[] asked =
        [
            new() { Name = "hidden", Partitions = [new(), new()] }, new() { Name = "seen", Partitions = [new(), new()] },
            new() { Name = "seen-absent", Partitions = [new() { Timestamp = -3 }, new() { PartitionIndex = 1 }] },
        ];

        ListOffsetsResponse response = await _alice.CallAsync<ListOffsetsRequest, ListOffsetsResponse>(new() { Topics = asked }, 6);

        response.Topics.SelectMany(t => t.Partitions).Select(p => p.ErrorCode)
            .ShouldBe([TopicAuthorizationFailed, InvalidRequest, UnsupportedVersion, UnknownTopicOrPartition]);
    }

    [Fact]
    public async Task CreateTopics_checks_the_name_then_existence_then_settings_then_replicas()
    {
        CreateTopicsRequest.Setting[] wrong = [new() { Name = "retention.ms", Value = "long" }];
        CreateTopicsRequest.Topic[] asked =
        [
            new() { Name = "a b", Configs = wrong }, new() { Name = "seen", Configs = wrong }, new() { Name = "c", Configs = wrong },
            new() { Name = "d" }, new() { Name = "e", NumPartitions = 1, ReplicationFactor = 1 },
        ];

        CreateTopicsResponse response =
            await _admin.CallAsync<CreateTopicsRequest, CreateTopicsResponse>(new() { Topics = asked, ValidateOnly = true }, 7);

        response.Topics.Select(t => t.ErrorCode).ShouldBe([InvalidTopicException, TopicAlreadyExists, InvalidConfig, InvalidReplicationFactor, None]);
        response.Topics[^1].TopicId.ShouldNotBe(Guid.Empty);
    }

    [Fact]
    public async Task Offsets_by_topic_id_check_existence_then_the_right()
    {
        Guid[] ids = [Guid.NewGuid(), _rig.Engine.Broker.Topics.Find("hidden")!.Id.Value];

        OffsetCommitResponse commit = await _alice.CallAsync<OffsetCommitRequest, OffsetCommitResponse>(
            new() { GroupId = "g", Topics = [.. ids.Select(id => new OffsetCommitRequest.Topic { TopicId = id, Partitions = [new()] })] }, 10);
        OffsetFetchRequest.GroupTopic[] topics = [.. ids.Select(id => new OffsetFetchRequest.GroupTopic { TopicId = id, PartitionIndexes = [0] })];
        OffsetFetchResponse fetch =
            await _alice.CallAsync<OffsetFetchRequest, OffsetFetchResponse>(new() { Groups = [new() { GroupId = "g", Topics = topics }] }, 10);

        commit.Topics.Select(t => t.Partitions[0].ErrorCode).ShouldBe([UnknownTopicId, TopicAuthorizationFailed]);
        fetch.Groups[0].Topics.Select(t => t.Partitions[0].ErrorCode).ShouldBe([UnknownTopicId, TopicAuthorizationFailed]);
    }

    [Fact]
    public async Task Produce_checks_the_right_then_existence_then_the_batch_then_acks()
    {
        byte[] batch = EngineRig.Batch(["x"]);

        (await _alice.ProduceAsync("seen", batch, acks: 2)).ErrorCode.ShouldBe(TopicAuthorizationFailed);
        (await _admin.ProduceAsync("absent", batch, acks: 2)).ErrorCode.ShouldBe(UnknownTopicOrPartition);
        (await _admin.ProduceAsync("seen", [], partition: 1)).ErrorCode.ShouldBe(UnknownTopicOrPartition);
        (await _admin.ProduceAsync("seen", [], acks: 2)).ErrorCode.ShouldBe(InvalidRecord);
        (await _admin.ProduceAsync("seen", batch, acks: 2)).ErrorCode.ShouldBe(InvalidRequiredAcks);
    }

    [Fact]
    public async Task InitProducerId_checks_the_right_before_the_fields() =>
        (await _alice.CallAsync<InitProducerIdRequest, InitProducerIdResponse>(
            new() { TransactionalId = "x", ProducerId = 5, ProducerEpoch = -1 }, 4)).ErrorCode.ShouldBe(TransactionalIdAuthorizationFailed);

    [Fact]
    public async Task DescribeProducers_checks_the_name_before_the_right() =>
        (await _alice.CallAsync<DescribeProducersRequest, DescribeProducersResponse>(
            new() { Topics = [new() { Name = "a b", PartitionIndexes = [0] }] }, 0))
            .Topics[0].Partitions[0].ErrorCode.ShouldBe(InvalidTopicException);

    [Fact]
    public async Task ConsumerGroupHeartbeat_checks_the_topics_before_the_fields() =>
        (await _alice.CallAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
            new() { GroupId = "g", MemberId = "", SubscribedTopicNames = ["hidden"] }, 1)).ErrorCode.ShouldBe(TopicAuthorizationFailed);

    [Theory]
    [InlineData(6, 9, None)]
    [InlineData(5000, 500, None)]
    [InlineData(0, 64, None)]
    [InlineData(6, 0, UnacceptableCredential)]
    public async Task SCRAM_credential_may_have_any_length(int saltBytes, int passwordBytes, KafkaErrorCode expected)
    {
        AlterUserScramCredentialsRequest.Upsertion credential =
            new() { Name = "carol", Mechanism = 2, Iterations = 4096, Salt = new byte[saltBytes], SaltedPassword = new byte[passwordBytes] };

        AlterUserScramCredentialsResponse response =
            await _admin.CallAsync<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(new() { Upsertions = [credential] }, 0);

        response.Results.ShouldHaveSingleItem().ErrorCode.ShouldBe(expected);
        _rig.Access.Rules.Current.Users.ContainsKey("carol").ShouldBe(expected == None);
    }
}
