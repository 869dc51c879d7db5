using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;

namespace StreamHouse.Tests.Kafka.Handlers;

/// <summary>Tests the requests of operators' tools about things that this server does not have, or has only one of.</summary>
public sealed class OperatorToolTests
{
    [Fact]
    public async Task Rollback_plan_may_name_the_described_log_directory()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();
        await rig.Engine.CreateTopicAsync();
        string own = (await rig.Client.CallAsync<DescribeLogDirsRequest, DescribeLogDirsResponse>(new(), 4)).Results.Single().LogDir;
        AlterReplicaLogDirsRequest.Topic[] topics = [new() { Name = "t", Partitions = [0, 1] }];

        AlterReplicaLogDirsResponse response = await rig.Client.CallAsync<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>(
            new() { Dirs = [new() { Path = own, Topics = topics }, new() { Path = "/other", Topics = topics }] }, 2);

        response.Results.SelectMany(t => t.Partitions).Select(p => p.ErrorCode).ShouldBe(
            [KafkaErrorCode.None, KafkaErrorCode.UnknownTopicOrPartition, KafkaErrorCode.LogDirNotFound, KafkaErrorCode.LogDirNotFound]);
    }

    [Fact]
    public async Task Elections_are_not_needed()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();
        await rig.Engine.CreateTopicAsync("t", partitions: 2);

        ElectLeadersResponse named = await rig.Client.CallAsync<ElectLeadersRequest, ElectLeadersResponse>(
            new() { TopicPartitions = [new() { Name = "t", Partitions = [0, 1, 2] }, new() { Name = "nope", Partitions = [0] }] }, 2);
        ElectLeadersResponse all = await rig.Client.CallAsync<ElectLeadersRequest, ElectLeadersResponse>(new() { TopicPartitions = null }, 1);

        named.ReplicaElectionResults.SelectMany(t => t.Partitions.Select(p => (t.Name, p.PartitionIndex, p.ErrorCode))).ShouldBe(
        [
            ("t", 0, KafkaErrorCode.ElectionNotNeeded), ("t", 1, KafkaErrorCode.ElectionNotNeeded), ("t", 2, KafkaErrorCode.UnknownTopicOrPartition),
            ("nope", 0, KafkaErrorCode.UnknownTopicOrPartition),
        ]);
        all.ReplicaElectionResults.ShouldBeEmpty("like Kafka, which omits partitions that need none");
    }

    [Fact]
    public async Task Partition_may_be_moved_to_where_it_is()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();
        await rig.Engine.CreateTopicAsync("t", partitions: 3);

        AlterPartitionReassignmentsResponse response = await rig.Client.CallAsync<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
            new()
            {
                Topics =
                [
                    new()
                    {
                        Name = "t",
                        Partitions =
                        [
                            new() { PartitionIndex = 0, Replicas = [1] }, new() { PartitionIndex = 1, Replicas = [2, 3] },
                            new() { PartitionIndex = 2, Replicas = null }, new() { PartitionIndex = 3, Replicas = [1] },
                        ],
                    },
                ],
            },
            0);

        response.ErrorCode.ShouldBe(KafkaErrorCode.None);
        response.Responses.ShouldHaveSingleItem().Partitions.Select(p => p.ErrorCode).ShouldBe(
        [
            KafkaErrorCode.None, KafkaErrorCode.InvalidReplicaAssignment, KafkaErrorCode.NoReassignmentInProgress, KafkaErrorCode.UnknownTopicOrPartition,
        ]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Metadata_quorum_has_one_voter(short version)
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();

        DescribeQuorumResponse response = await rig.Client.CallAsync<DescribeQuorumRequest, DescribeQuorumResponse>(
            new() { Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new()] }, new() { TopicName = "t", Partitions = [new()] }] }, version);

        DescribeQuorumResponse.Partition quorum = response.Topics[0].Partitions.ShouldHaveSingleItem();
        (quorum.ErrorCode, quorum.LeaderId, quorum.CurrentVoters.Single().ReplicaId).ShouldBe((KafkaErrorCode.None, 1, 1));
        response.Topics[1].Partitions.ShouldHaveSingleItem().ErrorCode.ShouldBe(KafkaErrorCode.UnknownTopicOrPartition);
        if (version == 2)
        {
            response.Nodes.Single().Listeners.Select(l => (l.Name, l.Host, (int)l.Port)).ShouldBe([("INTERNAL", "127.0.0.1", rig.Port)]);
        }
    }

    [Fact]
    public async Task Producers_of_a_partition_are_listed_with_their_last_batch_also_after_a_restart()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();
        TopicDescription topic = await rig.Engine.CreateTopicAsync("t", partitions: 2);
        await rig.Client.CallAsync<ProduceRequest, ProduceResponse>(RawClient.ProduceOf("t", EngineRig.Batch(["a", "b"], producer: 77, sequence: 0, epoch: 3)), 9);
        await rig.Engine.TierAsync(topic);
        await rig.RestartAsync();

        DescribeProducersResponse response = await rig.Client.CallAsync<DescribeProducersRequest, DescribeProducersResponse>(
            new() { Topics = [new() { Name = "t", PartitionIndexes = [0, 1, 2] }] }, 0);

        DescribeProducersResponse.Partition[] partitions = response.Topics.ShouldHaveSingleItem().Partitions;
        DescribeProducersResponse.Producer producer = partitions[0].ActiveProducers.ShouldHaveSingleItem();
        (producer.ProducerId, producer.ProducerEpoch, producer.LastSequence, producer.CurrentTxnStartOffset).ShouldBe((77, 3, 1, -1));
        producer.LastTimestamp.ShouldBeGreaterThan(0);
        (partitions[1].ErrorCode, partitions[1].ActiveProducers.Length).ShouldBe((KafkaErrorCode.None, 0));
        partitions[2].ErrorCode.ShouldBe(KafkaErrorCode.UnknownTopicOrPartition);
    }

    [Fact]
    public async Task New_server_has_no_transactions()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();

        ListTransactionsResponse all = await rig.Client.CallAsync<ListTransactionsRequest, ListTransactionsResponse>(
            new() { StateFilters = ["Ongoing", "Wrong"], ProducerIdFilters = [5] }, 2);
        DescribeTransactionsResponse one = await rig.Client.CallAsync<DescribeTransactionsRequest, DescribeTransactionsResponse>(
            new() { TransactionalIds = ["x"] }, 0);

        (all.ErrorCode, all.TransactionStates.Length).ShouldBe((KafkaErrorCode.None, 0));
        all.UnknownStateFilters.ShouldBe(["Wrong"]);
        one.TransactionStates.Select(t => (t.TransactionalId, t.ErrorCode)).ShouldBe([("x", KafkaErrorCode.TransactionalIdNotFound)]);
    }

    [Fact]
    public async Task Client_that_wants_to_log_in_is_told_that_there_are_no_logins()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();

        SaslHandshakeResponse response = await rig.Client.CallAsync<SaslHandshakeRequest, SaslHandshakeResponse>(new() { Mechanism = "PLAIN" }, 1);

        (response.ErrorCode, response.Mechanisms.Length).ShouldBe((KafkaErrorCode.IllegalSaslState, 0));
    }

    [Fact]
    public async Task Access_control_is_said_to_be_off()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();

        DescribeAclsResponse described = await rig.Client.CallAsync<DescribeAclsRequest, DescribeAclsResponse>(new(), 3);
        CreateAclsResponse created = await rig.Client.CallAsync<CreateAclsRequest, CreateAclsResponse>(new() { Creations = [new(), new()] }, 3);
        DeleteAclsResponse deleted = await rig.Client.CallAsync<DeleteAclsRequest, DeleteAclsResponse>(new() { Filters = [new()] }, 3);

        (described.ErrorCode, described.Resources.Length).ShouldBe((KafkaErrorCode.SecurityDisabled, 0));
        described.ErrorMessage.ShouldNotBeNullOrWhiteSpace();
        created.Results.Select(r => r.ErrorCode).ShouldBe([KafkaErrorCode.SecurityDisabled, KafkaErrorCode.SecurityDisabled]);
        deleted.FilterResults.ShouldHaveSingleItem().ErrorCode.ShouldBe(KafkaErrorCode.SecurityDisabled);
    }

    [Fact]
    public async Task There_are_no_quotas_and_no_credentials()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();

        DescribeClientQuotasResponse quotas = await rig.Client.CallAsync<DescribeClientQuotasRequest, DescribeClientQuotasResponse>(new(), 1);
        DescribeUserScramCredentialsResponse all = await ScramAsync(rig, null);
        DescribeUserScramCredentialsResponse one = await ScramAsync(rig, [new() { Name = "alice" }]);

        (quotas.ErrorCode, quotas.Entries!.Length).ShouldBe((KafkaErrorCode.None, 0));
        (all.ErrorCode, all.Results.Length).ShouldBe((KafkaErrorCode.None, 0));
        one.Results.Select(r => (r.User, r.ErrorCode)).ShouldBe([("alice", KafkaErrorCode.ResourceNotFound)]);
    }

    [Fact]
    public async Task Resources_with_settings_are_the_topics_and_the_broker()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();
        await rig.Engine.CreateTopicAsync("t");

        (await ResourcesAsync(rig, 1)).ConfigResources.Select(r => (r.ResourceType, r.ResourceName)).ShouldBe([((sbyte)2, "t"), ((sbyte)4, "1")]);
        (await ResourcesAsync(rig, 1, 4, 32)).ConfigResources.Select(r => r.ResourceName).ShouldBe(["1"]);
        (await ResourcesAsync(rig, 0)).ConfigResources.ShouldBeEmpty("version 0 lists those for client metrics only");
        (await ResourcesAsync(rig, 1, 99)).ErrorCode.ShouldBe(KafkaErrorCode.UnsupportedVersion);
    }

    private static Task<DescribeUserScramCredentialsResponse> ScramAsync(KafkaRig rig, DescribeUserScramCredentialsRequest.User[]? users) =>
        rig.Client.CallAsync<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(new() { Users = users }, 0);

    private static Task<ListConfigResourcesResponse> ResourcesAsync(KafkaRig rig, short version, params sbyte[] types) =>
        rig.Client.CallAsync<ListConfigResourcesRequest, ListConfigResourcesResponse>(new() { ResourceTypes = types }, version);
}
