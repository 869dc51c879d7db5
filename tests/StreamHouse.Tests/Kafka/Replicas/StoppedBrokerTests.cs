using StreamHouse.Kafka.Messages;
using static StreamHouse.Kafka.KafkaErrorCode;

namespace StreamHouse.Tests.Kafka.Replicas;

/// <summary>Partitions with one record each, from before broker 3 has stopped.</summary>
public sealed class StoppedBroker(ThreeBrokers brokers) : IAsyncLifetime
{
    private readonly Dictionary<string, (TestPartition, int)> _partitions = [];

    /// <summary>The partition with these replicas, and its former epoch. It wants all of them in sync.</summary>
    internal (TestPartition Partition, int Epoch) this[string replicas] => _partitions[replicas];

    public async ValueTask InitializeAsync()
    {
        foreach (string replicas in new[] { "3,1,2", "1,2,3", "2,1,3", "3", "3,1" })
        {
            TestPartition partition = await brokers.CreateAsync(replicas, "min.insync.replicas=3");
            MetadataResponse.Partition shown = await partition.ShowAsync();
            await partition.WriteAsync(shown.LeaderId);
            _partitions[replicas] = (partition, shown.LeaderEpoch);
        }
        await brokers.StopAsync(3);
        foreach ((TestPartition partition, _) in _partitions.Values)
        {
            await partition.AwaitAsync(p => p.ReplicaNodes.Length == 3 ? p.IsrNodes.Order().SequenceEqual([1, 2]) : p.LeaderId == -1);
        }
    }

    public async ValueTask DisposeAsync() => await brokers.StartAsync(3);
}

[Full]
[Collection(nameof(ThreeBrokers))]
public sealed class StoppedBrokerTests(ThreeBrokers brokers, StoppedBroker before) : IClassFixture<StoppedBroker>
{
    [Theory]
    [InlineData("3,1,2", 1)]
    [InlineData("1,2,3", 0)]
    public async Task Stopped_replica_is_offline_and_only_a_new_leader_raises_the_epoch(string replicas, int raised)
    {
        (TestPartition partition, int epoch) = before[replicas];

        MetadataResponse.Partition shown = await partition.ShowAsync();
        DescribeTopicPartitionsResponse.Partition described = await partition.DescribeAsync();

        (shown.ErrorCode, shown.LeaderId, shown.LeaderEpoch).ShouldBe((None, 1, epoch + raised));
        AdminCalls.Text(shown.ReplicaNodes, shown.IsrNodes, shown.OfflineReplicas).ShouldBe($"{replicas} 1,2 3");
        (described.ErrorCode, described.LeaderId, described.LeaderEpoch).ShouldBe((None, 1, epoch + raised));
        AdminCalls.Text(described.ReplicaNodes, described.IsrNodes, described.OfflineReplicas).ShouldBe($"{replicas} 1,2 3");
    }

    [Fact]
    public async Task Partition_without_its_only_replica_has_no_leader()
    {
        MetadataResponse.Partition shown = await before["3"].Partition.ShowAsync();
        DescribeTopicPartitionsResponse.Partition described = await before["3"].Partition.DescribeAsync();

        (shown.ErrorCode, shown.LeaderId).ShouldBe((LeaderNotAvailable, -1));
        AdminCalls.Text(shown.ReplicaNodes, shown.IsrNodes, shown.OfflineReplicas).ShouldBe("3  3");
        (described.ErrorCode, described.LeaderId).ShouldBe((None, -1));
    }

    [Fact]
    public async Task Unlike_Kafka_the_loss_of_the_leader_keeps_the_epoch() =>
        (await before["3"].Partition.ShowAsync()).LeaderEpoch.ShouldBe(before["3"].Epoch);

    [Theory]
    [InlineData("3")]
    [InlineData("1,2,3")]
    public async Task Unlike_Kafka_no_replica_is_listed_as_eligible(string replicas)
    {
        DescribeTopicPartitionsResponse.Partition described = await before[replicas].Partition.DescribeAsync();

        described.EligibleLeaderReplicas.ShouldBeEmpty();
        described.LastKnownElr.ShouldBeEmpty();
    }

    [Fact]
    public async Task Metadata_0_omits_the_stopped_replica()
    {
        MetadataResponse.Partition shown = await before["3,1,2"].Partition.ShowAsync(version: 0);

        (shown.ErrorCode, AdminCalls.Text(shown.ReplicaNodes)).ShouldBe((ReplicaNotAvailable, "1,2"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Stopped_broker_is_listed_only_as_fenced(int at)
    {
        MetadataResponse metadata = await brokers.MetadataAsync(null, at: at);
        DescribeClusterResponse all = await brokers.DescribeClusterAsync(withFenced: true, at);

        metadata.Brokers.Select(b => b.NodeId).ShouldBe([1, 2]);
        (await brokers.DescribeClusterAsync(at: at)).Brokers.Select(b => b.BrokerId).ShouldBe([1, 2]);
        all.Brokers.Select(b => (b.BrokerId, b.IsFenced)).ShouldBe([(1, false), (2, false), (3, true)]);
        (all.Brokers[2].Host, all.Brokers[2].Rack).ShouldBe(("127.0.0.1", brokers.RackOf(3)));
        new[] { metadata.ControllerId, all.ControllerId }.ShouldBeSubsetOf([1, 2]);
        (await brokers.CallAsync<DescribeClusterRequest, DescribeClusterResponse>(new() { EndpointType = 2 }, 2, at))
            .ErrorCode.ShouldBe(MismatchedEndpointType);
    }

    [Fact]
    public Task Requests_without_a_leader_are_refused_without_a_hint() => ShouldHaveNoLeaderAsync(before["3"].Partition);

    [Fact]
    public Task Unlike_Kafka_one_of_two_replicas_cannot_lead() => ShouldHaveNoLeaderAsync(before["3,1"].Partition);

    [Fact]
    public async Task New_topic_may_have_the_stopped_broker_as_a_replica()
    {
        foreach (CreateTopicsRequest.Topic asked in new[] { brokers.Define(3), brokers.Define("3,2,1") })
        {
            CreateTopicsResponse.Topic created = await brokers.TryCreateAsync(asked);

            (created.ErrorCode, (int)created.ReplicationFactor).ShouldBe((None, 3));
            TestPartition partition = new(brokers, created.Name, created.TopicId);
            (await partition.AwaitAsync(p => p.IsrNodes.Order().SequenceEqual([1, 2]))).OfflineReplicas.ShouldBe([3]);
        }
        (await brokers.TryCreateAsync(brokers.Define("3"))).ErrorCode.ShouldBe(InvalidReplicaAssignment);
    }

    [Fact]
    public async Task Too_few_in_sync_refuse_acks_all_and_keep_the_log()
    {
        TestPartition partition = before["1,2,3"].Partition;

        (ProduceResponse.Partition refused, _) = await partition.ProduceAsync(1);

        (refused.ErrorCode, refused.BaseOffset).ShouldBe((NotEnoughReplicas, -1));
        (FetchResponse.Partition atEnd, _) = await partition.FetchAsync(1, offset: 1, mayWait: false);
        (atEnd.ErrorCode, atEnd.HighWatermark, atEnd.Records!.Length).ShouldBe((None, 1, 0));
        (await partition.FetchAsync(1, offset: 2)).Result.ErrorCode.ShouldBe(OffsetOutOfRange);
        (await partition.ListOffsetAsync(1)).Offset.ShouldBe(1);
    }

    [Fact]
    public async Task Unlike_Kafka_acks_1_waits_for_a_majority_and_is_visible_with_too_few_in_sync()
    {
        (TestPartition partition, int epoch) = before["2,1,3"];

        (await partition.WriteAsync(2, acks: 1)).ShouldBe(1);

        (FetchResponse.Partition read, _) = await partition.FetchAsync(2, offset: 1, mayWait: false);
        read.HighWatermark.ShouldBe(2);
        read.Records.ShouldNotBeEmpty();
        (await partition.ListOffsetAsync(2)).Offset.ShouldBe(2);
        (await partition.FindEndAsync(2, epoch)).ShouldBe((None, epoch, 2));
    }

    [Fact]
    public async Task Leader_serves_the_rack_of_a_stopped_follower()
    {
        (FetchResponse.Partition read, _) = await before["1,2,3"].Partition.FetchAsync(1, rack: brokers.RackOf(3));

        read.PreferredReadReplica.ShouldBe(-1);
        read.Records.ShouldNotBeEmpty();
    }

    [Fact]
    public async Task Follower_lists_its_copy_without_a_leader() =>
        (await before["3,1"].Partition.DescribeLogDirAsync(1)).Topics.Single().Partitions.ShouldHaveSingleItem();

    [Fact]
    public async Task Move_to_the_stopped_broker_waits_and_a_new_target_replaces_it()
    {
        TestPartition partition = await brokers.CreateAsync("1,2");

        (await partition.MoveAsync([2, 3])).ShouldBe(None);

        (await partition.ListMoveAsync()).ShouldBe("2,3,1 3 1");
        MetadataResponse.Partition shown = await partition.ShowAsync();
        (shown.LeaderId, AdminCalls.Text(shown.ReplicaNodes)).ShouldBe((1, "2,3,1"));
        await partition.WriteAsync(1);
        (await partition.MoveAsync([3, 1])).ShouldBe(None);
        (await partition.ListMoveAsync()).ShouldBe("3,1,2 3 2");
        (await partition.MoveAsync([2])).ShouldBe(None);
        await partition.AwaitReplicasAsync(2);
    }

    [Fact]
    public async Task Unlike_Kafka_a_cancelled_move_keeps_the_order_and_the_epoch()
    {
        TestPartition partition = await brokers.CreateAsync("1,2");
        int epoch = (await partition.ShowAsync()).LeaderEpoch;
        await partition.MoveAsync([2, 3]);

        (await partition.MoveAsync(null)).ShouldBe(None);

        MetadataResponse.Partition shown = await partition.AwaitReplicasAsync(1, 2);
        (shown.LeaderId, shown.LeaderEpoch).ShouldBe((1, epoch));
        (await partition.MoveAsync(null)).ShouldBe(NoReassignmentInProgress);
    }

    [Fact]
    public async Task Stopped_replica_cannot_be_elected()
    {
        (await before["3,1,2"].Partition.ElectAsync()).ErrorCode.ShouldBe(PreferredLeaderNotAvailable);
        (await before["3"].Partition.ElectAsync(TestPartition.Unclean)).ErrorCode.ShouldBe(EligibleLeadersNotAvailable);
    }

    [Fact]
    public async Task Unlike_Kafka_an_unclean_election_names_the_command_that_recovers()
    {
        TestPartition partition = before["3,1"].Partition;

        ElectLeadersResponse.Partition refused = await partition.ElectAsync(TestPartition.Unclean);

        refused.ErrorCode.ShouldBe(EligibleLeadersNotAvailable);
        refused.ErrorMessage!.ShouldContain($"streamctl partition recover {partition.Topic}/0");
    }

    [Fact]
    public async Task Leader_election_tool_gets_every_topic_without_the_partitions_that_need_no_election()
    {
        ElectLeadersResponse response = await brokers.CallAsync<ElectLeadersRequest, ElectLeadersResponse>(new() { TopicPartitions = null }, 2);

        var topics = response.ReplicaElectionResults.ToDictionary(t => t.Name, t => t.Partitions.Select(p => p.ErrorCode));
        topics[before["1,2,3"].Partition.Topic].ShouldBeEmpty();
        topics[before["3,1,2"].Partition.Topic].ShouldBe([PreferredLeaderNotAvailable]);
    }

    [Fact]
    public async Task Topics_tool_finds_a_partition_with_too_few_replicas_in_sync()
    {
        TestPartition partition = before["1,2,3"].Partition;

        (await brokers.MetadataAsync(null)).Topics.Select(t => t.Name).ShouldContain(partition.Topic);
        DescribeTopicPartitionsResponse.Partition described = await partition.DescribeAsync();
        string? minimum = (await brokers.SettingsAsync(AdminCalls.OfTopic, partition.Topic))["min.insync.replicas"].Value;
        (await brokers.DescribeClusterAsync()).Brokers.Length.ShouldBe(2);
        (await partition.ListMoveAsync()).ShouldBeNull();

        (described.ReplicaNodes.Length, described.IsrNodes.Length, minimum).ShouldBe((3, 2, "3"));
    }

    [Fact]
    public async Task Unlike_Kafka_a_stopped_voter_stays_without_its_times()
    {
        DescribeQuorumResponse response = new();

        await Eventually.TrueAsync(async () => (response = await brokers.DescribeQuorumAsync(1)).Topics[0].Partitions[0] is
        {
            LeaderId: 1 or 2, CurrentVoters: [{ LastFetchTimestamp: > 0 }, _, { ReplicaId: 3, LastFetchTimestamp: -1, LastCaughtUpTimestamp: -1 }],
        });

        response.Nodes.Select(n => n.NodeId).ShouldBe([1, 2, 3]);
    }

    private static async Task ShouldHaveNoLeaderAsync(TestPartition partition)
    {
        (ProduceResponse.Partition written, ProduceResponse.NodeEndpoint[] forWriters) = await partition.ProduceAsync(1);
        (FetchResponse.Partition read, FetchResponse.NodeEndpoint[] forReaders) = await partition.FetchAsync(1, mayWait: false);

        (written.ErrorCode, written.CurrentLeader, forWriters.Length).ShouldBe((NotLeaderOrFollower, null, 0));
        (read.ErrorCode, read.CurrentLeader, forReaders.Length).ShouldBe((NotLeaderOrFollower, null, 0));
        (await partition.ListOffsetAsync(1)).ErrorCode.ShouldBe(NotLeaderOrFollower);
    }
}
