using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;
using StreamHouse.Simulation.World.Nodes;
using StreamHouse.Simulation.World.Objects;

namespace StreamHouse.Simulation.Recovery;

/// <summary>Servers, a client and a watch, with the faults and the branches that scenarios put between the client's steps.</summary>
internal sealed class RecoveryRun(SimRun run, SimWorld world, Durability durability) : IDisposable
{
    public CheckpointWatch Watch { get; } = new(world);

    public RecoverySite Site { get; } = new(world, durability);

    public RecoveryClient Client { get; } = new(world, run.Random.Fork());

    public Task WaitAsync(int seconds) => run.Kernel.DelayAsync(TimeSpan.FromSeconds(seconds));

    public async Task StartAsync()
    {
        await run.UntilAsync(() => Site.Serves, "the first start");
        await Client.CreateTopicsAsync(durability);
        await Client.CallAsync(b => b.Recovery!.CreateCheckpointAsync(CancellationToken.None));
    }

    /// <summary>Works while both stores fail and lose answers, and servers die or stand still.</summary>
    public async Task WorkWithFaultsAsync(int steps)
    {
        double risk = run.Random.Pick([0, 0.02, 0.08]);
        world.Database.Faults = new MetadataFaults { FailsBefore = risk / 2, LosesReply = risk / 2 };
        world.Bucket.Faults = new ObjectFaults { FailsBefore = risk, FailsAfter = risk, LatePuts = risk / 2, LateBy = TimeSpan.FromSeconds(10) };
        for (Task work = Client.WorkAsync(steps); ; await run.Kernel.DelayAsync(TimeSpan.FromMilliseconds(run.Random.Next(2000))))
        {
            if (work.IsCompleted)
            {
                await work;
                break;
            }
            await (run.Random.Chance(0.04) ? StrikeAsync(run.Random.Pick(world.Nodes)) : Task.CompletedTask);
        }
        (world.Database.Faults, world.Bucket.Faults) = (new(), new());
        await run.UntilAsync(() => Site.Serves, "the start after the faults");
    }

    /// <summary>Branches or restores a topic from a random checkpoint. The result must be exactly what that checkpoint has.</summary>
    public async Task BranchAsync(BranchKind kind)
    {
        WrittenLog source = run.Random.Pick(Client.Live);
        await Client.CallAsync(b => b.Recovery!.CreateCheckpointAsync(CancellationToken.None));
        CheckpointImage checkpoint = run.Random.Pick(Watch.Usable.FindAll(image => image.Logs.ContainsKey(source.Topic.Id)));
        long epoch = (await Client.FetchAsync(source.Partition, 0)).LeaderEpoch;
        string name = kind == BranchKind.Restore ? source.Topic.Name : $"branch{Client.All.Count}";
        try
        {
            WrittenLog branch = source.Branch(
                await MakeAsync(new BranchRequest(kind, source.Topic.Name, name) { At = checkpoint.Name.TakenAt }), checkpoint.Logs[source.Topic.Id]);
            await AddAsync(branch);
            long next = (await Client.FetchAsync(branch.Partition, branch.Records.Keys.Last())).LeaderEpoch;
            WrittenLog.Demand(kind == BranchKind.Branch || next > epoch, () => $"The restored topic has epoch {next}, but the former had {epoch}.");
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.NoCheckpoint && !Watch.Usable.Contains(checkpoint))
        {
            // It has expired meanwhile.
        }
    }

    /// <summary>Deletes a topic, and undeletes it with all its records.</summary>
    public async Task UndeleteAsync(int seconds)
    {
        WrittenLog source = run.Random.Pick(Client.Live);
        await Client.AppendAndCommitAsync(source);
        await Client.AuditAsync("The topic before its deletion");
        await Client.DoAsync(b => b.TopicAdmin.DeleteAsync(source.Topic.Id, CancellationToken.None));
        bool hasLostTail = source.HasTail
            && (await world.Database.Store.ReadLeasesAsync([source.Partition], default))[0].EndOffset <= source.Records.Keys.Last();
        await WaitAsync(seconds);
        TopicDescription topic = await MakeAsync(new BranchRequest(BranchKind.Undelete, source.Topic.Name, source.Topic.Name));
        LogImage image = await Client.ReadAsync(new TopicPartition(topic.Id, 0));
        source.Check(image, hasLostTail ? default : DateTimeOffset.MaxValue, Client.Now, "The undeleted topic");
        await AddAsync(source.Branch(topic, image));
    }

    public async Task FinishAsync()
    {
        await Client.AuditAsync("The last audit");
        Watch.Compare(Client.All);
    }

    public void Dispose() => Site.Dispose();

    private async Task StrikeAsync(SimNode node)
    {
        if (run.Random.Chance(0.7))
        {
            node.LosePower();
            return;
        }
        node.Process.Pause();
        await WaitAsync(run.Random.Between(1, 15));
        node.Process.Resume();
    }

    // The first attempt may die between two pages.
    private async Task<TopicDescription> MakeAsync(BranchRequest request)
    {
        int pages = run.Random.Between(1, 12);
        world.Database.Calling = (process, call) =>
        {
            if (call == nameof(IBranchStore.AddToBranchAsync) && --pages == 0)
            {
                world.Nodes.Single(node => node.Process == process).Kill();
            }
        };
        return (await Client.CallAsync(b => b.Recovery!.BranchAsync(request, CancellationToken.None), seconds: 30)).Topic;
    }

    private async Task AddAsync(WrittenLog branch)
    {
        Client.Add(branch);
        await Client.AppendAndCommitAsync(branch);
        await Client.AuditAsync("The audit after a branch");
    }
}
