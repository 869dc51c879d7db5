using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Tests.Metadata;

public abstract class ReplicaStoreContract : MetadataStoreContract
{
    [Fact]
    public async Task A_leader_takes_a_held_lease_and_a_lower_term_or_another_group_takes_none()
    {
        Lease row = await CreateAsync();

        (await ClaimAsync(1, row, term: 5)).Single().Epoch.ShouldBe(1);
        (await ClaimAsync(2, row, term: 6)).Single().Epoch.ShouldBe(2);
        (await ClaimAsync(1, row, term: 5)).ShouldBeEmpty();
        (await ClaimAsync(1, row with { GroupId = row.GroupId + 1 }, term: 7)).ShouldBeEmpty();
        (await ClaimAsync(9, row, term: 7)).ShouldBeEmpty("It has no session.");

        Lease again = (await ClaimAsync(2, row, term: 6)).Single();
        (again.Epoch, again.Holder, again.Term).ShouldBe((3, Id(2), 6));
        (await Store.CommitAsync(Commit(Id(1), Slice(row.Partition, 1, 0, 10)), Ct)).ShouldBe([SliceOutcome.Fenced]);
    }

    [Fact]
    public async Task No_other_call_takes_the_lease_of_a_quorum_partition()
    {
        Lease row = await CreateAsync();

        (await Store.TakeLeasesAsync(Id(1), [new(row.Partition, row.Epoch)], Ct)).ShouldBeEmpty();
        (await Store.TakeTopicLeasesAsync(row.Partition.Topic, Id(1), null, Ct)).ShouldBeEmpty();
        (await Store.TakeAllLeasesAsync(Id(1), Id(7), Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_change_needs_the_last_revision_and_a_report_also_the_term()
    {
        Lease row = await CreateAsync();
        await ClaimAsync(1, row, term: 5);
        ReplicaSet moved = row.Replicas!.MoveTo([1, 2, 4], row.Epoch);
        long version = (await Store.ReadChangesAsync(0, Ct)).Version;

        (await Store.ChangeReplicasAsync([ReplicaChange.Of(row, moved, term: 4)], Ct)).ShouldBe([false]);
        (await Store.ChangeReplicasAsync([ReplicaChange.Of(row, moved), ReplicaChange.Of(row, row.Replicas, term: 5)], Ct)).ShouldBe([true, false]);

        ReplicaSet stored = (await Store.ReadChangesAsync(version, Ct)).Leases.Single().Replicas!;
        stored.Wanted.ShouldBe([new(1, 1), new(2, 2), new(4, 4)]);
        stored.Leaving.ShouldBe([new(3, 3)]);
        (stored.Revision, stored.Step).ShouldBe((2, MoveStep.Waiting));
    }

    [Fact]
    public async Task Partitions_that_another_server_has_added_keep_their_replicas()
    {
        TopicId topic = (await CreateAsync()).Partition.Topic;

        await Store.AddQuorumPartitionsAsync(topic, 2, [ReplicaSet.Found([2])], Ct);
        await Store.AddQuorumPartitionsAsync(topic, 3, [ReplicaSet.Found([1]), ReplicaSet.Found([3])], Ct);

        (await Store.ListLeasesAsync(Ct)).Select(row => row.Replicas!.Preferred).ShouldBe([1, 2, 3]);
    }

    [Fact]
    public async Task Quorum_topic_keeps_a_unified_server_out()
    {
        await CreateAsync();

        (await Should.ThrowAsync<BrokerException>(Store.RegisterSessionAsync(SessionOf(9) with { IsAlone = true }, null, Ct)))
            .Message.ShouldContain("unified server");
    }

    [Fact]
    public async Task An_agent_with_a_new_log_has_lost_its_old_one_and_a_copied_log_is_refused()
    {
        await CreateAsync();

        await Store.RegisterSessionAsync(SessionOf(4) with { AgentId = "agent-1" }, null, Ct);
        await Should.ThrowAsync<RegistrationRefusedException>(Store.RegisterSessionAsync(SessionOf(5) with { Holder = 2 }, null, Ct));
        await Store.CloseSessionAsync(Id(3), Ct);
        await Store.ForgetHolderAsync(2, Ct);
        await Store.ForgetHolderAsync(3, Ct);

        (await Store.ReadChangesAsync(0, Ct)).Holders!.Select(h => (h.Id, h.NodeId, h.State))
            .ShouldBe([(1, 1, HolderState.Lost), (4, 1, HolderState.Active), (2, 2, HolderState.Active)]);
    }

    [Fact]
    public async Task A_new_group_fences_the_old_one_and_aborts_the_partitions_open_transactions()
    {
        Lease row = (await ClaimAsync(1, await CreateAsync(), term: 5)).Single();
        await AddAsync("a-open", 10, TransactionState.Ongoing, row.Partition);
        await AddAsync("b-elsewhere", 11, TransactionState.Ongoing, row.Partition with { Partition = 1 });
        await AddAsync("c-committed", 12, TransactionState.CompleteCommit);
        Refounding plan = new(new(row.Partition, row.Epoch), 0, 7, ReplicaSet.Found([3]), [10, 12]);

        (await Store.RefoundAsync(plan with { TieredEndOffset = 1 }, Ct)).ShouldBeFalse();
        (await Store.RefoundAsync(plan, Ct)).ShouldBeTrue();
        (await Store.RefoundAsync(plan, Ct)).ShouldBeFalse();

        (await ClaimAsync(1, row, term: 9)).ShouldBeEmpty();
        (await ClaimAsync(3, await ReadLeaseAsync(row.Partition), term: 1)).Single().Verdicts.ShouldBe([new CommitVerdict(12, 4, 0, -1)]);
        (await Store.ListTransactionsAsync("", onlyUnfinished: false, Ct)).Select(t => t.State)
            .ShouldBe([TransactionState.PrepareAbort, TransactionState.Ongoing, TransactionState.CompleteCommit]);

        Task AddAsync(string id, long producer, TransactionState state, params TopicPartition[] partitions) => Store.TryAddTransactionAsync(
            "", new(id, new(producer, 0), TimeSpan.FromMinutes(1), Clock.GetUtcNow()) { State = state, Number = 4, Partitions = partitions }, 10, Ct);
    }

    [Fact]
    public async Task An_unknown_topic_does_not_count_as_deleted()
    {
        TopicId topic = (await CreateAsync()).Partition.Topic;
        (await Store.FilterDeletedTopicsAsync([topic], Ct)).ShouldBeEmpty();

        await Store.DeleteTopicAsync(topic, Ct);

        (await Store.FilterDeletedTopicsAsync([topic, new(Id(5))], Ct)).ShouldBe([topic]);
    }

    private static Session SessionOf(int holder) =>
        new(Id(holder), $"agent-{holder}", new Dictionary<string, string>()) { Holder = holder, HolderAddress = $"host-{holder}:1" };

    private Task<IReadOnlyList<Lease>> ClaimAsync(int process, Lease row, long term) =>
        Store.TakeQuorumLeasesAsync(Id(process), [new(row.Partition, row.GroupId, term)], Ct);

    private async Task<Lease> CreateAsync()
    {
        for (int holder = 1; holder <= 3; holder++)
        {
            await Store.RegisterSessionAsync(SessionOf(holder), null, Ct);
        }
        TopicDescription topic = new(new(Guid.NewGuid()), "orders", 1, Durability.Quorum, TopicConfig.Default, Clock.GetUtcNow());
        await Store.CreateQuorumTopicAsync(topic, [ReplicaSet.Found([1, 2, 3])], Ct);
        return await ReadLeaseAsync(new(topic.Id, 0));
    }
}
