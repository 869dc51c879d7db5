using System.Collections.Concurrent;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

/// <summary>
/// Runs each pair of write transactions against each other on PostgreSQL, stopped between any two statements. The responses and the tables must be
/// those of running one after the other, in either order. Only the long tier runs the pairs that cannot affect each other.
/// </summary>
[Full]
public sealed class InterleavingTests
{
    /// <summary>The time of all transactions, in milliseconds since 1970.</summary>
    internal const long Now = 1_000_000;

    private const int Workers = 4;

    private static readonly Guid Alive = Id(1);
    private static readonly Guid Expired = Id(2);
    private static readonly Guid Ended = Id(3);
    private static readonly Guid Successor = Id(4);
    private static readonly Guid Newcomer = Id(5);
    private static readonly TopicId Orders = new(Id(10));
    private static readonly TopicId Deleted = new(Id(11));
    private static readonly Guid Claimed = Id(24);
    private static readonly Guid New = Id(25);
    private static readonly DateTimeOffset Time = DateTimeOffset.FromUnixTimeMilliseconds(1000);
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(10);
    private static readonly StoredTransaction Open = new("x", new(7, 0), Ttl, Time) { State = TransactionState.Ongoing, Number = 1 };
    private static readonly StagingTransaction Staging = new(7, 1, OffsetsMax: 10);

    private static readonly Writer[] Writers =
    [
        new("create topic", s => TopicSql.Create(s, Topic(50, "new", 2))),
        new("create another topic of that name", s => TopicSql.Create(s, Topic(51, "new", 1))),
        new("create a topic of the deleted one's name", s => TopicSql.Create(s, Topic(52, "deleted", 1))),
        new("add one partition", s => TopicSql.AddPartitions(s, Orders, 5)),
        new("add two partitions", s => TopicSql.AddPartitions(s, Orders, 6)),
        new("configure topic", s => TopicSql.ChangeConfig(s, Orders, c => c.With("retention.ms", "5"))),
        new("change another setting of the topic", s => TopicSql.ChangeConfig(s, Orders, c => c.With("max.message.bytes", "2000"))),
        new("delete topic", s => TopicSql.Delete(s, Orders)),
        new("take leases", s => LeaseSql.TakeFree(s, Successor, [Held(0), Held(1), Held(2), Held(3)])),
        new("take the leases of an ended session", s => LeaseSql.TakeFree(s, Alive, [Held(3)])),
        new("take free leases of a topic", s => LeaseSql.TakeTopic(s, Orders, Alive, null)),
        new("take all leases", s => LeaseSql.TakeAll(s, Alive, Id(30))),
        new("hand over a lease", s => LeaseSql.Release(s, Alive, [Held(2), Held(0)], Successor, Ttl)),
        new("prefer an agent", s => LeaseSql.Prefer(s, new(Orders, 0), "b")),
        new("register a session", s => SessionSql.Register(s, Process(Newcomer, "new"), Ttl)),
        new("register a newer process of an agent", s => SessionSql.Register(s, Process(Id(6), "a"), Ttl)),
        new("change access rules", s => AccessSql.TryChange(s, 0, new Dictionary<string, string?> { ["a"] = "1", ["b"] = "2" })),
        new("change them in another way", s => AccessSql.TryChange(s, 0, new Dictionary<string, string?> { ["b"] = "3", ["a"] = null })),
        new("register a schema", s => RegistrySql.TryChange(s, 0, 1, [new("a", "1"), new("b", "2")])),
        new("register another schema", s => RegistrySql.TryChange(s, 0, 1, [new("b", "3"), new("a", "4")])),
        new("number an agent", s => SessionSql.NumberAgent(s, "new")),
        new("renew a session", s => SessionSql.Renew(s, Alive, Ttl, SessionReport.None)),
        new("revive a session", s => SessionSql.Renew(s, Expired, Ttl, SessionReport.None), Lane: "renewal"),
        new("report an unreachable process", s => SessionSql.Renew(s, Alive, Ttl, new SessionReport(null, [Expired]) { IsNews = true })),
        new("close a session", s => SessionSql.Close(s, Alive)),
        new("end expired sessions", s => SessionSql.EndExpired(s, Alive, Ttl)),
        new("drain an agent", s => SessionSql.SetDraining(s, "a", true)),
        new("drain an impaired agent", s => SessionSql.SetImpaired(s, "a", false)),
        new("commit object", s => CommitSql.Commit(s, Commit(New, Slice(0, 20, 30), Slice(2, 20, 30)))),
        new("commit object in one statement", s => CommitAtOnce(s, Commit(New, Slice(0, 20, 30), Slice(2, 20, 30)))),
        new("commit another object", s => CommitAtOnce(s, Commit(Id(26), Slice(0, 20, 40)))),
        new("commit claimed object", s => CommitSql.Commit(s, Commit(Claimed, Slice(0, 20, 25)))),
        new("merge a slice", s => MergeSql.Commit(s, Merge(Id(27)))),
        new("merge the same slice into another object", s => MergeSql.Commit(s, Merge(Id(28)))),
        new("hold the maintenance lease", s => ClusterSql.HoldMaintenance(s, Successor, Ttl)),
        new("claim the merged object", s => ObjectSql.Tombstone(s, Id(27), "merged", 1)),
        new("advance log start", s => ManifestSql.AdvanceLogStart(s, new(Orders, 0), Alive, 1, 20)),

        // Two that find the same slice remove it once. The next pass removes the other.
        new("prune one slice", s => ObjectSql.Prune(s, 1), Lane: "pruning"),
        new("prune all slices", s => ObjectSql.Prune(s, 100)),
        new("claim object", s => ObjectSql.Tombstone(s, New, "new", 1)),
        new("claim object again", s => ObjectSql.Tombstone(s, Claimed, "claimed", 1)),
        new("mark object deleted", s => ObjectSql.MarkDeleted(s, [Claimed])),
        new("forget tombstones", s => ObjectSql.Forget(s, -TimeSpan.FromSeconds(1))),
        new("commit offsets", s => GroupSql.Commit(s, "g", [Offset(Orders, 0), Offset(Orders, 1)]), Lane: "group"),
        new("commit offsets in another order", s => GroupSql.Commit(s, "g", [Offset(Orders, 1), Offset(Orders, 0)]), Lane: "group"),
        new("delete offsets", s => GroupSql.DeleteOffsets(s, "g", [new(Orders, 0)]), Lane: "group"),
        new("save a generation", s => GroupSql.SaveGeneration(s, new StoredGroup("g", 4, "consumer", null), [1]), Lane: "group"),
        new("empty a group", s => GroupSql.SetEmptied(s, "g", Time), Lane: "group"),
        new("expire offsets", s => GroupSql.Expire(s, "g", Time.AddSeconds(1)), Lane: "group"),
        new("delete a group", s => GroupSql.DeleteGroup(s, "g"), Lane: "group"),
        new("forget a deleted partition", s => LeaseSql.ForgetDeletedGroups(s, [3])),
        new("change settings", s => SettingSql.Change(s, Changes("num.partitions", "6", "retention.ms", null))),
        new("change the same settings in another order", s => SettingSql.Change(s, Changes("retention.ms", "60000", "num.partitions", "9"))),
        new("found the cluster", s => ClusterSql.GetOrCreate(s, Id(40))),
        new("allocate producer ids", s => ClusterSql.AllocateProducerIds(s, 10)),
        new("raise milestone", s => ClusterSql.RaiseMilestone(s)),
        new("advance past milestone", s => ClusterSql.AdvancePast(s, 9)),
    ];

    [Fact]
    [Long("It keeps both cores busy for long.")]
    public async Task Two_writers_leave_what_one_after_the_other_would()
    {
        ConcurrentQueue<(Writer, Writer)> pairs = new(Writers.SelectMany((a, i) => Writers.Skip(i).Where(b => IsCompared(a, b)).Select(b => (a, b)))
            .Append((new Writer("commit offsets as the coordinator", CommitAsCoordinator), new Writer("take over from the coordinator", TakeOverCoordinator)))
            .Append((Report(Alive, Orders, Deleted), Report(Successor, Deleted, Orders))).Append((Report(Alive, Orders), Report(Alive, Orders)))
            .Concat(SharedPairs(CommitSql.Commit)).Concat(SharedPairs(CommitAtOnce)).Concat(TransactionPairs()));
        ConcurrentQueue<string> wrong = [];
        string[] databases = await Task.WhenAll(Enumerable.Range(0, Workers).Select(_ => CreateAsync()));
        await Task.WhenAll(databases.Select(database => Task.Factory.StartNew(
            () =>
            {
                using Interleaving interleaving = new(database);
                while (pairs.TryDequeue(out (Writer A, Writer B) pair))
                {
                    Compare(interleaving, pair.A, pair.B, wrong.Enqueue);
                }
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        wrong.ShouldBeEmpty();
    }

    // After the topic is deleted, pruning may begin with any of its slices. Which one it takes depends on the query plan.
    private static bool IsCompared(Writer a, Writer b) =>
        (a.Lane is null || a.Lane != b.Lane) && (a.Name, b.Name) != ("delete topic", "prune one slice");

    // Any process may end a transaction, so that runs beside all writes of the group's coordinator.
    private static IEnumerable<(Writer, Writer)> TransactionPairs()
    {
        Writer End(TransactionState state) => new($"end a transaction as {state}", s => TransactionSql.TryChange(
            s, "", new(Open, Open with { Version = 1, State = state })
            {
                PublishesOffsets = state == TransactionState.CompleteCommit, DropsOffsets = true,
            }));

        Writer stage = new("stage an offset", s => StagedOffsetSql.Stage(s, "g", [Offset(Orders, 2)], Staging));
        return Writers.Where(w => w.Lane == "group").Concat([stage, End(TransactionState.CompleteAbort)])
            .Select(other => (End(TransactionState.CompleteCommit), other));
    }

    // Several leaders commit slices of a shared object, while others remove its slices or claim it.
    private static (Writer, Writer)[] SharedPairs(Func<SqlSession, ObjectCommit, SliceOutcome[]> commit)
    {
        Writer Share(Guid id, int partition) => new(
            $"commit partition {partition} of a shared object",
            s => commit(s, Commit(id, Slice(partition, 20, 30) with { Producers = [] })));

        Writer remove = new("remove the last slice of the object", s =>
        {
            s.Execute("DELETE FROM segments WHERE object_id = @id AND partition = 0", ("@id", Id(21)));
            ObjectSql.ReleaseUnused(s, [Id(21)]);
            return true;
        });
        return
        [
            (Share(New, 0), Share(New, 2)), (Share(New, 0), Share(New, 0)), (Share(Id(21), 2), remove),
            (Share(New, 0), new Writer("claim the object", s => ObjectSql.Tombstone(s, New, $"{New:D}", 100))),
        ];
    }

    // No other transaction writes the tables of usage.
    private static Writer Report(Guid reporter, params TopicId[] topics) =>
        new("report usage", s => UsageSql.Add(s, new UsageReport(reporter, 1, topics.ToDictionary(t => t, _ => new TopicUsage(1, 2, 3)))));

    private static void Compare(Interleaving interleaving, Writer a, Writer b, Action<string> report)
    {
        if (!Tier.IsLong && interleaving.AreIndependent(a, b))
        {
            return;
        }
        Outcome inTurn = interleaving.RunInTurn(a, b);
        Outcome reversed = a == b ? inTurn.Reversed : interleaving.RunInTurn(b, a).Reversed;
        Check(a, b, inTurn, reversed);
        if (a != b)
        {
            Check(b, a, reversed.Reversed, inTurn.Reversed);
        }

        void Check(Writer first, Writer second, Outcome inTurn, Outcome reversed)
        {
            int stop = 0;
            foreach (Outcome outcome in interleaving.RunInterleaved(first, second))
            {
                stop++;
                if (outcome != inTurn && outcome != reversed)
                {
                    report($"'{second}' after statement {stop} of '{first}':\n{Difference(outcome, inTurn)}\nor\n{Difference(outcome, reversed)}");
                }
            }
            if (stop == 0)
            {
                report($"'{first}' was not stopped.");
            }
        }
    }

    private static async Task<string> CreateAsync()
    {
        PostgresOptions options = new() { Url = await PostgresServer.CreateDatabaseAsync() };
        await using SqlMetadataStore store = await SqlMetadataStore.OpenPostgresAsync(
            options, DatabaseUrl.Parse(options.Url), new TimelessDialect(Now - (long)Ttl.TotalMilliseconds), NullLogger.Instance, CancellationToken.None);
        await FillAsync(store);
        return options.Url;
    }

    private static string Difference(Outcome found, Outcome expected)
    {
        string[] was = [found.First, found.Second, .. found.Tables.Split('\n')];
        string[] wanted = [expected.First, expected.Second, .. expected.Tables.Split('\n')];
        return string.Join('\n', was.Except(wanted).Select(l => $"  + {l}").Concat(wanted.Except(was).Select(l => $"  - {l}")));
    }

    /// <summary>
    /// A topic with four partitions, of which one has a slice to prune; a deleted topic; an object with a slice in each of them; and a claimed object. One
    /// session has expired, one has ended, and both hold a lease.
    /// </summary>
    private static async Task FillAsync(SqlMetadataStore store)
    {
        CancellationToken ct = CancellationToken.None;
        await store.GetOrCreateClusterAsync(Id(9), ct);
        await store.CreateTopicAsync(Topic(10, "orders", 4), ct);
        await store.CreateTopicAsync(Topic(11, "deleted", 1), ct);
        await store.RegisterSessionAsync(Process(Alive, "a"), null, ct);
        await store.RegisterSessionAsync(Process(Expired, "b"), Ttl / 2, ct);
        await store.RegisterSessionAsync(Process(Ended, "c"), null, ct);
        await store.RegisterSessionAsync(Process(Successor, "d"), Ttl * 2, ct);
        (await store.TakeLeasesAsync(Alive, [Held(0) with { Epoch = 0 }, Held(2) with { Epoch = 0 }, new(new(Deleted, 0), 0)], ct)).Count.ShouldBe(3);
        (await store.TakeLeasesAsync(Expired, [Held(1) with { Epoch = 0 }], ct)).Count.ShouldBe(1);
        (await store.TakeLeasesAsync(Ended, [Held(3) with { Epoch = 0 }], ct)).Count.ShouldBe(1);
        await store.CloseSessionAsync(Ended, ct);
        await store.CommitAsync(Commit(Id(20), Slice(0, 0, 10), Slice(2, 0, 20), Slice(0, 0, 10) with { Partition = new(Deleted, 0) }), ct);
        await store.CommitAsync(Commit(Id(21), Slice(0, 10, 20)), ct);
        await store.SaveGenerationAsync(new StoredGroup("g", 3, "consumer", null), [0], ct);
        await store.CommitOffsetsAsync("g", [Offset(Orders, 0), Offset(Deleted, 0)], ct);
        await store.TryAddTransactionAsync("", Open, idsMax: 1, ct);
        await store.StageOffsetsAsync("g", [Offset(Orders, 1) with { Offset = 77 }, Offset(Orders, 0) with { Offset = 77 }], Staging, ct);
        await store.AdvanceLogStartAsync(new(Orders, 0), Alive, 1, 10, ct);
        await store.DeleteTopicAsync(Deleted, ct);
        await store.TombstoneAsync(Claimed, "claimed", 1, ct);
        await store.ChangeSettingsAsync(Changes("num.partitions", "3", "retention.ms", "1000"), ct);
    }

    // As the store does, but in one transaction.
    private static SliceOutcome[] CommitAtOnce(SqlSession session, ObjectCommit commit) => PostgresCommit.Try(session, commit)
        ? [.. commit.Slices.Select(_ => SliceOutcome.Committed)]
        : CommitSql.Commit(session, commit);

    // The shard is the first partition.
    private static bool[] CommitAsCoordinator(SqlSession session)
    {
        GroupSql.LockLease(session, new CoordinatorLease(new(Orders, 0), 1, Alive));
        return GroupSql.Commit(session, "g", [Offset(Orders, 0) with { Offset = 6 }]);
    }

    private static List<long> TakeOverCoordinator(SqlSession session)
    {
        LeaseSql.Release(session, Alive, [Held(0)], Successor, Ttl);
        LeaseSql.TakeFree(session, Successor, [Held(0)]);
        return GroupSql.Fetch(session, "g").ConvertAll(o => o.Offset);
    }

    private static Session Process(Guid incarnation, string agent) => new(incarnation, agent, new Dictionary<string, string>());

    private static HeldLease Held(int partition) => new(new(Orders, partition), 1);

    private static Guid Id(byte number) => new(number, 0, 0, new byte[8]);

    private static TopicDescription Topic(byte id, string name, int partitions) =>
        new(new TopicId(Id(id)), name, partitions, Durability.Object, TopicConfig.Default.With("retention.ms", "60000"), Time);

    private static ObjectCommit Commit(Guid id, params SliceCommit[] slices) => new(id, $"{id:D}", 100, Alive, slices);

    // Pruning removes the other slices of the replaced object.
    private static MergeCommit Merge(Guid id) => new(
        id, $"{id:D}", 100, MergeLevel.First, [new(Slice(2, 0, 20), [new(new(Orders, 2), 0, 20, 1, Id(20), "", 100, 0, 10, 1000, 20, Time)])]);

    private static SliceCommit Slice(int partition, long from, long to) =>
        new(new(Orders, partition), 1, from, to, 0, 10, 1000, to - from, [new LeaderEpochRow(1, from)]);

    private static Dictionary<string, string?> Changes(string first, string? value, string second, string? other) =>
        new() { [first] = value, [second] = other };

    private static GroupOffset Offset(TopicId topic, int partition) => new(new(topic, partition), 5, -1, null, Time);
}
