using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Remote;

/// <summary>How an API server keeps up with the partitions of an agent.</summary>
public sealed class FollowingTests
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BelowBarrierTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan UntilMarksAreOld = TimeSpan.FromSeconds(1.1);

    private readonly TaskCompletionSource _resumed = new();
    private readonly ManualTimeProvider _clock = new();
    private ClusterRig _rig = null!;
    private ClusterProcess _agent = null!;
    private ClusterProcess _api = null!;
    private TopicPartition _partition;

    [Fact]
    public void A_fetch_that_has_waited_long_still_learns_of_new_records() => Run(async () =>
    {
        Task<PartitionFetch> waiting = FetchAsync(0, LongWait);
        await Task.Delay(TimeSpan.FromSeconds(6), _clock, Ct);

        await AppendAsync(_agent);

        (await waiting.WaitAsync(Patience, _clock, Ct)).HighWatermark.ShouldBe(1);
    });

    [Fact]
    public void New_objects_load_while_the_reader_still_waits_for_an_earlier_one() => Run(async () =>
    {
        await FetchAsync(0, TimeSpan.FromMilliseconds(300));
        Task<PartitionFetch> waiting = FetchAsync(0, LongWait);
        int loads = 0;
        _rig.Objects.BeforeRead = (_, _) =>
        {
            Interlocked.Increment(ref loads);
            return _resumed.Task;
        };

        for (int objects = 1; objects <= 3; objects++)
        {
            await AppendAsync(_agent);
            await UntilAsync(() => Volatile.Read(ref loads) == objects);
        }

        _resumed.SetResult();
        (await waiting).Error.ShouldBe(BrokerErrorCode.None);
    });

    [Fact]
    public void A_read_that_does_not_wait_sees_acknowledged_records() => Run(async () =>
    {
        await FetchAsync(0, TimeSpan.Zero);
        await AppendAsync(_api);

        (await FetchAsync(0, TimeSpan.Zero)).HighWatermark.ShouldBe(1);
    });

    [Fact]
    public void A_reader_of_old_records_learns_the_new_end() => Run(async () =>
    {
        await AppendAsync(_agent);
        await FetchAsync(0, LongWait);
        await AppendAsync(_agent);
        await Task.Delay(UntilMarksAreOld, _clock, Ct);

        (await FetchAsync(0, LongWait)).HighWatermark.ShouldBe(2);
    });

    [Fact]
    public void Deleted_records_are_not_served_while_another_reader_waits_at_the_end() => Run(async () =>
    {
        await AppendAsync(_agent);
        await FetchAsync(0, LongWait);
        Task<PartitionFetch> waiting = FetchAsync(1, TimeSpan.FromSeconds(1.5));
        await _agent.Broker.Partitions.DeleteRecordsAsync(_partition, 1, Ct);
        await Task.Delay(UntilMarksAreOld, _clock, Ct);

        (await FetchAsync(0, LongWait)).Error.ShouldBe(BrokerErrorCode.OffsetOutOfRange);
        await waiting;
    });

    [Fact]
    public void Known_records_are_served_while_the_metadata_hangs() => Run(async () =>
    {
        TopicPartition empty = await CreateAsync("empty");
        await AppendAsync(_agent);
        await FetchAsync(0, LongWait);
        _api.Metadata.BeforeLeaseRead = () => _resumed.Task;

        PartitionFetch read = await FetchAsync(LongWait, new(_partition, 0, 1 << 20), new(empty, 0, 1 << 20))
            .WaitAsync(BelowBarrierTimeout, _clock, Ct);

        (read.Error, read.HighWatermark).ShouldBe((BrokerErrorCode.None, 1));
    });

    [Fact]
    public void An_offset_that_was_acknowledged_before_its_commit_is_in_range() => Run(async () =>
    {
        _agent.Metadata.BeforeCommit = _ => _resumed.Task;
        await AppendAsync(_agent, Acks.Leader);
        (await AppendAsync(_agent, Acks.Leader)).BaseOffset.ShouldBe(1);

        (await FetchAsync(1, TimeSpan.Zero)).Error.ShouldBe(BrokerErrorCode.None);
        (await FetchAsync(3, TimeSpan.Zero)).Error.ShouldBe(BrokerErrorCode.OffsetOutOfRange);
    });

    [Fact]
    public void The_latest_offset_includes_records_that_another_server_has_committed() => Run(async () =>
    {
        for (int end = 1; end <= 10; end++)
        {
            await AppendAsync(_agent);
            (await FindLatestAsync()).Offset.ShouldBe(end);
        }
    });

    [Fact]
    public void The_latest_offset_waits_for_records_that_another_server_has_acknowledged_before_their_commit() => Run(async () =>
    {
        _agent.Metadata.BeforeCommit = _ => _resumed.Task;
        await AppendAsync(_agent, Acks.Leader);

        Task<OffsetResult> latest = FindLatestAsync();
        await UntilAsync(() => latest.IsCompleted || _api.Broker.Partitions.Describe(_partition).LogEndOffset == 1);
        _resumed.SetResult();

        (await latest).Offset.ShouldBe(1);
    });

    [Fact]
    public void A_waiting_fetch_learns_of_new_records_from_the_metadata_if_the_leader_does_not_answer() => Run(async () =>
    {
        _api = await _rig.AddAsync("api-2", capacity: 0, peers: new DirectPeerCalls(_ => null));
        await FetchAsync(0, TimeSpan.Zero);
        Task<PartitionFetch> waiting = FetchAsync(0, LongWait);

        await AppendAsync(_agent);

        (await waiting.WaitAsync(Patience, _clock, Ct)).HighWatermark.ShouldBe(1);
    });

    [Theory]
    [InlineData(BrokerErrorCode.NotLeader)]
    [InlineData(BrokerErrorCode.Fenced)]
    [InlineData(BrokerErrorCode.ShuttingDown)]
    public void A_batch_that_a_former_leader_refuses_is_resent_four_times(BrokerErrorCode error) => Run(async () =>
    {
        DirectPeerCalls peers = new(_ => null) { Answer = _ => new PeerAnswer(PeerArrival.Answered, AppendResult.Refused(error, "moved")) };
        ClusterProcess api = await _rig.AddAsync("api-2", capacity: 0, peers: peers);
        await api.Broker.Cluster.ReadAsync(isFresh: true);

        (await AppendAsync(api)).Error.ShouldBe(error);

        peers.Answered.ShouldBe(5);
    });

    [Fact]
    public void A_waiting_fetch_learns_that_its_topic_was_deleted() => Run(async () =>
    {
        await FetchAsync(0, TimeSpan.Zero);
        Task<PartitionFetch> waiting = FetchAsync(0, LongWait);

        await _api.Broker.TopicAdmin.DeleteAsync(_partition.Topic, Ct);

        (await waiting.WaitAsync(Patience, _clock, Ct)).Error.ShouldBe(BrokerErrorCode.UnknownTopic);
    });

    [Fact]
    public void A_partition_without_a_leader_does_not_delay_the_news_of_others() => Run(async () =>
    {
        _agent.Metadata.OnCall = Failing(nameof(ILeaseStore.TakeLeasesAsync), () => new MetadataUnavailableException("The test says so."));
        TopicDescription orphan = _api.Broker.Topics.Find("t")! with { Id = new TopicId(Guid.NewGuid()), Name = "orphan" };
        await _rig.Store.CreateTopicAsync(orphan, Ct);
        await UntilAsync(() => _api.Broker.Topics.Find("orphan") is not null);
        await FetchAsync(TimeSpan.FromMilliseconds(300), new(_partition, 0, 1 << 20), new(new(orphan.Id, 0), 0, 1 << 20));
        Task<PartitionFetch> waiting = FetchAsync(0, LongWait);
        await FetchAsync(0, TimeSpan.Zero); // When this returns, the waiting fetch has finished reading the metadata.
        _api.Metadata.BeforeLeaseRead = () => _resumed.Task;
        await Task.Delay(TimeSpan.FromMilliseconds(700), _clock, Ct);

        await AppendAsync(_agent);

        (await waiting.WaitAsync(BelowBarrierTimeout, _clock, Ct)).HighWatermark.ShouldBe(1);
    });

    /// <summary>PostgreSQL does that while a password is being changed.</summary>
    [Fact]
    public void Appends_continue_if_the_metadata_refuses_the_search_for_a_leader() => Run(async () =>
    {
        DirectPeerCalls peers = new(_ => null)
        {
            Answer = static call => new PeerAnswer(PeerArrival.Answered, call == 1 ? AppendResult.Refused(BrokerErrorCode.NotLeader, "moved") : default),
        };
        ClusterProcess api = await _rig.AddAsync("api-2", capacity: 0, peers: peers);
        await api.Broker.Cluster.ReadAsync(isFresh: true);
        api.Metadata.OnCall = Failing(nameof(ISessionStore.ReadChangesAsync), () => new BrokerException(BrokerErrorCode.StorageFailed, "Wrong password."));

        (await AppendAsync(api)).Error.ShouldBe(BrokerErrorCode.None);
    });

    private void Run(Func<Task> test) => OneThread.Run(
        async () =>
        {
            await using (_rig = await ClusterRig.StartAsync(_clock))
            {
                _agent = await _rig.AddAsync("a");
                _api = await _rig.AddAsync("api", capacity: 0);
                _partition = await CreateAsync("t");
                try
                {
                    await test();
                }
                finally
                {
                    _resumed.TrySetResult();
                }
            }
        },
        _clock);

    private Task UntilAsync(Func<bool> condition) => UntilAsync(() => Task.FromResult(condition()));

    private async Task UntilAsync(Func<Task<bool>> condition)
    {
        for (long began = _clock.GetTimestamp(); !await condition(); await Task.Delay(TimeSpan.FromMilliseconds(10), _clock, Ct))
        {
            _clock.GetElapsedTime(began).ShouldBeLessThan(Patience);
        }
    }

    private static Action<string> Failing(string method, Func<Exception> fault) => called =>
    {
        if (called == method)
        {
            throw fault();
        }
    };

    private async Task<TopicPartition> CreateAsync(string topic)
    {
        TopicPartition partition = new((await _agent.Broker.TopicAdmin.CreateAsync(topic, 1, null, TopicConfig.Default, Ct)).Id, 0);
        await UntilAsync(async () => (await _api.Broker.Cluster.ReadAsync(isFresh: true))!.LeaderOf(partition).Node is not null
            && _api.Broker.Topics.Find(topic) is not null && _agent.Broker.Partitions.Describe(partition).Online);
        return partition;
    }

    private async Task<AppendResult> AppendAsync(ClusterProcess process, Acks acks = Acks.All)
    {
        byte[] batch = EngineRig.Batch(["value"]);
        Task<AppendResult> answer = process.Broker.AppendBatch(_partition, batch, acks);
        return await answer;
    }

    private Task<OffsetResult> FindLatestAsync() =>
        _api.Broker.Partitions.FindOffsetAsync(_partition, OffsetQuery.Latest, 0, ReadConsistency.Strong, Ct);

    private Task<PartitionFetch> FetchAsync(long offset, TimeSpan wait) => FetchAsync(wait, new FetchPartition(_partition, offset, 1 << 20));

    // Returns the error and the marks of the first partition.
    private async Task<PartitionFetch> FetchAsync(TimeSpan wait, params FetchPartition[] wanted)
    {
        using FetchResult result = await _api.Broker.Partitions.FetchAsync(new FetchRequest(wanted, 1, 1 << 20, wait), Ct);
        return result.Partitions[0];
    }
}
