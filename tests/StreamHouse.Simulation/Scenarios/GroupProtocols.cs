using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// Members of the consumer protocol (KIP-848) and classic members come and go in one group, under all faults. No partition ever has two owners. In a
/// healthy world each has one, and the death of the coordinator fences no member.
/// </summary>
internal sealed class GroupProtocols : Scenario
{
    // Longer than the session of a member that has gone and the rebalance after it.
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(90);

    public override string Name => "group protocols";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        await SharedCluster.StartAsync(run, nodes: 2, others: run.Random.Chance(0.4) ? 1 : 0);
        List<TopicDescription> topics = [await AddTopicAsync(run, "a"), await AddTopicAsync(run, "b")];

        // Wait until every process knows the topics.
        await run.UntilAsync(() => run.World.Nodes.All(n => n.Broker?.Topics.Find("b") is not null), "the topics");
        OwnershipModel group = new("group");
        for (int i = run.Random.Between(2, 4); i > 0; i--)
        {
            run.Add(new AssignedMemberActor(run.World, group, $"member{i}", topics, i == 1 || run.Random.Chance(0.6) ? ["a", "b"] : ["a"]));
        }
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(60, 300));
        await run.WorkAsync(FaultPlan.Draw(run.Random.Fork(), run.World.Nodes.Count, length), length);
        await run.HealAsync();

        group.IsCalm = true;
        await SettleAsync(run, group, topics);
        int fenced = group.Fenced;
        (await CoordinatorAsync(run, group)).Kill();
        await SettleAsync(run, group, topics);
        if (group.Fenced > fenced)
        {
            throw new InvariantException($"{group.Name}: a member was fenced after the group lost its coordinator in a healthy world.");
        }
        GroupDescription described = await (await CoordinatorAsync(run, group)).Broker!.Groups.DescribeAsync(group.Name, CancellationToken.None);
        if (described.Type == GroupType.Consumer && described.Members.All(m => m.Progress!.IsClassic))
        {
            throw new InvariantException($"{group.Name} has only classic members, but the server still assigns its partitions.");
        }
        await run.FinishAsync(TimeSpan.FromMinutes(2));
    }

    private static async Task<TopicDescription> AddTopicAsync(SimRun run, string name)
    {
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync(
            name, run.Random.Between(2, 5), Durability.Object, EngineOptions.Topic, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        return topic;
    }

    private static async Task SettleAsync(SimRun run, OwnershipModel group, List<TopicDescription> topics)
    {
        await run.Kernel.DelayAsync(Settled);
        await run.UntilAsync(
            () => topics.TrueForAll(t => Enumerable.Range(0, t.Partitions).All(p => group.IsOwned(new TopicPartition(t.Id, p)))),
            "an owner for each partition");
    }

    private static async Task<SimNode> CoordinatorAsync(SimRun run, OwnershipModel group)
    {
        await run.UntilAsync(() => run.World.Nodes[0].Broker is not null, "the start of a process");
        return await SharedCluster.HolderAsync(run, run.World.Nodes[0].Broker!.Groups.ShardOf(group.Name)!.Value);
    }
}
