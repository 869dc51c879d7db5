using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Transactions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Transactions;

/// <summary>Whole engines of one cluster.</summary>
public sealed class FleetTransactionTests : IAsyncLifetime
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private ClusterRig _rig = null!;

    public async ValueTask InitializeAsync()
    {
        _rig = await ClusterRig.StartAsync();
        _rig.Options = _rig.Options with { Transactions = new TransactionOptions { CheckInterval = TimeSpan.FromMilliseconds(20) } };
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Leader_of_the_shard_coordinates_and_its_successor_finishes_what_it_has_decided()
    {
        ClusterProcess[] agents = [await _rig.AddAsync("a"), await _rig.AddAsync("b")];
        await _rig.SettleAsync();
        ClusterProcess first = await _rig.FindCoordinatorAsync("x"), second = agents.Single(a => a != first);
        TopicPartition partition = await CreateAsync(first);
        BrokerException refusal = await second.Broker.Transactions.InitAsync("x", Minute, null, Ct).ShouldThrowAsync<BrokerException>();
        (refusal.Code, refusal.Partition).ShouldBe((BrokerErrorCode.NotLeader, first.Broker.Transactions.ShardOf("x")));
        ProducerIdentity producer = await first.Broker.Transactions.InitAsync("x", Minute, null, Ct);
        await first.Broker.Transactions.AddPartitionsAsync("x", producer, [partition], Ct);
        (await second.Broker.Transactions.ListAsync(Ct)).ShouldBeEmpty();

        // The coordinator stores the outcome, and dies before it learns that.
        first.Metadata.LosesReplyOf = nameof(ITransactionStore.TryChangeTransactionAsync);
        first.Metadata.OnCall = _ => first.Metadata.Unavailable |= first.Metadata.LosesReplyOf is null;
        await first.Broker.Transactions.EndAsync("x", producer, commits: true, bumpsEpoch: false, Ct).ShouldThrowAsync<BrokerException>();
        await _rig.KillAsync(first);
        first.Metadata.OnCall = null;

        await Eventually.TrueAsync(async () => (await _rig.Store.FindTransactionAsync("", "x", Ct))!.State == TransactionState.CompleteCommit);
        second.Broker.Partitions.Describe(partition).HighWatermark.ShouldBe(1);
    }

    [Fact]
    public async Task Api_server_serves_transactions_and_an_agent_aborts_those_that_time_out()
    {
        ClusterProcess agent = await _rig.AddAsync("a"), api = await _rig.AddAsync("api", capacity: 0);
        await _rig.SettleAsync();
        TopicPartition partition = await CreateAsync(api);
        MemberIdentity member = await (await _rig.FindCoordinatorAsync("g")).JoinAsync("g");
        ITransactionCoordinator transactions = api.Broker.Transactions;
        ProducerIdentity producer = await transactions.InitAsync("x", Minute, null, Ct);

        await transactions.AddPartitionsAsync("x", producer, [partition], Ct);
        (await transactions.CommitOffsetsAsync(new("x", producer, "g", member, [new(partition, 5)]), Ct)).ShouldBe([BrokerErrorCode.None]);
        (await agent.Broker.Transactions.FetchStableOffsetsAsync("g", null, Ct)).Unstable.ShouldBe([partition]);
        await transactions.EndAsync("x", producer, commits: true, bumpsEpoch: false, Ct);
        StableOffsets offsets = await agent.Broker.Transactions.FetchStableOffsetsAsync("g", null, Ct);
        (offsets.Offsets.Single().Offset, offsets.Unstable.Count).ShouldBe((5, 0));

        producer = await transactions.InitAsync("x", TimeSpan.FromMilliseconds(1), null, Ct);
        await transactions.AddPartitionsAsync("x", producer, [partition], Ct);
        await Eventually.TrueAsync(async () => (await transactions.DescribeAsync("x", Ct))!.State == TransactionState.CompleteAbort);
        agent.Broker.Partitions.Describe(partition).HighWatermark.ShouldBe(2);
    }

    /// <summary>The leader does not know that another process has written the last markers. So its check of the batch writes them again.</summary>
    [Fact]
    public async Task Batch_begins_the_next_transaction_at_a_leader_that_has_not_ended_the_last_one()
    {
        _rig.Options = _rig.Options with { Transactions = new TransactionOptions { CheckInterval = Minute } };
        ClusterProcess agent = await _rig.AddAsync("a"), api = await _rig.AddAsync("api", capacity: 0);
        await _rig.SettleAsync();
        TopicPartition partition = await CreateAsync(api);
        ProducerIdentity producer = await api.Broker.Transactions.InitAsync("x", Minute, null, Ct);
        await api.Broker.Transactions.AddPartitionsAsync("x", producer, [partition], Ct);
        producer = await api.Broker.Transactions.EndAsync("x", producer, commits: true, bumpsEpoch: true, Ct);
        await Eventually.TrueAsync(async () => (await api.Broker.Transactions.DescribeAsync("x", Ct))!.State == TransactionState.CompleteCommit);
        TaskCompletionSource queued = new(TaskCreationOptions.RunContinuationsAsynchronously);
        agent.Metadata.BeforeTransactionRead = () => queued.Task;

        Task<AppendResult> answer = Append(agent, partition, producer);
        queued.SetResult();

        AppendResult result = await answer;
        (result.Error, result.BaseOffset).ShouldBe((BrokerErrorCode.None, 1));
    }

    [Fact]
    public async Task Transaction_over_a_deleted_topic_ends()
    {
        ClusterProcess agent = await _rig.AddAsync("a");
        await _rig.FindCoordinatorAsync("x");
        TopicPartition deleted = await CreateAsync(agent), kept = await CreateAsync(agent, "kept");
        ProducerIdentity producer = await agent.Broker.Transactions.InitAsync("x", Minute, null, Ct);
        await agent.Broker.Transactions.AddPartitionsAsync("x", producer, [deleted, kept], Ct);

        await agent.Broker.TopicAdmin.DeleteAsync(deleted.Topic, Ct);
        await agent.Broker.Transactions.EndAsync("x", producer, commits: true, bumpsEpoch: false, Ct);

        await Eventually.TrueAsync(async () => (await agent.Broker.Transactions.DescribeAsync("x", Ct))!.State == TransactionState.CompleteCommit);
        agent.Broker.Partitions.Describe(kept).HighWatermark.ShouldBe(1);
    }

    [Fact]
    public async Task Each_agent_group_has_its_own_ids_and_offsets()
    {
        ClusterProcess[] agents = [await _rig.AddAsync("a"), await _rig.AddAsync("b", group: "east")];
        await Eventually.TrueAsync(async () => await agents[0].TryDescribeAsync("x") == 0 && await agents[1].TryDescribeAsync("x") == 0);
        TopicPartition partition = await CreateAsync(agents[1]);
        ITransactionCoordinator west = agents[0].Broker.Transactions, east = agents[1].Broker.Transactions;
        ProducerIdentity producer = await east.InitAsync("x", Minute, null, Ct);
        await east.CommitOffsetsAsync(new("x", producer, "x", null, [new(partition, 5)]) { Begins = true }, Ct);

        (await west.InitAsync("x", Minute, null, Ct)).Id.ShouldNotBe(producer.Id);
        (await west.FetchStableOffsetsAsync("x", null, Ct)).Unstable.ShouldBeEmpty();
        (await east.FetchStableOffsetsAsync("x", null, Ct)).Unstable.ShouldBe([partition]);
        await east.EndAsync("x", producer, commits: true, bumpsEpoch: false, Ct);

        (await agents[1].FetchAsync("x", partition)).ShouldBe(5);
        (await agents[0].Groups.FetchOffsetsAsync("x", null, Ct)).ShouldBeEmpty();
    }

    private static Task<AppendResult> Append(ClusterProcess leader, TopicPartition partition, ProducerIdentity producer)
    {
        byte[] batch = TestBatch.Transactional("x", producer.Id, producer.Epoch);
        return leader.Broker.AppendBatch(partition, batch, Acks.All, new TransactionClaim("x", true));
    }

    private static async Task<TopicPartition> CreateAsync(ClusterProcess through, string name = "t") =>
        new((await through.Broker.TopicAdmin.CreateAsync(name, 1, null, TopicConfig.Default, Ct)).Id, 0);
}
