using System.Text;
using StreamHouse.Broker;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Splits;

/// <summary>One topic that is split, with its operator, its groups and its audit. Clients reach it through the world's servers.</summary>
internal sealed class SplitRun
{
    private readonly SimRun _run;

    public SplitRun(SimRun run)
    {
        _run = run;
        Hash = run.Random.Pick([KeyHash.Murmur2, KeyHash.Crc32]);
        SplitOptions times = new() { AcceptTimeMax = TimeSpan.FromSeconds(run.Random.Pick([10, 30])) };
        run.World.Options = options => options with { Splits = times };
    }

    public KeyModel Model { get; } = new();

    public KeyHash Hash { get; }

    public TopicDescription Topic { get; private set; } = null!;

    public async Task CreateAsync(int partitions, Durability durability)
    {
        TopicConfig config = EngineOptions.Topic.With(TopicConfig.PartitionerName, Hash.Name()).With("retention.ms", "-1");
        Topic = await AskAsync(b => b.TopicAdmin.CreateAsync("topic", partitions, durability, config, CancellationToken.None));
    }

    /// <summary>Adds a group that has committed the beginning of each partition.</summary>
    public async Task AddGroupAsync(string group, bool isClassic)
    {
        OffsetCommit[] starts = [.. Enumerable.Range(0, Topic.Partitions).Select(p => new OffsetCommit(new(Topic.Id, p), 0))];
        await AskAsync(async b => Demand((await b.Groups.CommitOffsetsAsync(group, null, starts, CancellationToken.None))[0]));
        Model.AddGroup(group);
        for (int member = _run.Random.Between(1, 2); member > 0; member--)
        {
            _run.Add(new OrderedMember(_run.World, Model, $"{group}.{member}", group, Topic, isClassic));
        }
    }

    /// <summary>Splits the topic after a delay, and repeats the request until the metadata shows it. Returns when the children are open.</summary>
    public async Task SplitAsync(TimeSpan delay)
    {
        await _run.Kernel.DelayAsync(delay);
        int parents = (await ReadAsync()).Partitions;
        while ((await ReadAsync()).Partitions == parents)
        {
            await TryAskAsync(b => b.Splits.SplitAsync(Topic.Id, Hash, dryRun: false, CancellationToken.None));
        }
        while ((await ReadAsync()).Splits!.IsSplitting)
        {
            await _run.Kernel.DelayAsync(TimeSpan.FromMilliseconds(250));
        }
    }

    /// <summary>Begins a split at any server, which then refuses a batch for partition 0, as Kafka's front end does.</summary>
    public Task BeginWithRefusalAsync() => AskAsync(async b =>
    {
        await b.Splits.SplitAsync(Topic.Id, Hash, dryRun: false, CancellationToken.None);
        await b.SplitClients.AwaitRetryAsync(new(Topic.Id, 0), producerId: -1, isPassedOn: false);
        return true;
    });

    /// <summary>Writes a record without a key in a transaction. It may fail, and stay open until its timeout.</summary>
    public Task TryTransactAsync(int partition, bool commits) => TryAskAsync(async b =>
    {
        ProducerIdentity me = await b.Transactions.InitAsync("writer", TimeSpan.FromSeconds(10), null, CancellationToken.None);
        using RecordBatchBuilder builder = new();
        builder.Add(0, default, BitConverter.GetBytes(_run.Kernel.Now.Ticks));
        byte[] batch = builder.Build(
            new RecordBatchOptions { ProducerId = me.Id, ProducerEpoch = me.Epoch, BaseSequence = 0, IsTransactional = true }).ToArray();
        Demand((await Requests.AppendAsync(b, new(Topic.Id, partition), batch, Acks.All, new TransactionClaim("writer", AddsPartition: true))).Error);
        return await b.Transactions.EndAsync("writer", me, commits, true, CancellationToken.None);
    });

    /// <summary>Makes a record whose key the first split moves out of partition 0.</summary>
    public KeyedRecord MakeMoved() => Model.Make(
        "script",
        Enumerable.Range(0, 100).Select(n => $"key{n}")
            .First(key => KeyPartitioner.PartitionOf(Encoding.ASCII.GetBytes(key), 2 * Topic.Partitions, Hash) == Topic.Partitions),
        _run.Kernel.Now);

    /// <summary>Sends one record until a server stores it or refuses it for good.</summary>
    public async Task SendAsync(KeyedRecord record, int partition, SimNode? server = null)
    {
        byte[] batch = KafkaKeyProducer.Encode([record], new RecordBatchOptions());
        AppendResult result = await AskAsync(
            async b => await Requests.AppendAsync(b, new(Topic.Id, partition), batch, Acks.All) is var answer
                && (answer.Error == BrokerErrorCode.KeyMoved || Demand(answer.Error)) ? answer : default,
            server);
        record.IsRefused = result.Error == BrokerErrorCode.KeyMoved;
        record.Acknowledged = record.IsRefused ? null : (partition, result.BaseOffset, _run.Kernel.Now);
    }

    /// <summary>Lets the producers finish, and the groups read everything. Then checks the logs and what the groups have read.</summary>
    public async Task AuditAsync()
    {
        await _run.FinishAsync(TimeSpan.FromMinutes(5), actor => actor is not OrderedMember);
        await _run.UntilAsync(() => Model.FindUnread() is null, "the last record in each group", () => Task.FromResult(Model.FindUnread() ?? ""));
        await _run.FinishAsync(TimeSpan.FromMinutes(2));
        TopicDescription topic = await ReadAsync();
        List<List<(long Offset, int? Number)>> logs = [];
        for (int partition = 0; partition < topic.Partitions; partition++)
        {
            logs.Add(await ReadLogAsync(partition));
        }
        Model.Check(logs);
        foreach (PartitionSplit split in topic.Splits!.Children)
        {
            if (logs[split.Parent].Find(r => r.Offset >= split.SplitOffset && r.Number is { } number
                && KeyPartitioner.PartitionOf(Model[number].KeyBytes, split.Partitions, Hash) == split.Child) is { Number: not null } stray)
            {
                throw new InvariantException(
                    $"Partition {split.Parent} has a moved key at {stray.Offset}, after its split offset {split.SplitOffset}.");
            }
        }
    }

    private static bool IsNews(BrokerErrorCode code) => code is BrokerErrorCode.UnknownTopic or BrokerErrorCode.UnknownPartition;

    private static bool Demand(BrokerErrorCode error) => error == BrokerErrorCode.None ? true : throw new BrokerException(error, $"It was {error}.");

    private async Task<TopicDescription> ReadAsync() =>
        (await _run.World.Database.Store.ListTopicsAsync(CancellationToken.None)).Single(t => t.Id == Topic.Id);

    private async Task<List<(long Offset, int? Number)>> ReadLogAsync(int partition)
    {
        List<(long, int?)> log = [];
        for (long offset = 0; ;)
        {
            long from = offset;
            Fetched fetched = await AskAsync(async b => await Requests.FetchAsync(
                b, new(Topic.Id, partition), from, 1 << 20, TimeSpan.Zero, consistency: ReadConsistency.Linearizable) is var read
                    && Demand(read.Error)
                ? read : null!);
            log.AddRange(KeyModel.Read(fetched, from, out offset));
            if (offset >= fetched.HighWatermark)
            {
                return log;
            }
        }
    }

    private async Task<T> AskAsync<T>(Func<LocalBroker, Task<T>> ask, SimNode? server = null)
    {
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                return await new SimConnection(_run.World.Network, _run.Kernel.World, server ?? _run.Random.Pick(_run.World.Servers))
                    .CallAsync(ask, TimeSpan.FromSeconds(20));
            }
            catch (Exception e) when (attempt < 200 && (ClientLink.IsFailure(e) || e is BrokerException { Code: var code } && IsNews(code)))
            {
                await _run.Kernel.DelayAsync(TimeSpan.FromMilliseconds(250));
            }
        }
    }

    private async Task TryAskAsync<T>(Func<LocalBroker, Task<T>> ask)
    {
        try
        {
            await new SimConnection(_run.World.Network, _run.Kernel.World, _run.Random.Pick(_run.World.Servers)).CallAsync(
                ask, TimeSpan.FromSeconds(10));
        }
        catch (Exception e) when (e is BrokerException or SimNetworkException)
        {
            _run.Kernel.Trace.Add("operator", $"{e.Message}");
            await _run.Kernel.DelayAsync(TimeSpan.FromSeconds(1));
        }
    }
}
