using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World.Network;

namespace StreamHouse.Simulation.Quorums;

/// <summary>The steps of an incident with one quorum partition.</summary>
internal sealed class QuorumScript(SimRun run, QuorumFleet fleet, TopicPartition partition)
{
    private long _nextRecord;

    public SimRun Run => run;

    public QuorumFleet Fleet => fleet;

    public TopicPartition Partition => partition;

    public Lease Row => run.World.Database.Store.ReadLeasesAsync([partition], CancellationToken.None).GetAwaiter().GetResult()[0];

    /// <summary>The batches that were acknowledged before they were durable.</summary>
    public int AnsweredEarly { get; private set; }

    public SimMachine Leader => fleet.LeaderOf(partition)!;

    public static async Task<QuorumScript> CreateAsync(SimRun run, QuorumFleet fleet, string topic, IEnumerable<SimMachine> holders)
    {
        TopicPartition partition = (await fleet.CreateAsync(topic, 1, new(Lists: [fleet.NumbersOf(holders)])))[0];
        fleet.Watch.Expect(partition, factor: 3);
        await fleet.SettleAsync();
        return new(run, fleet, partition);
    }

    public Task WaitAsync(double seconds) => run.Kernel.DelayAsync(TimeSpan.FromSeconds(seconds));

    public Task AwaitLeaderAsync(SimMachine? except = null) => run.UntilAsync(() => Leader != except && fleet.IsLed(Row), "a leader");

    public void StopBucket() => run.World.Bucket.Faults = new() { FailsBefore = 1 };

    /// <summary>Sends batches of about this size in one request, once. Returns their outcomes.</summary>
    /// <param name="mayBeLost">Whether the checks ignore their acknowledgements.</param>
    public async Task<BrokerErrorCode[]> SendAsync(SimMachine to, int batches = 1, int bytes = 100, Acks acks = Acks.All, bool mayBeLost = false)
    {
        TimeSpan began = run.Kernel.Now;
        MadeBatch[] made = [.. Enumerable.Range(0, batches).Select(_ => Make(bytes))];
        AppendResult[] results = Array.ConvertAll(made, _ => AppendResult.Refused(BrokerErrorCode.TimedOut, "No answer."));
        try
        {
            results = await new SimConnection(run.World.Network, run.Kernel.World, to.Engine!).CallAsync(
                b => TaskWaits.AllAsync(made.Select(batch => Requests.AppendAsync(b, partition, batch.Bytes, acks))), TimeSpan.FromSeconds(5));
        }
        catch (Exception e) when (ClientLink.IsFailure(e))
        {
            // The batches may be stored or not.
        }
        foreach ((MadeBatch batch, AppendResult result) in made.Zip(results))
        {
            bool isEarly = result is { Error: BrokerErrorCode.None, Durability: AckDurability.Eventual };
            bool isDurable = result.Error == BrokerErrorCode.None && (acks == Acks.All || !isEarly) && !mayBeLost;
            AnsweredEarly += isEarly ? 1 : 0;
            run.Model[partition].Appends.Add(new(batch.Hashes[0], batch.Hashes.Length, began, isDurable ? run.Kernel.Now : null, result.BaseOffset));
            for (int i = 0; isDurable && i < batch.Hashes.Length; i++)
            {
                run.Model[partition].Learn(result.BaseOffset + i, batch.Hashes[i], acknowledged: true, "the script");
            }
        }
        return Array.ConvertAll(results, r => r.Error);
    }

    /// <summary>Waits for a leader, which must acknowledge a batch at the first attempt.</summary>
    public async Task AppendAsync(int bytes = 100)
    {
        await AwaitLeaderAsync();
        BrokerErrorCode error = (await SendAsync(Leader, bytes: bytes))[0];
        Require(error == BrokerErrorCode.None, $"A leader with a majority has refused a batch: {error}.");
    }

    public async Task MoveAsync(IEnumerable<SimMachine> to)
    {
        ReplicaMove move = new(partition, fleet.NumbersOf(to));
        BrokerException? refusal = (await fleet.AskAsync(b => b.Cluster.Replicas!.MoveAsync([move], CancellationToken.None)))[0];
        Require(refusal is null, $"A move was refused: {refusal?.Message}");
    }

    /// <summary>Ends the faults. Then the partition must take a batch, and have all records.</summary>
    public async Task FinishAsync()
    {
        fleet.Heal();
        await WaitAsync(3);
        await fleet.SettleAsync();
        await AppendAsync();
        await fleet.AwaitEmptyTailsAsync();
        await SharedCluster.CheckLogsAsync(run);
    }

    private MadeBatch Make(int bytes)
    {
        long now = run.Kernel.World.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        MadeBatch batch;
        do
        {
            batch = RecordMaker.Make("script", ref _nextRecord, 1, bytes, now, run.Random, producerId: -1, sequence: -1);
        }
        while (batch.Bytes.Length < 0.8 * bytes);
        run.Model.Made.UnionWith(batch.Hashes);
        return batch;
    }
}
