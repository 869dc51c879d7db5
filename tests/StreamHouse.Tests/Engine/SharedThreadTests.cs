using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.Logging;
using StreamHouse.Broker;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Hosting.Clusters;
using StreamHouse.Records;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Queues;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;
using StreamHouse.Threads;

namespace StreamHouse.Tests.Engine;

/// <summary>Starts the requests that an event loop starts, on a thread that counts as one. Nothing long may run there.</summary>
public sealed class SharedThreadTests
{
    // By their contracts, the calls of these ports only use memory.
    private static readonly Type[] BriefPorts = [typeof(IRandomSource), typeof(ILoggerFactory), typeof(ITracer), typeof(IReplicaHost)];

    private readonly ConcurrentDictionary<string, bool> _calls = new();

    [Fact]
    public async Task No_port_is_called_for_long_work_on_a_shared_thread()
    {
        await using ClusterRig rig = await ClusterRig.StartAsync();
        rig.WrapPorts = Watch;
        LocalBroker agent = (await rig.AddAsync("a")).Broker;
        TopicConfig config = TopicConfig.Default.With("confluent.value.schema.validation", "true");
        TopicPartition plain = new((await agent.TopicAdmin.CreateAsync("plain", 1, null, TopicConfig.Default, Ct)).Id, 0);
        TopicPartition strict = new((await agent.TopicAdmin.CreateAsync("strict", 1, null, config, Ct)).Id, 0);
        await Eventually.TrueAsync(() => agent.Partitions.Describe(plain).Online && agent.Partitions.Describe(strict).Online);
        LocalBroker api = (await rig.AddAsync("api", capacity: 0)).Broker;

        Task<PartitionFetch> waiting = await OnLoopAsync(() => Task.FromResult(FetchAsync(api, plain, 0, Eventually.Limit)));
        await Eventually.TrueAsync(() => _calls.ContainsKey("AwaitNewsAsync"));
        await OnLoopAsync(() => agent.AppendBatch(plain, EngineRig.Batch(["a"]), Acks.All));
        (await waiting).HighWatermark.ShouldBe(1);
        (await OnLoopAsync(() => FetchAsync(api, plain, 7, default))).Error.ShouldBe(BrokerErrorCode.OffsetOutOfRange);
        (await OnLoopAsync(() => agent.AppendBatch(strict, EngineRig.Batch(["a"]), Acks.All))).Error.ShouldBe(BrokerErrorCode.None);
        await OnLoopAsync(() => api.Cluster.ReadAsync(isFresh: true));

        // The next leader must load the state of the producers.
        await rig.KillAsync(rig.Find("a"));
        LocalBroker next = (await rig.AddAsync("b")).Broker;
        await Eventually.TrueAsync(() => next.Partitions.Describe(plain).Online);
        (await OnLoopAsync(() => next.AppendBatch(plain, EngineRig.Batch(["b"], 7, 0), Acks.All))).BaseOffset.ShouldBe(1);
        (await OnLoopAsync(() => FetchAsync(next, plain, 0, default))).HighWatermark.ShouldBe(2);

        _calls.Keys.ShouldContain("TryCatchUpAsync");
        _calls.Where(call => call.Value).Select(call => call.Key).ShouldBeEmpty();
    }

    [Fact]
    public async Task Transactions_and_commits_ask_only_for_their_rows_on_a_shared_thread()
    {
        await using ClusterRig rig = await ClusterRig.StartAsync();
        rig.WrapPorts = Watch;
        LocalBroker agent = (await rig.AddAsync("a")).Broker;
        await rig.FindCoordinatorAsync("g");
        await rig.FindCoordinatorAsync("x");
        TopicPartition partition = new((await agent.TopicAdmin.CreateAsync("t", 1, null, TopicConfig.Default, Ct)).Id, 0);
        await Eventually.TrueAsync(() => agent.Partitions.Describe(partition).Online);
        ProducerIdentity producer = await agent.Transactions.InitAsync("x", TimeSpan.FromMinutes(10), null, Ct);
        using RecordBatchBuilder builder = new();
        builder.Add(1000, "k"u8, "v"u8);
        byte[] batch = builder.Build(new() { ProducerId = producer.Id, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true }).ToArray();

        (await OnLoopAsync(() => agent.AppendBatch(partition, batch, Acks.All, new("x", AddsPartition: true)))).Error.ShouldBe(BrokerErrorCode.None);
        await OnLoopAsync(() => agent.Transactions.EndAsync("x", producer, commits: true, bumpsEpoch: true, Ct));
        (await OnLoopAsync(() => agent.Groups.CommitOffsetsAsync("g", null, [new OffsetCommit(partition, 1)], Ct))).ShouldBe([BrokerErrorCode.None]);

        _calls.Where(call => call.Value).Select(call => call.Key)
            .ShouldBeSubsetOf(["FindTransactionAsync", "TryChangeTransactionAsync", "CommitOffsetsAsync"]);
    }

    [Fact]
    public async Task Takes_of_a_queue_only_start_their_commit_on_a_shared_thread()
    {
        await using ClusterRig rig = await ClusterRig.StartAsync();
        rig.WrapPorts = Watch;
        LocalBroker agent = (await rig.AddAsync("a")).Broker;
        TopicPartition partition = new((await agent.TopicAdmin.CreateAsync("t", 1, null, TopicConfig.Default, Ct)).Id, 0);
        await Eventually.TrueAsync(() => agent.Partitions.Describe(partition).Online);
        await agent.Queues.CreateAsync("g", partition.Topic, Ct);
        await agent.AppendBatch(partition, EngineRig.Batch(["a", "b"]), Acks.All);
        TakeRequest take = new("g", [partition], new(1, 1, 1 << 20) { Lock = QueueRules.LockMax }, Eventually.Limit) { FindsLeaders = true };

        // The first take loads the queue, the second stays on the loop, and the third waits.
        using TakeResult first = await OnLoopAsync(() => agent.Queues.TakeAsync(take, Ct));
        using TakeResult second = await OnLoopAsync(() => agent.Queues.TakeAsync(Accepting(0), Ct));
        Task<TakeResult> waiting = OnLoopAsync(() => agent.Queues.TakeAsync(Accepting(1), Ct));
        await Eventually.TrueAsync(async () => (await agent.Queues.ListAsync("g", null, Ct))[0].Counts.Held == 0);
        await agent.AppendBatch(partition, EngineRig.Batch(["c"]), Acks.All);
        using TakeResult third = await waiting;

        third.Partitions.ShouldHaveSingleItem().Ranges.ShouldHaveSingleItem().First.ShouldBe(2);
        _calls.Where(call => call.Value).Select(call => call.Key).ShouldBeSubsetOf(["WriteQueuesAsync"]);

        TakeRequest Accepting(long offset) =>
            take with { Settlements = [new(partition, 1, SettlementKind.Session, [new(offset, offset, AcknowledgeType.Accept)])] };
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(5000, false)]
    public async Task Committer_of_queues_stays_on_a_shared_thread_only_for_small_states(int scheduled, bool stays)
    {
        await using EngineRig engine = await EngineRig.StartAsync();
        QueueRig rig = await QueueRig.CreateAsync(engine, "streamhouse.delay.max.ms=86400000");
        await rig.SendAsync(string.Join(' ', Enumerable.Range(0, scheduled).Select(i => $"later@{rig.NowMs + 3_600_000 + i}")) + " now");
        Delivery held = (await rig.ExpectAsync("now"))[0];
        TopicDescription small = await engine.CreateTopicAsync("small");
        await rig.Queues.CreateAsync("g", small.Id, Ct);
        await engine.Append(small, EngineRig.Batch([.. Enumerable.Repeat("a", 100)]));
        TakeRequest take = rig.Request(max: 1) with { Partitions = [new(small.Id, 0)], FindsLeaders = true };
        TaskCompletionSource<bool> secondWrite = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task? accepted = null;

        // The other queue changes while the loop sends a commit, so the same run of the committer stores it.
        engine.Metadata.OnCall = name =>
        {
            if (name == "WriteQueuesAsync" && accepted is not null)
            {
                secondWrite.TrySetResult(CurrentWork.MustBeShort);
            }
            else if (name == "WriteQueuesAsync" && CurrentWork.MustBeShort)
            {
                SharedThread.Role = ThreadRole.None;
                accepted = rig.SettleAsync(AcknowledgeType.Accept, held);
                SharedThread.Role = ThreadRole.Loop;
            }
        };

        // A take that loads the queue, or that meets a commit of the keeper, is committed on the pool.
        for (int i = 0; i < 100 && accepted is null; i++)
        {
            (await OnLoopAsync(() => rig.Queues.TakeAsync(take, Ct))).Dispose();
        }

        await accepted.ShouldNotBeNull();
        (await secondWrite.Task).ShouldBe(stays);
    }

    [Fact]
    public async Task Metadata_file_of_a_voter_is_never_read_on_a_shared_thread()
    {
        string folder = TestSite.CreateFolder();
        await using (SqliteMetadataFile file = new(options: new() { Path = Path.Combine(folder, "metadata.db") }, TimeProvider.System))
        {
            (await OnLoopAsync(() => file.ReadAsync(static _ => CurrentWork.MustBeShort, Ct))).ShouldBeFalse();
        }
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Merge_leaves_a_shared_thread()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await CreateCounterAsync(rig);

        // A merge on this thread, or under the partition's lock, would break an invariant.
        (await OnLoopAsync(() => rig.Append(topic, Add(2)))).Error.ShouldBe(BrokerErrorCode.None);

        (await rig.ReadAllAsync(topic)).ShouldBe(["0:1", "1:3"]);
    }

    [Fact]
    public void Batches_wait_for_their_merges_in_order_while_other_topics_go_on() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        (TopicDescription topic, TopicDescription other) = (await CreateCounterAsync(rig), await rig.CreateTopicAsync("other"));

        Task<AppendResult>[] waiting = [.. Enumerable.Range(1, 3).Select(i => rig.Append(topic, Add(10 * i), acks: Acks.Leader))];
        rig.Append(other, EngineRig.Batch(["a"]), acks: Acks.Leader).IsCompleted.ShouldBeTrue();
        rig.Broker.Partitions.Withdraw(new(topic.Id, 0), waiting[0]).ShouldBeTrue();
        await rig.Append(topic, Add(100));

        (await rig.ReadAllAsync(topic)).ShouldBe(["0:1", "1:21", "2:51", "3:151"]);
    });

    [Fact]
    public void Slow_merge_does_not_count_as_a_wait_for_space() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await CreateCounterAsync(rig);
        Task<AppendResult>[] waiting = [.. Enumerable.Range(0, 20).Select(_ => rig.Append(topic, Add(1)))];

        OneThread.Clock!.Advance(EngineRig.Options.Tail.WaitTimeout * 2);

        (await waiting[^1]).BaseOffset.ShouldBe(20);
    });

    private static async Task<TopicDescription> CreateCounterAsync(EngineRig rig)
    {
        TopicDescription topic = await rig.CreateTopicAsync(config: [(TopicConfig.MergeName, "counter"), (TopicConfig.RegionsName, "east")]);
        await rig.Append(topic, Add(1));
        return topic;
    }

    private static byte[] Add(int difference) => TestBatch.Of([new(TestBatch.Utf8($"{difference}"), "k")]);

    private static async Task<PartitionFetch> FetchAsync(LocalBroker broker, TopicPartition partition, long offset, TimeSpan wait)
    {
        FetchRequest request = new([new(partition, offset, 1 << 20)], 1, 1 << 20, wait) { Isolation = IsolationLevel.ReadCommitted };
        using FetchResult result = await broker.Partitions.FetchAsync(request, default);
        return result.Partitions[0];
    }

    private static async Task<T> OnLoopAsync<T>(Func<Task<T>> start)
    {
        TaskCompletionSource<Task<T>> started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        new Loop().Post(_ => started.SetResult(start()), null);
        return await (await started.Task).WaitAsync(Eventually.Limit);
    }

    // A new port is watched by itself. One that the rig lacks fails each call.
    private BrokerPorts Watch(BrokerPorts ports)
    {
        ports = ports with { Payloads = new LateSchemas(_calls), TrustsClock = true };
        foreach (PropertyInfo port in typeof(BrokerPorts).GetProperties()
            .Where(p => p.PropertyType is { IsInterface: true, IsGenericType: false } type && type != typeof(IPayloadCheck))
            .Where(p => !BriefPorts.Contains(p.PropertyType)))
        {
            object? inner = port.GetValue(ports);
            port.SetValue(ports, Proxy.Of(port.PropertyType, (method, args) =>
            {
                // Properties only read memory.
                bool isShared = !method.IsSpecialName && CurrentWork.MustBeShort;
                _calls.AddOrUpdate(method.Name, isShared, (_, was) => was || isShared);
                return method.Invoke(inner ?? throw new IOException("The rig lacks this port."), BindingFlags.DoNotWrapExceptions, null, args, null);
            }));
        }
        return ports;
    }

    // A proxy cannot pass the records on. The first check only looks up ids.
    private sealed class LateSchemas(ConcurrentDictionary<string, bool> calls) : IPayloadCheck
    {
        public AppendResult? Check(string topic, TopicConfig config, RecordReader records, bool hasOneSchema, bool hasCaughtUp) =>
            hasCaughtUp ? null : AppendResult.Refused(BrokerErrorCode.Overloaded, "The schema is not known yet.");

        public Task<bool> TryCatchUpAsync()
        {
            calls[nameof(TryCatchUpAsync)] = CurrentWork.MustBeShort;
            return Task.FromResult(true);
        }
    }

    private sealed class Loop : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => ThreadPool.QueueUserWorkItem(_ =>
        {
            SharedThread.Role = ThreadRole.Loop;
            SetSynchronizationContext(this);
            d(state);
            SetSynchronizationContext(null);
            SharedThread.Role = ThreadRole.None;
        });
    }
}
