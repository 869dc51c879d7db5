using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Elasticity.Balancing;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Quorums;
using StreamHouse.Simulation.Scenarios;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Simulation.Balancing;

/// <summary>A fleet whose balancer works in seconds, and producers with steady rates.</summary>
internal sealed class BalanceRun : IDisposable
{
    private const int BatchesPerSecond = 4;

    private static readonly BalanceOptions Hasty = new()
    {
        ReportInterval = TimeSpan.FromSeconds(1), HotBytesPerSecond = 3000, HotAfter = TimeSpan.FromSeconds(2), IdleBytesPerSecond = 1000,
        RelieveAfter = TimeSpan.FromSeconds(2.2), StayFor = TimeSpan.FromSeconds(3),
    };

    /// <summary>A balancer with work to do cannot rest this long.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(5.5);

    private readonly SimRun _run;
    private bool _isFinishing;
    private int _sending;

    public BalanceRun(SimRun run)
    {
        (_run, Fleet) = (run, new QuorumFleet(run) { Tick = TimeSpan.FromMilliseconds(150) });
        Fleet.Options = Fleet.Options with { Balance = Hasty };
        Watch = new BalanceWatch(run, Fleet);
    }

    public QuorumFleet Fleet { get; }

    public BalanceWatch Watch { get; }

    public SimMachine Balancer => Fleet.LeaderOf(Watch.FirstShard)!;

    public async Task StartAsync(int agents)
    {
        SpeedUpBucket();
        await Fleet.StartAsync(agents);
        Watch.Start();
        await SetAsync("load");
    }

    public Task SetAsync(string balance) => AskAsync(c => c.ChangeSettingsAsync([new(ClusterSettings.BalanceName, balance)], CancellationToken.None));

    /// <summary>Sends an operator's request to the API server.</summary>
    public Task AskAsync(Func<ICluster, Task> ask) => Fleet.AskAsync(async broker =>
    {
        await ask(broker.Cluster);
        return true;
    });

    public async Task<TopicPartition[]> CreateAsync(string name, int partitions, Durability durability)
    {
        if (durability == Durability.Quorum)
        {
            return await Fleet.CreateAsync(name, partitions, new(Factor: 3));
        }
        TopicDescription topic = await Fleet.AskAsync(
            b => b.TopicAdmin.CreateAsync(name, partitions, durability, EngineOptions.Topic, CancellationToken.None));
        return [.. Enumerable.Range(0, partitions).Select(p => new TopicPartition(topic.Id, p))];
    }

    /// <summary>Waits until each partition is where it is assigned.</summary>
    public async Task AwaitAssignedAsync()
    {
        (long version, bool isAssigned) = (-1, false);
        await _run.UntilAsync(
            () =>
            {
                if (Fleet.View is var view && view.Version != version)
                {
                    (version, isAssigned) = (view.Version, Assignment.Compute(view).All(a => view.FindLease(a.Key)!.Holder == a.Value.Incarnation));
                }
                return isAssigned;
            },
            "the assigned leader of each partition");
        await Fleet.SettleAsync();
    }

    /// <summary>Starts producers for the first partitions that an agent leads.</summary>
    public void Load(SimMachine agent, IEnumerable<TopicPartition> partitions, int count, int batchBytes = 1000)
    {
        foreach (TopicPartition partition in partitions.Where(p => Fleet.LeaderOf(p) == agent && !Watch.Rates.ContainsKey(p)).Take(count))
        {
            // The script's batches have 80 to 100 % of the size, or a header more.
            Watch.Rates[partition] = ((batchBytes * 0.9) + 45) * BatchesPerSecond;
            _run.Kernel.World.Start(() => ProduceAsync(new QuorumScript(_run, Fleet, partition), batchBytes));
        }
    }

    /// <summary>Waits until nothing has moved for a while, and no true load is above a multiple of the mean.</summary>
    public Task SettleAsync(double skewMax)
    {
        TimeSpan began = _run.Kernel.Now;
        return _run.UntilAsync(
            () => _run.Kernel.Now - (Watch.ChangedAt > began ? Watch.ChangedAt : began) > Rest && Watch.Skew <= skewMax,
            "an even load without moves",
            async () => $" Loads: {string.Join(", ", Watch.Loads())}. {Watch.Steps.Count} steps. {(await PlanAsync()).Summary}");
    }

    public Task<BalanceInfo> PlanAsync() => Fleet.AskAsync(broker => broker.Loads.PlanAsync(CancellationToken.None));

    public void Heal()
    {
        Fleet.Heal();
        SpeedUpBucket();
    }

    /// <summary>Stops the producers. Then each partition must have its leader, and all acknowledged records.</summary>
    public async Task FinishAsync()
    {
        (_isFinishing, Watch.IsUndisturbed) = (true, false);
        await _run.UntilAsync(() => _sending == 0, "the last responses");
        await AwaitAssignedAsync();
        BalanceInfo report = await PlanAsync();
        Require(
            report.Made.Select(s => s.Reason).SequenceEqual(Enumerable.Reverse(Watch.Steps).Take(LoadBoard.ShownSteps).Select(s => s.Reason)),
            "The history differs from the stored plans.");
        await Fleet.AwaitEmptyTailsAsync();
        await SharedCluster.CheckLogsAsync(_run);
    }

    public void Dispose() => Fleet.Dispose();

    // A slow upload would move its batch into the next interval, which has only four.
    private void SpeedUpBucket() => _run.World.Bucket.Faults = new() { Latency = (TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(5)) };

    private async Task ProduceAsync(QuorumScript script, int batchBytes)
    {
        TimeSpan period = TimeSpan.FromSeconds(1.0 / BatchesPerSecond);
        await _run.Kernel.DelayAsync(period * _run.Random.NextDouble());
        for (; !_isFinishing; await _run.Kernel.DelayAsync(period))
        {
            if (Fleet.LeaderOf(script.Partition) is { } leader)
            {
                _sending++;
                _run.Kernel.World.Start(async () =>
                {
                    await script.SendAsync(leader, bytes: batchBytes);
                    _sending--;
                });
            }
        }
    }
}
