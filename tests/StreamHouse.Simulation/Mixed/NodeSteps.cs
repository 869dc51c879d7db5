using Microsoft.Data.Sqlite;
using StreamHouse.Broker;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World.Nodes;
using StreamHouse.Simulation.World.Objects;
using NodeState = StreamHouse.Contracts.Cluster.NodeState;

namespace StreamHouse.Simulation.Mixed;

/// <summary>What the operator does to machines, and what happens to them. See docs/operate/cluster.md.</summary>
internal sealed class NodeSteps(Stage stage)
{
    private SimRandom Random => stage.Random;

    /// <summary>Runs <c>node check NAME --wait</c>.</summary>
    public static Task AwaitPermissionAsync(Site site, SimNode node) => site.UntilAsync(async () =>
    {
        try
        {
            NodeCheck verdict = (await site.OrderAsync(broker => broker.Cluster.CheckNodesAsync(AdminOf(broker), node.Name, default)))[0];
            return verdict.MayWipe ? null : $"{node.Name} may not be wiped. {verdict.Obstacles[0].Detail}";
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidRequest)
        {
            // The node has not entered yet.
            return e.Message;
        }
    });

    /// <summary>Replaces one to three disks, each as soon as the cluster allows it.</summary>
    public async Task WipeAsync(Site site)
    {
        for (int next = Random.Next(3), left = Math.Min(3, Random.Between(1, 6)); left > 0; left--)
        {
            SimNode node = site.Nodes[next++ % site.Nodes.Count];
            await AwaitPermissionAsync(site, node);
            stage.Story.Note(Feature.Wipe, $"wipes {node.Name}");
            site.MachineOf(node)!.Wipe();
        }
    }

    public async Task ReplaceAsync(Site site)
    {
        SimNode old = Random.Pick(site.Nodes), successor = site.AddMachine();
        foreach (SimNode node in (SimNode[])[old, successor])
        {
            await site.UntilAsync(async () =>
                (await ListAsync(site)).Any(n => n.Name == node.Name && n is { IsLive: true, State: NodeState.Member })
                    ? null : $"{node.Name} is not listed.");
        }
        await AskToLeaveAsync(site, old, successor.Name);
        await site.UntilAsync(async () =>
        {
            NodeReport? leaving = (await ListAsync(site)).FirstOrDefault(n => n.Name == old.Name && n.State != NodeState.Left);

            // A node that returns with an empty folder is a new member.
            if (leaving is { IsLive: true, State: NodeState.Member })
            {
                await AskToLeaveAsync(site, old, successor.Name);
            }
            return leaving is null ? null : $"{old.Name} stays. {leaving.Progress}";
        });
        site.Held.Add(old);
        site.MachineOf(old)!.Kill();
        site.World.Retire(old);
        stage.Story.Note(Feature.Replace, $"has replaced {old.Name}");
    }

    /// <summary>Makes a single server the first node of a cluster, as the start of the real program does.</summary>
    public async Task GrowAsync(Site site)
    {
        SimNode single = site.Nodes[0];
        await site.OrderAsync(static _ => Task.CompletedTask);
        site.Held.Add(single);
        TaskCompletionSource drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
        single.Process.Start(async () =>
        {
            await single.Broker!.StopAsync(uploadNodeLog: true, default);
            drained.SetResult();
        });
        await drained.Task;
        single.Kill();
        site.AddCluster();
        site.World.Retire(single);
        SimMachine founder = site.Cluster!.Machines[0];
        site.Skews[founder.Engine!] = site.Skews.GetValueOrDefault(single);
        FolderCopy.Install(site.World.Database.Executor.ReadAsync(sql => (SqliteConnection)sql.Connection, default).Result, founder.Folder);
        foreach ((string key, SimObject stored) in site.World.Bucket.Objects)
        {
            founder.Folder.Files.Stored[key] = stored.Bytes;
        }
        stage.Story.Note(Feature.Grow, $"grows {site.Name} into a cluster");
    }

    /// <summary>The clock stays wrong for the machine's next processes too.</summary>
    public async Task SetClockAsync(Site site)
    {
        SimNode node = Random.Pick(site.Nodes);
        TimeSpan skew = TimeSpan.FromHours(Random.Pick([30 * 24, 30 * 24, -30 * 24, 2, -2]));
        site.SetClock(node, skew);
        stage.Story.Note(Feature.WrongClock, $"sets the clock of {node.Name} wrong by {skew}");
        for (int restarts = Random.Next(3); restarts > 0; restarts--)
        {
            await stage.WaitAsync(1);
            await RestartAsync(site, node);
        }
    }

    public Task CorrectClocksAsync()
    {
        foreach (Site site in stage.Sites.Where(site => site.Skews.Values.Any(skew => skew != TimeSpan.Zero)))
        {
            stage.Story.Note($"corrects the clocks of {site.Name}");
            site.Nodes.ToList().ForEach(node => site.SetClock(node, TimeSpan.Zero));
            site.Skews.Clear();
        }
        return Task.CompletedTask;
    }

    public async Task StallAsync(Site site)
    {
        SimNode node = Random.Pick(site.Nodes);
        await site.UntilAsync(() => Task.FromResult(node.IsUp ? null : $"{node.Name} does not start."));
        int seconds = Random.Between(1, 6);
        stage.Story.Note(Feature.Stall, $"{node.Name} stalls for {seconds} s");
        SimProcess stalled = node.Process;
        stalled.Pause();
        stage.After(seconds, stalled.Resume);
    }

    public Task CrashAsync(Site site)
    {
        SimNode node = Random.Pick(site.Nodes);
        stage.Story.Note(Feature.Crash, $"{node.Name} loses its power");
        site.MachineOf(node)?.LosePower();
        node.LosePower();
        return Task.CompletedTask;
    }

    public Task CutLinkAsync()
    {
        int seconds = Random.Between(1, 5);
        stage.Story.Note(Feature.CutLink, $"the regions are cut apart for {seconds} s");
        stage.Regions.Isolate(stage.Home.Region);
        stage.After(seconds, stage.Regions.Reconnect);
        return Task.CompletedTask;
    }

    private static INodeAdmin AdminOf(LocalBroker broker) => broker.Engine.Core.Ports.Nodes!;

    private static async Task<IReadOnlyList<NodeReport>> ListAsync(Site site) => (await site.OrderAsync(async broker =>
        await AdminOf(broker).ListAsync(default) is { Leader: not null } report ? report
            : throw new BrokerException(BrokerErrorCode.TimedOut, "No leader."))).Nodes;

    private async Task AskToLeaveAsync(Site site, SimNode old, string successor)
    {
        await site.OrderAsync(async broker =>
        {
            // An answer may have been lost.
            bool hasBegun = (await AdminOf(broker).ListAsync(default)).Nodes.All(n => n.Name != old.Name || n.State != NodeState.Member);
            await (hasBegun ? Task.CompletedTask : AdminOf(broker).LeaveAsync(old.Name, successor, force: false, default));
        });
        stage.Story.Note($"asks {old.Name} to leave for {successor}");
    }

    private async Task RestartAsync(Site site, SimNode node)
    {
        await (site.Cluster is null ? site.OrderAsync(static _ => Task.CompletedTask) : AwaitPermissionAsync(site, node));
        stage.Story.Note($"restarts {node.Name}");
        await site.HoldAsync(node);
        site.Held.Remove(node);
    }
}
