using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Clusters.Runs;

/// <summary>A partition with one replica goes offline and returns. The cluster then fills it, and an operator tries to roll that back.</summary>
internal sealed class LoneReplica : Scenario
{
    public override string Name => "lone replica";

    public override async Task RunAsync(SimRun run)
    {
        using SimCluster cluster = new(run.Kernel, new(3, 3));
        await RaftEngines.StartAsync(run, cluster, 3);
        await SharedCluster.AddTopicAsync(run, "lone", Durability.Quorum);
        LocalBroker broker = Brokers().First();
        TopicPartition partition = new(broker.Topics.Find("lone")!.Id, 0);
        await broker.Cluster.Replicas!.SetFactorAsync(partition.Topic, 1, CancellationToken.None);
        await AwaitFactorAsync(1);
        await run.WorkAsync([], TimeSpan.FromSeconds(0.5));
        await run.FinishAsync(TimeSpan.FromMinutes(5));
        await cluster.Leader!.Node!.Metadata.Store.CommitOffsetsAsync(
            "g", [new GroupOffset(partition, 0, 0, null, cluster.Leader.Process.Clock.GetUtcNow())], CancellationToken.None);
        long lag = await MeasureLagAsync();

        SimMachine holder = cluster.Machines.Single(m => m.Name == broker.Cluster.View!.LeaderOf(partition).Node!.AgentId);
        holder.IsHeld = true;
        holder.Kill();
        await run.UntilAsync(() => Brokers().All(b => b.Cluster.View!.LeaderOf(partition).Node is null), "an offline partition");
        Require(lag > 0 && await MeasureLagAsync() == lag, $"The lag of {lag} has fallen, although nobody has read.");

        holder.IsHeld = false;
        await RaftEngines.SettleAsync(run, cluster);
        await AwaitFactorAsync(1);
        while (!(await cluster.Leader!.Node!.Metadata.Store.ChangeReplicasAsync(
            [ReplicaChange.Of(Row(), Row().Replicas! with { HasDefaultFactor = true })], CancellationToken.None))[0])
        {
            await run.Kernel.DelayAsync(TimeSpan.FromSeconds(1));
        }
        await AwaitFactorAsync(3);
        try
        {
            await Brokers().First().Cluster.Replicas!.RollBackAsync(partition, CancellationToken.None);
            Require(false, "A rollback has undone the rise to the default factor.");
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.NoMoveInProgress)
        {
            // The refusal is the aim.
        }

        IEnumerable<LocalBroker> Brokers() => cluster.Machines.Where(m => m.IsUp).Select(m => m.Engine!.Broker).OfType<LocalBroker>();

        Lease Row() => ((ClusterView)Brokers().First().Cluster.View!).FindLease(partition)!;

        Task AwaitFactorAsync(int factor) => run.UntilAsync(
            () => Brokers().All(b => b.Cluster.View!.ReplicasOf(partition) is { Step: MoveStep.None, IsUnderReplicated: false } r && r.Factor == factor),
            $"{factor} replicas");

        async Task<long> MeasureLagAsync()
        {
            foreach (LocalBroker each in Brokers())
            {
                await each.Monitor.MeasureLagAsync(CancellationToken.None);
            }
            return Brokers().SelectMany(b => b.Server.ReadActivity(0).Groups).Sum(g => g.Lag);
        }
    }
}
