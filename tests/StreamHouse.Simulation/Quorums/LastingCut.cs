using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Clusters.Runs;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Quorums;

/// <summary>Two followers of a Raft cluster lose each other for good, and both reach the leader. After 30 s, all transactions commit again.</summary>
internal sealed class LastingCut : Scenario
{
    private const int Partitions = 3;

    public override string Name => "lasting cut";

    public override async Task RunAsync(SimRun run)
    {
        run.World.HasRelays = true;
        using SimCluster cluster = new(run.Kernel, new(3, 3));
        await RaftEngines.StartAsync(run, cluster, 3);
        run.World.Network.IsCut = (from, to) => Find(from) is { } a && Find(to) is { } b && cluster.Wires.IsCut(a, b);
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(10));
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync(
            "topic", Partitions, Durability.Quorum, run.Topic, CancellationToken.None);
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(3));

        TransactionModel model = new();
        TransactionActor[] producers =
        [
            .. Enumerable.Range(0, 6).Select(i => new TransactionActor(run.World, model, $"producer{i}", topic, () => $"id{i}")
            {
                Pause = (TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(1)),
            }),
        ];
        Array.ForEach(producers, run.Add);
        await run.WorkAsync([], TimeSpan.FromSeconds(2 + run.Random.NextDouble()));

        SimMachine[] followers = [.. cluster.Machines.Where(m => m != cluster.Leader)];
        cluster.Wires.Cut(followers[0], followers[1], TimeSpan.FromHours(1));
        if (run.Random.Chance(0.7))
        {
            cluster.Wires.Cut(followers[1], followers[0], TimeSpan.FromHours(1));
        }
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(30));
        int[] before = [.. producers.Select(CountCommits)];
        await run.Kernel.DelayAsync(TimeSpan.FromSeconds(40));
        foreach ((TransactionActor producer, int commits) in producers.Zip(before))
        {
            Require(CountCommits(producer) > commits, $"No progress: {producer.Name} commits nothing, although a majority is connected.");
        }

        cluster.Wires.Heal();
        await run.FinishAsync(TimeSpan.FromMinutes(3));
        await Transactions.AuditAsync(run, model, Enumerable.Range(0, Partitions).Select(p => new TopicPartition(topic.Id, p)), producers);

        SimMachine? Find(string process) => cluster.Machines.FirstOrDefault(m => m.Engine!.Name == process.Split('#')[0]);

        int CountCommits(TransactionActor producer) => model.CountCommitted(producer.Ids.Single());
    }
}
