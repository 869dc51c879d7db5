using Microsoft.Data.Sqlite;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Disk;
using StreamHouse.Simulation.World.Nodes;
using StreamHouse.Simulation.World.Objects;
using StreamHouse.Storage.Backups;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Restoring;

namespace StreamHouse.Simulation.Recovery;

/// <summary>Loses the database or everything, and continues on new machines with an empty database.</summary>
internal sealed class Disaster(SimRun run, RecoveryRun before, SimWorld next) : RestoreTarget
{
    private readonly RecoveryContext _context = new(run.Kernel.World.Clock, run.Random.Fork());

    public override IObjectStore Objects { get; } = new SimObjectStore(run.World.Bucket, run.Kernel.World);

    public override bool IsFleet { get; } = run.World.Nodes.Count == 2 && run.Random.Chance(0.4);

    public override ILogDevice NodeLog => new SimLogDevice(new SimDisk(run.Kernel, "empty", run.Random.Fork()), run.Kernel.World);

    /// <summary>Rebuilds from the bucket. One of the old servers only stands still meanwhile, and runs on with the old database.</summary>
    public async Task RebuildAsync()
    {
        await (run.Random.Chance(0.15) ? TryBesideOwnerAsync() : Task.CompletedTask);
        Dictionary<TopicId, long> uploaded = (await run.World.Database.Store.ListLeasesAsync(default))
            .Where(lease => lease.Partition.Partition == 0).ToDictionary(lease => lease.Partition.Topic, lease => lease.EndOffset);
        SimNode survivor = Abandon();
        RestoreReport report = await RebuildAbandonedAsync();
        survivor.Process.Resume();
        await ContinueAsync(async (log, client) =>
        {
            LogImage image = await client.ReadAsync(log.Partition);
            WrittenLog.Demand(image.End >= uploaded[log.Topic.Id], () => $"{log.Topic.Name} ends at {image.End}. {string.Join(' ', report.Losses)}");
            log.Check(image, log.HasTail ? default : DateTimeOffset.MaxValue, client.Now, "The rebuilt cluster");
            return image;
        });
    }

    /// <summary>Empties the bucket too, and restores the newest backup while the stores fail.</summary>
    public async Task RestoreAsync(SimBackups backups)
    {
        Abandon().Kill();
        await before.WaitAsync(60);
        run.World.Bucket.Objects.Keys.ToList().ForEach(run.World.Bucket.Delete);
        Vault vault = await Vault.OpenAsync(new SimObjectStore(backups.Bucket, run.Kernel.World), default);
        run.World.Bucket.Faults = new ObjectFaults { FailsBefore = 0.01, FailsAfter = 0.01 };
        while (await next.Database.Store.ReadMilestoneAsync(default) == 0)
        {
            try
            {
                await new ClusterRestore(vault, this, _context).RunAsync(default);
            }
            catch (ObjectStoreException e)
            {
                run.Kernel.Trace.Add("restore", $"fails: {e.Message}");
            }
        }
        run.World.Bucket.Faults = new ObjectFaults();
        CheckpointImage backup = backups.Watch.Present.Values.MaxBy(image => image.Name.TakenAt)!;
        await ContinueAsync((log, _) => Task.FromResult(backup.Logs[log.Topic.Id]));
    }

    internal override void RequireEmpty() => WrittenLog.Demand(next.Nodes.Count == 0, () => "The new database is in use.");

    internal override void Open() => RequireEmpty();

    internal override void Install(SqlSession tables, CancellationToken ct) =>
        ((SqliteConnection)tables.Connection).BackupDatabase(next.Database.Executor.ReadAsync(sql => (SqliteConnection)sql.Connection, ct).Result);

    private SimNode Abandon()
    {
        before.Watch.Stop();
        before.Site.IsAbandoned = true;
        run.World.Nodes.Skip(1).ToList().ForEach(node => node.Kill());
        run.World.Nodes[0].Process.Pause();
        return run.World.Nodes[0];
    }

    // A milestone that was in flight can arrive after its server has gone. The rebuild must refuse then, and the operator runs it again.
    private async Task<RestoreReport> RebuildAbandonedAsync()
    {
        while (true)
        {
            HashSet<string> keys = [.. run.World.Bucket.Objects.Keys];
            try
            {
                RecoveryContext context = _context with { At = before.Watch.Usable[^1].Name.TakenAt, AcceptsLoss = true };
                return await new ClusterRebuild(this, context).RunAsync(null, default);
            }
            catch (BrokerException e) when (run.World.Bucket.Objects.Keys.Except(keys).Any(
                key => e.Message.Contains($"just stored '{key}'", StringComparison.Ordinal)))
            {
                run.Kernel.Trace.Add("rebuild", $"refuses: {e.Message}");
            }
        }
    }

    private async Task TryBesideOwnerAsync()
    {
        RecoveryContext context = _context with { At = before.Watch.Usable[^1].Name.TakenAt };
        await new Drill(Objects, context) { NodeLog = NodeLog }.RunAsync(null, default);
        try
        {
            await new ClusterRebuild(this, context with { AcceptsLoss = true }).RunAsync(null, default);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidRequest)
        {
            return;
        }
        throw new InvariantException("A rebuild has taken the bucket from a running owner.");
    }

    private async Task ContinueAsync(Func<WrittenLog, RecoveryClient, Task<LogImage>> expect)
    {
        using RecoveryRun after = new(run, next, IsFleet ? Durability.Object : Durability.Local);
        IReadOnlyList<TopicDescription> topics = await next.Database.Store.ListTopicsAsync(default);
        foreach (WrittenLog log in before.Client.Live)
        {
            TopicDescription topic = topics.Single(t => t.Id == log.Topic.Id);
            after.Client.Add(log.Branch(
                topic with { Config = topic.Config.With(TopicConfig.CleanupPausedName, "true") }, await expect(log, after.Client)));
        }
        await after.Client.WorkAsync(2);
        await after.WaitAsync(14);
        await after.FinishAsync();
    }
}
