using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Metadata;

/// <summary>Leases: who may take them, and when.</summary>
public abstract class LeaseStoreContract : MetadataStoreContract
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task Taking_raises_the_epoch_and_names_the_holder()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 3);
        await RegisterAsync(Id(1), Ttl);

        IReadOnlyList<Lease> taken = await Store.TakeLeasesAsync(Id(1), [new(new(topic.Id, 2), 0), new(new(topic.Id, 0), 0)], Ct);

        taken.Select(l => (l.Partition.Partition, l.Epoch, l.Holder, l.NodeLog, l.EndOffset)).ShouldBe(
            [(0, 1, Id(1), null, 0), (2, 1, Id(1), null, 0)], ignoreOrder: true);
        foreach (Lease lease in taken)
        {
            (await ReadLeaseAsync(lease.Partition)).ShouldBe(lease);
        }
        (await ReadLeaseAsync(new(topic.Id, 1))).Holder.ShouldBeNull();
        (await Store.TakeLeasesAsync(Id(1), [], Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task The_view_for_operators_shows_the_partitions_of_live_topics_with_their_leaders()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 2);
        await CreateTopicAsync(CoordinatorTopic.NameOf(""), CoordinatorTopic.Shards);
        await CreateTopicAsync(CoordinatorTopic.SpareNameOf("east"), CoordinatorTopic.Shards, group: "east");
        await RegisterAsync(Id(1), Ttl, agent: "a");
        await CommitRunAsync(await TakeAsync(new(topic.Id, 1), Id(1)), 0, 7);

        (await ReadAsync()).ShouldBe(["orders/0 object - 0 0..0", "orders/1 object a 1 0..7"]);
        await Store.CloseSessionAsync(Id(1), Ct);
        (await ReadAsync())[1].ShouldBe("orders/1 object - 1 0..7");
        await Store.DeleteTopicAsync(topic.Id, Ct);
        (await ReadAsync()).ShouldBeEmpty();

        Task<List<string>> ReadAsync() => Sql.ReadAsync(
            session => session.Query(
                """
                SELECT topic || '/' || partition, durability, coalesce(leader_agent_id, '-'), lease_epoch, log_start_offset, uploaded_end_offset
                  FROM partitions ORDER BY partition
                """,
                row => $"{row.Text(0)} {row.Text(1)} {row.Text(2)} {row.Long(3)} {row.Long(4)}..{row.Long(5)}"),
            Ct);
    }

    [Fact]
    public async Task A_lease_is_taken_only_at_the_epoch_that_was_observed()
    {
        TopicPartition partition = new((await CreateTopicAsync()).Id, 0);
        Lease lease = await TakeAsync(partition, Id(1));
        await Store.CloseSessionAsync(Id(1), Ct);
        await RegisterAsync(Id(2), Ttl);

        (await Store.TakeLeasesAsync(Id(2), [new(partition, lease.Epoch - 1)], Ct)).ShouldBeEmpty();
        (await Store.TakeLeasesAsync(Id(2), [new(partition, lease.Epoch + 1)], Ct)).ShouldBeEmpty();
        (await Store.TakeLeasesAsync(Id(2), [new(partition, lease.Epoch)], Ct)).ShouldHaveSingleItem().Epoch.ShouldBe(lease.Epoch + 1);
    }

    [Fact]
    public async Task The_holder_takes_its_own_lease_again_at_the_next_epoch()
    {
        TopicPartition partition = new((await CreateTopicAsync()).Id, 0);
        await RegisterAsync(Id(1), Ttl);
        HeldLease unanswered = new(partition, 0);
        (await Store.TakeLeasesAsync(Id(1), [unanswered], Ct)).Count.ShouldBe(1);

        (await Store.TakeLeasesAsync(Id(1), [unanswered], Ct)).ShouldBeEmpty("it has a newer epoch now");
        (await Store.TakeLeasesAsync(Id(1), [new(partition, 1)], Ct)).ShouldHaveSingleItem().Epoch.ShouldBe(2);
    }

    [Fact]
    public async Task An_expired_session_keeps_its_leases_until_somebody_ends_it()
    {
        TopicPartition partition = new((await CreateTopicAsync()).Id, 0);
        await RegisterAsync(Id(1), Ttl);
        HeldLease held = new(partition, (await TakeAsync(partition, Id(1))).Epoch);
        await RegisterAsync(Id(2), Ttl);
        Clock.Advance(Ttl * 3);

        (await Store.TakeLeasesAsync(Id(2), [held], Ct)).ShouldBeEmpty();
        (await Store.CloseSessionAsync(Id(1), Ct)).ShouldBeTrue();
        (await Store.TakeLeasesAsync(Id(2), [held], Ct)).ShouldHaveSingleItem().Holder.ShouldBe(Id(2));
    }

    [Fact]
    public async Task A_process_without_a_session_takes_nothing()
    {
        TopicDescription topic = await CreateTopicAsync();
        HeldLease free = new(new(topic.Id, 0), 0);
        await RegisterAsync(Id(1), Ttl);
        await Store.CloseSessionAsync(Id(1), Ct);

        (await Store.TakeLeasesAsync(Id(1), [free], Ct)).ShouldBeEmpty();
        (await Store.TakeTopicLeasesAsync(topic.Id, Id(1), null, Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_process_takes_only_topics_of_its_agent_group()
    {
        TopicDescription red = await CreateTopicAsync("red", group: "red");
        TopicDescription plain = await CreateTopicAsync("plain");
        HeldLease[] free = [new(new(red.Id, 0), 0), new(new(plain.Id, 0), 0)];
        await RegisterAsync(Id(1), Ttl, group: "red");
        await RegisterAsync(Id(2), Ttl);
        await RegisterAsync(Id(3), Ttl, group: "blue");

        (await Store.TakeLeasesAsync(Id(3), free, Ct)).ShouldBeEmpty();
        (await Store.TakeTopicLeasesAsync(red.Id, Id(3), null, Ct)).ShouldBeEmpty();
        (await Store.TakeLeasesAsync(Id(1), free, Ct)).ShouldHaveSingleItem().Partition.Topic.ShouldBe(red.Id);
        (await Store.TakeLeasesAsync(Id(2), free, Ct)).ShouldHaveSingleItem().Partition.Topic.ShouldBe(plain.Id);
    }

    [Fact]
    public async Task The_only_process_of_a_cluster_takes_topics_of_every_agent_group()
    {
        TopicDescription red = await CreateTopicAsync("red", group: "red");
        await RegisterAsync(Id(1), timeToLive: null);

        (await Store.TakeTopicLeasesAsync(red.Id, Id(1), null, Ct)).Count.ShouldBe(1);
    }

    [Fact]
    public async Task Topics_with_a_tail_in_a_node_log_do_not_move_between_processes()
    {
        TopicDescription local = await CreateTopicAsync("local", durability: Durability.Local);
        await RegisterAsync(Id(1), Ttl);

        (await Store.TakeLeasesAsync(Id(1), [new(new(local.Id, 0), 0)], Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Only_the_holder_at_its_epoch_releases()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 2);
        Lease first = await TakeAsync(new(topic.Id, 0), Id(1));
        Lease second = await TakeAsync(new(topic.Id, 1), Id(1));

        (await ReleaseAsync(Id(2), first)).ShouldBeEmpty();
        (await ReleaseAsync(Id(1), first with { Epoch = first.Epoch - 1 })).ShouldBeEmpty();
        (await ReadLeaseAsync(first.Partition)).ShouldBe(first);
        (await ReleaseAsync(Id(1), first, second with { Epoch = second.Epoch + 1 })).ShouldBe([first.Partition]);

        Lease free = await ReadLeaseAsync(first.Partition);
        (free.Holder, free.Epoch).ShouldBe((null, first.Epoch));
        (await ReadLeaseAsync(second.Partition)).ShouldBe(second);
    }

    [Fact]
    public async Task A_reservation_keeps_others_away_until_it_lapses()
    {
        TopicPartition partition = new((await CreateTopicAsync()).Id, 0);
        Lease lease = await TakeAsync(partition, Id(1));
        HeldLease free = new(partition, lease.Epoch);
        TimeSpan reservation = TimeSpan.FromSeconds(1);
        await RegisterAsync(Id(2), Ttl);
        await RegisterAsync(Id(3), Ttl);
        await Store.ReleaseLeasesAsync(Id(1), [free], successor: Id(2), reservation, Ct);
        (await ReadLeaseAsync(partition)).Successor.ShouldBe(Id(2));

        Clock.Advance(reservation - TimeSpan.FromMilliseconds(1));
        (await Store.TakeLeasesAsync(Id(3), [free], Ct)).ShouldBeEmpty();
        (await Store.TakeTopicLeasesAsync(partition.Topic, Id(3), null, Ct)).ShouldBeEmpty();
        Clock.Advance(TimeSpan.FromMilliseconds(1));
        Lease taken = (await Store.TakeLeasesAsync(Id(3), [free], Ct)).ShouldHaveSingleItem();

        (taken.Holder, taken.Successor).ShouldBe((Id(3), null));
        (await Store.TakeLeasesAsync(Id(2), [free], Ct)).ShouldBeEmpty("the successor was too late");
    }

    [Fact]
    public async Task The_successor_takes_what_is_reserved_for_it()
    {
        TopicPartition partition = new((await CreateTopicAsync()).Id, 0);
        Lease lease = await TakeAsync(partition, Id(1));
        await RegisterAsync(Id(2), Ttl);
        await Store.ReleaseLeasesAsync(Id(1), [new(partition, lease.Epoch)], successor: Id(2), TimeSpan.FromSeconds(1), Ct);

        Lease taken = (await Store.TakeLeasesAsync(Id(2), [new(partition, lease.Epoch)], Ct)).ShouldHaveSingleItem();

        (taken.Holder, taken.Successor, taken.Epoch).ShouldBe((Id(2), null, lease.Epoch + 1));
    }

    [Fact]
    public async Task A_partition_remembers_which_agent_should_lead_it()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 2);
        TopicPartition partition = new(topic.Id, 1);

        (await Store.PreferAgentAsync(partition, "b", Ct)).ShouldBeTrue();
        (await TakeAsync(partition, Id(1))).PreferredAgent.ShouldBe("b");
        (await ReadLeaseAsync(new(topic.Id, 0))).PreferredAgent.ShouldBeNull();
        (await Store.PreferAgentAsync(partition, null, Ct)).ShouldBeTrue();
        (await ReadLeaseAsync(partition)).PreferredAgent.ShouldBeNull();

        (await Store.PreferAgentAsync(new(topic.Id, 2), "b", Ct)).ShouldBeFalse();
        await Store.DeleteTopicAsync(topic.Id, Ct);
        (await Store.PreferAgentAsync(partition, "b", Ct)).ShouldBeFalse();
    }

    [Fact]
    public async Task Lease_rows_are_read_by_partition_as_they_are_now()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 3);
        TopicDescription gone = await CreateTopicAsync("gone");
        await TakeAsync(new(topic.Id, 1), Id(1));
        await TakeAsync(new(topic.Id, 2), Id(2));
        await Store.DeleteTopicAsync(gone.Id, Ct);

        IReadOnlyList<Lease> rows = await Store.ReadLeasesAsync([new(topic.Id, 1), new(topic.Id, 7), new(gone.Id, 0), new(topic.Id, 0)], Ct);

        rows.Select(r => (r.Partition, r.Epoch, r.Holder, r.TopicDeleted)).ShouldBe(
            [(new(topic.Id, 1), 1, Id(1), false), (new(gone.Id, 0), 1, null, true), (new(topic.Id, 0), 0, null, false)], ignoreOrder: true);
        await TakeAsync(new(topic.Id, 1), Id(3));
        Lease now = (await Store.ReadLeasesAsync([new(topic.Id, 1)], Ct)).ShouldHaveSingleItem();
        (now.Epoch, now.Holder).ShouldBe((2, Id(3)));
        now.ShouldBe(await ReadLeaseAsync(now.Partition));
        (await Store.ReadLeasesAsync([], Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Owner_of_the_cluster_takes_everything_that_lives_whoever_holds_it()
    {
        TopicDescription local = await CreateTopicAsync("local", partitions: 2, Durability.Local);
        TopicDescription remote = await CreateTopicAsync("remote", group: "red");
        TopicDescription gone = await CreateTopicAsync("gone");
        await RegisterAsync(Id(1));
        await RegisterAsync(Id(2));
        await TakeAsync(new(remote.Id, 0), Id(1));
        await Store.DeleteTopicAsync(gone.Id, Ct);

        IReadOnlyList<Lease> leases = await Store.TakeAllLeasesAsync(Id(2), Id(9), Ct);

        leases.Select(l => (l.Partition, l.Epoch, l.Holder, l.NodeLog)).ShouldBe(
            [(new(local.Id, 0), 1, Id(2), Id(9)), (new(local.Id, 1), 1, Id(2), Id(9)), (new(remote.Id, 0), 2, Id(2), null)], ignoreOrder: true);
        (await ReadLeaseAsync(new(gone.Id, 0))).Holder.ShouldBeNull();
        (await Store.ListNodesAsync(Ct)).ShouldHaveSingleItem("sessions of killed processes end").Incarnation.ShouldBe(Id(2));
    }

    [Fact]
    public async Task Tail_in_another_node_log_refuses_every_taker_without_it()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 2, durability: Durability.Local);
        await RegisterAsync(Id(1));
        await RegisterAsync(Id(2));
        (await Store.TakeTopicLeasesAsync(topic.Id, Id(1), Id(8), Ct)).ShouldAllBe(l => l.NodeLog == Id(8));
        await Store.CloseSessionAsync(Id(1), Ct);

        BrokerException error = await Should.ThrowAsync<BrokerException>(() => Store.TakeAllLeasesAsync(Id(2), Id(9), Ct));
        error.Code.ShouldBe(BrokerErrorCode.DataDamaged);
        error.Message.ShouldContain(Id(8).ToString());
        (await Store.TakeTopicLeasesAsync(topic.Id, Id(2), Id(9), Ct)).ShouldBeEmpty();
        (await Store.TakeTopicLeasesAsync(topic.Id, Id(2), null, Ct)).ShouldBeEmpty();
        (await Store.ListLeasesAsync(Ct)).ShouldAllBe(l => l.Epoch == 1);

        (await Store.TakeAllLeasesAsync(Id(2), Id(8), Ct)).Count.ShouldBe(2);
    }

    [Fact]
    public async Task New_topic_is_taken_whole_but_nothing_from_another_holder()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 1, durability: Durability.Local);
        TopicDescription other = await CreateTopicAsync("other");
        await RegisterAsync(Id(1));
        await RegisterAsync(Id(2));
        (await Store.TakeTopicLeasesAsync(topic.Id, Id(1), Id(9), Ct)).Count.ShouldBe(1);
        await Store.AddPartitionsAsync(topic.Id, 3, Ct);

        IReadOnlyList<Lease> taken = await Store.TakeTopicLeasesAsync(topic.Id, Id(2), Id(9), Ct);

        taken.Select(l => (l.Partition.Partition, l.Epoch, l.NodeLog)).ShouldBe([(1, 1, Id(9)), (2, 1, Id(9))], ignoreOrder: true);
        (await ReadLeaseAsync(new(topic.Id, 0))).Holder.ShouldBe(Id(1));
        (await ReadLeaseAsync(new(other.Id, 0))).Holder.ShouldBeNull();
    }

    [Fact]
    public async Task Of_many_takers_at_once_one_holds_each_epoch()
    {
        TopicPartition partition = new((await CreateTopicAsync()).Id, 0);
        IReadOnlyList<Lease>[] taken = await Task.WhenAll(Enumerable.Range(1, 20).Select(i => Task.Run(async () =>
        {
            await RegisterAsync(Id(i), Ttl);
            return await Store.TakeLeasesAsync(Id(i), [new(partition, 0)], Ct);
        })));

        Lease winner = taken.SelectMany(l => l).ShouldHaveSingleItem();
        (await ReadLeaseAsync(partition)).ShouldBe(winner);
    }

    private Task<IReadOnlyList<TopicPartition>> ReleaseAsync(Guid holder, params Lease[] leases) =>
        Store.ReleaseLeasesAsync(holder, [.. leases.Select(l => new HeldLease(l.Partition, l.Epoch))], successor: null, TimeSpan.Zero, Ct);
}
