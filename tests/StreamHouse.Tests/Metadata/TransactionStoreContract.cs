using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Tests.Metadata;

/// <summary>Transactional ids, and the offsets that their transactions hold.</summary>
public abstract class TransactionStoreContract : MetadataStoreContract
{
    private static readonly DateTimeOffset Time = DateTimeOffset.FromUnixTimeMilliseconds(1_000_000);

    [Fact]
    public async Task Row_is_read_as_it_was_stored()
    {
        StoredTransaction row = Row(new string('€', TransactionalIds.LengthMax), 7, TransactionState.PrepareCommit) with
        {
            Producer = new(7, short.MaxValue), Previous = new(6, 3), Version = 1L << 40, Number = int.MaxValue, StartedAt = Time.AddSeconds(-1),
            Partitions = [new(new TopicId(Guid.NewGuid()), 70_000), new(new TopicId(Id(1)), 0)], IsImplicit = true,
        };

        await AddAsync(row);

        StoredTransaction found = (await Store.FindTransactionAsync("", row.Id, Ct))!;
        found.Partitions.ShouldBe(row.Partitions);
        (found with { Partitions = row.Partitions }).ShouldBe(row);
        (await Store.FindTransactionAsync("other", row.Id, Ct)).ShouldBeNull();
    }

    [Fact]
    public async Task A_read_sees_each_earlier_change_of_racing_writers()
    {
        await AddAsync(Row("x", 1));
        int changes = 0;

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(
            async () =>
            {
                for (int i = 0; i < 40; i++)
                {
                    int known = Volatile.Read(ref changes);
                    StoredTransaction row = (await Store.FindTransactionAsync("", "x", Ct))!;
                    row.Version.ShouldBeGreaterThanOrEqualTo(known);
                    row.ChangedAt.ShouldBe(Time);
                    StoredTransaction next = row with
                    {
                        Version = row.Version + 1,
                        ChangedAt = Time.AddTicks(5),
                        State = i % 3 == 0 ? TransactionState.CompleteAbort : TransactionState.Ongoing,
                    };
                    Interlocked.Add(ref changes, await Store.TryChangeTransactionAsync("", new(row, next), Ct) ? 1 : 0);
                }
            },
            Ct)));

        (await Store.FindTransactionAsync("", "x", Ct))!.Version.ShouldBe(changes);
    }

    [Fact]
    public async Task Id_is_added_once_and_only_below_the_limit_of_its_agent_group()
    {
        (await Store.TryAddTransactionAsync("", Row("a", 1), 2, Ct)).ShouldBeTrue();
        (await Store.TryAddTransactionAsync("", Row("a", 2), 2, Ct)).ShouldBeFalse();
        (await Store.TryAddTransactionAsync("", Row("b", 3), 2, Ct)).ShouldBeTrue();
        (await Store.TryAddTransactionAsync("", Row("c", 4), 2, Ct)).ShouldBeFalse();
        (await Store.TryAddTransactionAsync("other", Row("a", 5), 2, Ct)).ShouldBeTrue();

        (await Store.ListTransactionsAsync("", onlyUnfinished: false, Ct)).Select(r => (r.Id, r.Producer.Id)).ShouldBe([("a", 1), ("b", 3)]);
    }

    [Fact]
    public async Task Only_the_oldest_finished_ids_make_room_for_a_new_one()
    {
        await AddAsync(Row("open", 1, TransactionState.Ongoing) with { ChangedAt = Time.AddDays(-5) });
        await AddAsync(Row("day-2", 2, TransactionState.CompleteCommit) with { ChangedAt = Time.AddDays(-2) });
        await AddAsync(Row("day-4", 3, TransactionState.CompleteCommit) with { ChangedAt = Time.AddDays(-4) });
        await AddAsync(Row("day-3", 4) with { ChangedAt = Time.AddDays(-3) });
        await AddAsync(Row("day-1", 5) with { ChangedAt = Time.AddDays(-1) });

        (await Store.TryAddTransactionAsync("", Row("open", 6), 5, Ct)).ShouldBeFalse();
        (await Store.TryAddTransactionAsync("", Row("new", 7), 5, Ct)).ShouldBeTrue();
        (await IdsAsync()).ShouldBe(["day-1", "day-2", "day-3", "new", "open"]);
        (await Store.TryAddTransactionAsync("", Row("newer", 8), 4, Ct)).ShouldBeTrue("the limit was lowered");
        (await IdsAsync()).ShouldBe(["day-1", "new", "newer", "open"]);

        async Task<IEnumerable<string>> IdsAsync() => (await Store.ListTransactionsAsync("", false, Ct)).Select(r => r.Id);
    }

    [Fact]
    public async Task One_of_several_concurrent_changes_takes_effect()
    {
        StoredTransaction row = await AddAsync(Row("a", 1));

        bool[] changed = await Task.WhenAll(Enumerable.Range(10, 8).Select(
            number => Store.TryChangeTransactionAsync("", new(row, row with { Version = 1, Number = number }), Ct)));

        changed.Count(c => c).ShouldBe(1);
        (await Store.FindTransactionAsync("", "a", Ct))!.Number.ShouldBe(10 + Array.IndexOf(changed, true));
    }

    [Fact]
    public async Task Only_old_ids_without_an_unfinished_transaction_expire()
    {
        foreach (TransactionState state in Enum.GetValues<TransactionState>())
        {
            await AddAsync(Row($"{state}", (int)state, state));
        }
        await AddAsync(Row("young", 9) with { ChangedAt = Time.AddSeconds(2) });

        (await Store.ExpireTransactionsAsync("other", Time.AddSeconds(1), Ct)).ShouldBe(0);
        (await Store.ExpireTransactionsAsync("", Time.AddSeconds(1), Ct)).ShouldBe(3);

        (await Store.ListTransactionsAsync("", false, Ct)).Select(r => r.Id).ShouldBe(["Ongoing", "PrepareAbort", "PrepareCommit", "young"]);
        (await Store.ListTransactionsAsync("", true, Ct)).Select(r => r.Id).ShouldBe(["Ongoing", "PrepareAbort", "PrepareCommit"]);
    }

    [Fact]
    public async Task Late_change_misses_an_id_that_has_expired_and_returned()
    {
        StoredTransaction old = await AddAsync(Row("a", 1));
        await Store.ExpireTransactionsAsync("", Time.AddSeconds(1), Ct);
        await AddAsync(Row("a", 2));

        (await Store.TryChangeTransactionAsync("", new(old, old with { Version = 1 }), Ct)).ShouldBeFalse();
    }

    [Fact]
    public async Task Published_offset_is_no_longer_a_copy_that_a_link_may_replace()
    {
        TopicDescription topic = new(new(Id(8)), "t", 1, Durability.Object, TopicConfig.Default, Clock.GetUtcNow());
        TopicPartition partition = new(topic.Id, 0);
        await Store.CreateMirrorAsync(topic, null, new(topic.Id, "east", "t", "cluster", Id(7), ".*"), null, StoredMirror.ProducerIdMin, Ct);
        await Store.CopyOffsetsAsync([new("g", partition, 1, null)], Ct);
        (await Store.FetchOffsetsAsync("g", Ct)).Single().Offset.ShouldBe(1);
        StoredTransaction open = await AddAsync(Row("a", 1, TransactionState.Ongoing));
        await StageAsync(open, Offset(partition, 4));

        await TryEndAsync(open, publishes: true);
        await Store.CopyOffsetsAsync([new("g", partition, 2, null)], Ct);

        (await Store.FetchOffsetsAsync("g", Ct)).Single().Offset.ShouldBe(4);
    }

    [Fact]
    public async Task Staged_offsets_appear_with_the_change_that_publishes_them()
    {
        TopicPartition partition = new((await CreateTopicAsync()).Id, 0);
        StoredTransaction open = await AddAsync(Row("a", 1, TransactionState.Ongoing));
        await StageAsync(open, Offset(partition, 4));
        (await StageAsync(open, Offset(partition, 5), Offset(partition with { Partition = 1 }, 6))).ShouldBe([true, false]);

        (await TryEndAsync(open with { Version = 9 }, publishes: true)).ShouldBeFalse();
        (await Store.FetchOffsetsAsync("g", Ct)).ShouldBeEmpty();
        (await Store.ListStagedOffsetsAsync("g", Ct)).ShouldBe([new StagedOffset("a", partition)]);
        (await TryEndAsync(open, publishes: true)).ShouldBeTrue();

        (await Store.FetchOffsetsAsync("g", Ct)).ShouldBe([Offset(partition, 5)], "the offset keeps the time at which it was sent");
        (await Store.ListStagedOffsetsAsync("g", Ct)).ShouldBeEmpty();
    }

    /// <summary>A letter stages an offset in its transaction, and its capital commits. "p" is a plain commit. Step n sends offset n.</summary>
    [Theory]
    [InlineData("abBA", 1)]
    [InlineData("abAB", 1)]
    [InlineData("abaAB", 2)]
    [InlineData("apA", 1)]
    [InlineData("paA", 1)]
    [InlineData("apaA", 2)]
    [InlineData("apbBA", 2)]
    [InlineData("abBpA", 3)]
    [InlineData("abBcCA", 3)]
    [InlineData("abBaA", 3)]
    [InlineData("aApbB", 3)]
    public async Task Offset_that_was_sent_last_wins(string steps, long winner)
    {
        TopicPartition partition = new((await CreateTopicAsync()).Id, 0);
        Dictionary<char, StoredTransaction> open = [];
        foreach (char name in "abc")
        {
            open[name] = await AddAsync(Row($"{name}", name, TransactionState.Ongoing));
        }

        foreach ((int offset, char step) in steps.Index())
        {
            await (step == 'p' ? Store.CommitOffsetsAsync("g", [Offset(partition, offset)], Ct)
                : char.IsLower(step) ? StageAsync(open[step], Offset(partition, offset))
                : (Task)TryEndAsync(open[char.ToLowerInvariant(step)], publishes: true));
        }

        (await Store.FetchOffsetsAsync("g", Ct)).ShouldBe([Offset(partition, winner)]);
    }

    [Fact]
    public async Task Later_offset_that_is_aborted_replaces_nothing()
    {
        TopicPartition partition = new((await CreateTopicAsync()).Id, 0);
        StoredTransaction first = await AddAsync(Row("a", 1, TransactionState.Ongoing));
        StoredTransaction second = await AddAsync(Row("b", 2, TransactionState.Ongoing));
        await StageAsync(first, Offset(partition, 10));
        await StageAsync(second, Offset(partition, 20));

        await TryEndAsync(second, publishes: false);
        await TryEndAsync(first, publishes: true);

        (await Store.FetchOffsetsAsync("g", Ct)).ShouldBe([Offset(partition, 10)]);
    }

    [Fact]
    public async Task Staged_offset_keeps_its_group_and_the_committed_offset_of_its_partition()
    {
        TopicId topic = (await CreateTopicAsync(partitions: 3)).Id;
        StoredTransaction open = await AddAsync(Row("a", 1, TransactionState.Ongoing));
        await StageAsync(open, Offset(new(topic, 0), 5), Offset(new(topic, 2), 5));
        (await Store.ListGroupsAsync(Ct)).ShouldHaveSingleItem().Group.ShouldBe("g");
        await Store.SaveGenerationAsync(new StoredGroup("g", 7, "consumer", Time), null, Ct);
        await Store.CommitOffsetsAsync("g", [Offset(new(topic, 0), 1), Offset(new(topic, 1), 1)], Ct);

        (await Store.ExpireAsync("g", Time.AddDays(1), Ct)).ShouldBe(1);
        (await Store.FetchOffsetsAsync("g", Ct)).ShouldBe([Offset(new(topic, 0), 1) with { HasPending = true }]);
        await Store.DeleteOffsetsAsync("g", [new(topic, 0)], Ct);
        await Store.ExpireAsync("g", Time.AddDays(1), Ct);
        (await Store.FindGroupAsync("g", Ct))!.Generation.ShouldBe(7);

        await TryEndAsync(open, publishes: false);
        await Store.ExpireAsync("g", Time.AddDays(1), Ct);
        (await Store.FindGroupAsync("g", Ct)).ShouldBeNull();
    }

    [Fact]
    public async Task Epochs_of_partitions_are_stored_with_the_members()
    {
        await Store.SaveGenerationAsync(new StoredGroup("g", 1, "consumer", null) { PartitionEpochs = [7, 8] }, [1], Ct);
        (await Store.ListMembersAsync(Ct)).ShouldHaveSingleItem().Group.PartitionEpochs.ShouldBe([7, 8]);

        await Store.SaveGenerationAsync(new StoredGroup("g", 2, "consumer", null), [2], Ct);
        (await Store.ListMembersAsync(Ct)).ShouldHaveSingleItem().Group.PartitionEpochs.ShouldBeNull();
    }

    [Fact]
    public async Task Offsets_are_staged_only_for_the_open_transaction_and_within_its_limit()
    {
        TopicId topic = (await CreateTopicAsync(partitions: 9)).Id;
        StoredTransaction open = await AddAsync(Row("a", 1, TransactionState.Ongoing));

        await ShouldRefuseAsync(StageAsync(open with { Number = 2 }, Offset(new(topic, 0), 1)), BrokerErrorCode.InvalidTransactionState);
        await ShouldRefuseAsync(
            StageAsync(open, [.. Enumerable.Range(0, 9).Select(p => Offset(new(topic, p), 1))]), BrokerErrorCode.TransactionLimitReached);
        (await Store.ListStagedOffsetsAsync("g", Ct)).ShouldBeEmpty();
        await TryEndAsync(open, publishes: false);
        await ShouldRefuseAsync(StageAsync(open, Offset(new(topic, 0), 1)), BrokerErrorCode.InvalidTransactionState);

        static async Task ShouldRefuseAsync(Task staging, BrokerErrorCode code) =>
            (await staging.ShouldThrowAsync<BrokerException>()).Code.ShouldBe(code);
    }

    [Theory]
    [InlineData("group")]
    [InlineData("offset")]
    [InlineData("topic")]
    public async Task Deleted_offsets_do_not_return_with_the_commit(string deleted)
    {
        TopicPartition partition = new((await CreateTopicAsync()).Id, 0);
        StoredTransaction open = await AddAsync(Row("a", 1, TransactionState.Ongoing));
        await StageAsync(open, Offset(partition, 5));

        await (deleted switch
        {
            "group" => Store.DeleteGroupAsync("g", Ct),
            "offset" => Store.DeleteOffsetsAsync("g", [partition], Ct),
            _ => Store.DeleteTopicAsync(partition.Topic, Ct),
        });
        await TryEndAsync(open, publishes: true);

        (await Store.FindGroupAsync("g", Ct)).ShouldBeNull();
    }

    [Fact]
    public async Task Offsets_that_race_with_the_commit_are_published_or_refused()
    {
        TopicId topic = (await CreateTopicAsync(partitions: 8)).Id;
        GroupOffset[] Offsets(long offset) => [.. Enumerable.Range(0, 8).Select(p => Offset(new(topic, p), offset))];
        for (int round = 1; round <= 15; round++)
        {
            StoredTransaction open = await AddAsync(Row($"id-{round}", round, TransactionState.Ongoing));
            await StageAsync(open, Offsets(0));

            Task<IReadOnlyList<bool>> staging = StageAsync(open, Offsets(round));
            (await TryEndAsync(open, publishes: true)).ShouldBeTrue();
            await ((Task)staging).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

            (await Store.FetchOffsetsAsync("g", Ct)).Select(o => o.Offset).Distinct().ShouldBe([staging.IsCompletedSuccessfully ? round : 0]);
            (await Store.ListStagedOffsetsAsync("g", Ct)).ShouldBeEmpty();
        }
    }

    [Fact]
    public async Task Plain_commit_answers_in_the_order_of_its_request_and_the_last_duplicate_wins()
    {
        TopicId topic = (await CreateTopicAsync(partitions: 2)).Id;

        (await Store.CommitOffsetsAsync("g", [Offset(new(topic, 5), 1), Offset(new(topic, 1), 2), Offset(new(topic, 1), 3)], Ct))
            .ShouldBe([false, true, true]);

        (await Store.FetchOffsetsAsync("g", Ct)).ShouldHaveSingleItem().Offset.ShouldBe(3);
    }

    private static StoredTransaction Row(string id, long producer, TransactionState state = TransactionState.Empty) =>
        new(id, new ProducerIdentity(producer, 0), TimeSpan.FromMinutes(1), Time) { State = state, Number = 1 };

    private static GroupOffset Offset(TopicPartition partition, long offset) => new(partition, offset, 3, "text", Time);

    private async Task<StoredTransaction> AddAsync(StoredTransaction row)
    {
        (await Store.TryAddTransactionAsync("", row, 100, Ct)).ShouldBeTrue();
        return row;
    }

    private Task<IReadOnlyList<bool>> StageAsync(StoredTransaction open, params GroupOffset[] offsets) =>
        Store.StageOffsetsAsync("g", offsets, new StagingTransaction(open.Producer.Id, open.Number, OffsetsMax: 8), Ct);

    private Task<bool> TryEndAsync(StoredTransaction open, bool publishes) => Store.TryChangeTransactionAsync(
        "",
        new(open, open with { Version = open.Version + 1, State = TransactionState.CompleteCommit, ChangedAt = Time.AddSeconds(5) })
        {
            PublishesOffsets = publishes, DropsOffsets = true,
        },
        Ct);
}
