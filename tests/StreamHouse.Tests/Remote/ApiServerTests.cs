using StreamHouse.Broker;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;

namespace StreamHouse.Tests.Remote;

/// <summary>An engine that leads no partitions, beside two that lead them.</summary>
public sealed class ApiServerTests : IAsyncLifetime
{
    private const int Partitions = 4;

    private ClusterRig _rig = null!;
    private ClusterProcess _agent = null!;
    private ClusterProcess _api = null!;
    private TopicDescription _topic = null!;

    private IPartitions Api => _api.Broker.Partitions;

    public async ValueTask InitializeAsync()
    {
        _rig = await ClusterRig.StartAsync();
        _agent = await _rig.AddAsync("a");
        await _rig.AddAsync("b");
        _api = await _rig.AddAsync("api", capacity: 0);
        await _rig.SettleAsync();
        _topic = await _api.Broker.TopicAdmin.CreateAsync("t", Partitions, null, TopicConfig.Default, Ct);
        await Eventually.TrueAsync(async () =>
        {
            await _api.Broker.Cluster.ReadAsync(isFresh: true);
            return Enumerable.Range(0, Partitions).Select(Of).All(p =>
                _api.Broker.Cluster.View!.LeaderOf(p).Node is { } leader && _rig.Find(leader.AgentId).Broker.Partitions.Describe(p).Online);
        });
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task It_leads_nothing_and_serves_every_partition()
    {
        _api.Broker.Cluster.View!.Nodes.Count.ShouldBe(3);
        for (int p = 0; p < Partitions; p++)
        {
            (await AppendAsync(p, "first")).BaseOffset.ShouldBe(0);
            (await AppendAsync(p, "second")).BaseOffset.ShouldBe(1);

            (await Api.FindOffsetAsync(Of(p), OffsetQuery.Latest, -1, ReadConsistency.Strong, Ct)).Offset.ShouldBe(2, "the acknowledged records are below the end");
            using FetchResult read = await FetchAsync(p, 0, TimeSpan.Zero);
            (read.Partitions[0].Error, read.Partitions[0].HighWatermark).ShouldBe((BrokerErrorCode.None, 2));
            read.Partitions[0].Bytes.ShouldBeGreaterThan(0);
            _api.Broker.Cluster.View!.LeaderOf(Of(p)).Node!.AgentId.ShouldNotBe("api");
        }
    }

    [Fact]
    public async Task A_waiting_fetch_learns_of_new_records_from_the_leader()
    {
        await AppendAsync(0, "known");
        using (await FetchAsync(0, 0, TimeSpan.Zero))
        {
        }
        ValueTask<FetchResult> waiting = FetchAsync(0, 1, TimeSpan.FromHours(1));
        (await FetchAsync(0, 1, TimeSpan.FromMilliseconds(50))).Dispose();
        waiting.IsCompleted.ShouldBeFalse();

        await AppendAsync(0, "new");

        using FetchResult read = await waiting.AsTask().Soon();
        read.Partitions[0].HighWatermark.ShouldBe(2);
    }

    [Fact]
    public async Task Groups_work_through_it()
    {
        MemberIdentity member = await _api.JoinAsync("g");
        await AppendAsync(0, "value");

        (await _api.CommitAsync("g", member, Of(0), 1)).ShouldBe(BrokerErrorCode.None);
        (await _api.FetchAsync("g", Of(0))).ShouldBe(1);
        (await _api.Groups.HeartbeatAsync("g", member, Ct)).ShouldBe(BrokerErrorCode.None);
        (await _api.Groups.DescribeAsync("g", Ct)).Members.ShouldHaveSingleItem().MemberId.ShouldBe(member.MemberId);
        (await _api.Groups.ListAsync(GroupFilter.All, Ct)).ShouldHaveSingleItem().Group.ShouldBe("g");
        (await _api.Groups.DeleteGroupsAsync(["g"], Ct)).ShouldBe([BrokerErrorCode.GroupNotEmpty]);
        (await _api.Groups.LeaveAsync("g", [new LeavingMember(member.MemberId)], Ct)).Error.ShouldBe(BrokerErrorCode.None);
        (await _api.Groups.DeleteGroupsAsync(["g"], Ct)).ShouldBe([BrokerErrorCode.None]);
    }

    [Fact]
    public async Task Records_are_deleted_by_their_leader()
    {
        await AppendAsync(1, "old");
        await AppendAsync(1, "new");

        (await Api.DeleteRecordsAsync(Of(1), 1, Ct)).ShouldBe(1);
        (await Api.FindOffsetAsync(Of(1), OffsetQuery.Earliest, -1, ReadConsistency.Strong, Ct)).Offset.ShouldBe(1);
        using FetchResult read = await FetchAsync(1, 0, TimeSpan.Zero);
        read.Partitions[0].Error.ShouldBe(BrokerErrorCode.OffsetOutOfRange);
    }

    [Fact]
    public async Task Records_go_on_to_the_next_leader_when_one_is_killed()
    {
        await AppendAsync(0, "before");

        await _rig.KillAsync(_agent);

        for (int p = 0; p < Partitions; p++)
        {
            AppendResult result;
            do
            {
                result = await AppendAsync(p, "after");
            }
            while (result.Error.IsRetriable());
            result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
        }
    }

    [Fact]
    public async Task It_knows_a_change_of_topics_when_another_server_has_acknowledged_it()
    {
        ITopicAdmin admin = _agent.Broker.TopicAdmin;

        await admin.DeleteAsync(_topic.Id, Ct);
        _api.Broker.Topics.Find("t").ShouldBeNull();
        TopicDescription again = await admin.CreateAsync("t", 1, null, TopicConfig.Default, Ct);
        _api.Broker.Topics.Find("t").ShouldNotBeNull().Id.ShouldBe(again.Id);
        await admin.AddPartitionsAsync(again.Id, 2, Ct);
        _api.Broker.Topics.Find("t").ShouldNotBeNull().Partitions.ShouldBe(2);
    }

    [Fact]
    public async Task Groups_without_a_coordinator_are_an_error_and_not_an_empty_list()
    {
        await _api.JoinAsync("g");
        await _rig.KillAsync(_agent);
        await _rig.KillAsync(_rig.Find("b"));

        (await Should.ThrowAsync<BrokerException>(_api.Groups.ListAsync(GroupFilter.All, Ct))).Code.ShouldBe(BrokerErrorCode.NotLeader);
    }

    [Fact]
    public async Task A_batch_that_can_never_be_forwarded_is_too_large()
    {
        await _api.Broker.TopicAdmin.SetConfigAsync(_topic.Id, TopicConfig.Default.With("max.message.bytes", "100000000"), Ct);

        AppendResult result = await AppendAsync(0, new byte[EngineRig.Options.Tail.WaitingBytesMax + 1]);

        result.Error.ShouldBe(BrokerErrorCode.BatchTooLarge);
        result.Message.ShouldNotBeNull().ShouldContain("Tail:WaitingBytesMax");
    }

    [Fact]
    public async Task A_partition_cannot_be_moved_to_it() =>
        (await Should.ThrowAsync<BrokerException>(_agent.Broker.Cluster.Admin.MoveAsync(Of(0), "api", Ct))).Message.ShouldContain("is an API server");

    [Fact]
    public async Task Readiness_names_missing_agents()
    {
        (await _api.Broker.Server.CheckHealthAsync(Ct)).State.ShouldBe(HealthState.Ready);
        await using ClusterRig empty = await ClusterRig.StartAsync();
        ClusterProcess lonely = await empty.AddAsync("api", capacity: 0);

        HealthReport report = await lonely.Broker.Server.CheckHealthAsync(Ct);

        report.State.ShouldBe(HealthState.Unavailable);
        report.Checks.Single(c => c.Name == "agents").Error.ShouldBe("No agent is running in this server's agent group. Start one.");
    }

    [Fact]
    public async Task Readiness_needs_the_answer_of_one_agent()
    {
        string? reachable = null;
        DirectPeerCalls peers = new(node => node.AgentId == reachable ? _rig.Find(node.AgentId).Broker : null);
        ClusterProcess api = await _rig.AddAsync("api-2", capacity: 0, peers: peers);

        (await api.Broker.Server.CheckHealthAsync(Ct)).Checks.Single(c => c.Name == "agents").Error.ShouldStartWith("No agent answers");
        reachable = _api.Broker.Cluster.View!.LeaderOf(Of(0)).Node!.AgentId;
        (await api.Broker.Server.CheckHealthAsync(Ct)).State.ShouldBe(HealthState.Ready);
    }

    /// <summary>Such a batch must not reach the lane of its partition, where it would stop the ones behind it.</summary>
    [Fact]
    public async Task Batches_of_a_wrong_size_are_refused_as_by_the_leader()
    {
        (await AppendAsync(0, new byte[3])).Error.ShouldBe(BrokerErrorCode.CorruptBatch);
        (await AppendAsync(0, new byte[2 << 20])).Error.ShouldBe(BrokerErrorCode.BatchTooLarge);

        (await AppendAsync(0, "good")).Error.ShouldBe(BrokerErrorCode.None);
    }

    /// <summary>A refusal allows a producer to send the records again under another identity, which would store them twice.</summary>
    [Fact]
    public async Task A_batch_that_may_be_stored_is_never_called_refused()
    {
        // The connection breaks after the first append, and then there is none.
        DirectPeerCalls peers = new(_ => null)
        {
            Answer = static call => call == 1
                ? new PeerAnswer(PeerArrival.Unknown, AppendResult.Refused(BrokerErrorCode.TimedOut, "lost"))
                : new PeerAnswer(PeerArrival.NotSent, AppendResult.Refused(BrokerErrorCode.NotLeader, "not sent")),
        };
        ClusterProcess api = await _rig.AddAsync("api-2", capacity: 0, peers: peers);
        await api.Broker.Cluster.ReadAsync(isFresh: true);

        AppendResult result = await AppendAsync(api.Broker, 0, EngineRig.Batch(["value"], producer: 7, sequence: 0));

        peers.Answered.ShouldBeGreaterThan(1);
        result.Error.ShouldBe(BrokerErrorCode.TimedOut);
    }

    /// <summary>A paused process reads such a batch when later ones are long stored.</summary>
    [Fact]
    public async Task A_batch_for_another_epoch_of_the_leader_is_refused()
    {
        PartitionLeader leader = _api.Broker.Cluster.View!.LeaderOf(Of(0));
        LocalBroker agent = _rig.Find(leader.Node!.AgentId).Broker;
        byte[] batch = EngineRig.Batch(["late"]);

        (await SendAsync(leader.Epoch - 1, attempt: 1)).Error.ShouldBe(BrokerErrorCode.NotLeader);
        (await SendAsync(leader.Epoch, attempt: 1)).Error.ShouldBe(BrokerErrorCode.NotLeader, "It comes after a refused one.");
        (await SendAsync(leader.Epoch, attempt: 2)).Error.ShouldBe(BrokerErrorCode.None);

        Task<AppendResult> SendAsync(long epoch, int attempt)
        {
            SharedBuffer buffer = agent.Buffers.Rent(batch.Length);
            batch.CopyTo(buffer.Span);
            AppendRequest request = new(Of(0), new BufferSlice(buffer, 0, batch.Length), Acks.All);
            Task<AppendResult> answer = agent.Peer.Append(Guid.Empty, new PeerAppend(request, attempt, Position: 0, Missing: null) { Epoch = epoch });
            buffer.Release();
            return answer;
        }
    }

    private TopicPartition Of(int partition) => new(_topic.Id, partition);

    private Task<AppendResult> AppendAsync(int partition, string value) => AppendAsync(partition, EngineRig.Batch([value]));

    private Task<AppendResult> AppendAsync(int partition, byte[] batch) => AppendAsync(_api.Broker, partition, batch);

    private async Task<AppendResult> AppendAsync(LocalBroker api, int partition, byte[] batch)
    {
        Task<AppendResult> answer = api.AppendBatch(Of(partition), batch, Acks.All);
        return await answer.WaitAsync(Eventually.Limit, Ct);
    }

    private ValueTask<FetchResult> FetchAsync(int partition, long offset, TimeSpan wait) =>
        Api.FetchAsync(new FetchRequest([new FetchPartition(Of(partition), offset, 1 << 20)], 1, 1 << 20, wait), Ct);
}
