using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Quorums;
using StreamHouse.Simulation.Recovery;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World.Nodes;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Simulation.Queues;

/// <summary>Short scripts for the moments of a queue that chance rarely hits.</summary>
internal sealed class QueueIncident(string name, Func<QueueRun, Task> play) : Scenario
{
    public static IReadOnlyList<Scenario> All { get; } =
    [
        OnFleet("late queue load", LoadLateAsync),
        OnFleet("late renewal", RenewLateAsync),
        OnFleet("misdirected accept", AcceptAtDeposedAsync),
        OnFleet("misdirected redrive", RedriveAtDeposedAsync),
        OnFleet("accept after a redrive", AcceptRedrivenAsync),
        OnFleet("recreated queue", RecreateAsync),
        OnServer("failed queue writes", FailWritesAsync),
        OnServer("lost letter", LoseLetterAsync),
        OnServer("queue starts", StartAnewAsync),
        OnServer("distant schedule", ScheduleAsync),
        OnServer("restarted lock", RestartLockAsync),
        OnServer("scheduled key", ScheduleKeyAsync),
        OnServer("expired jobs", ExpireAsync),
        new QueueIncident("shortened queue", ShortenAsync),
        new QueueIncident("restored queue", RestoreAsync),
    ];

    public override string Name => name;

    public override Task RunAsync(SimRun run) => play(new(run));

    private static QueueIncident OnFleet(string name, Func<QueueRun, Task> script) => new(name, q => PlayAsync(q, isFleet: true, script));

    private static QueueIncident OnServer(string name, Func<QueueRun, Task> script) => new(name, q => PlayAsync(q, isFleet: false, script));

    private static async Task PlayAsync(QueueRun q, bool isFleet, Func<QueueRun, Task> script)
    {
        await q.StartAsync(isFleet);
        await script(q);
        await q.FinishAsync();
    }

    // A deposed leader gets its first take after its successor has finished a record that it does not know.
    private static async Task LoadLateAsync(QueueRun q)
    {
        await q.CreateAsync();
        await q.SendAsync();
        SimNode former = await q.DeposeAsync();
        await q.SendAsync();
        await q.HandleAsync();
        await q.HandleAsync();
        await q.AtDeposedAsync(former, () => q.TryTakeAsync());
    }

    // A deposed leader gets a renewal after its successor has loaded the lock.
    private static async Task RenewLateAsync(QueueRun q)
    {
        await q.CreateAsync();
        await q.SendAsync();
        Delivery held = await q.TakeAsync();
        SimNode former = await q.DeposeAsync();
        await q.TryTakeAsync(waitSeconds: 0.5);
        await q.AtDeposedAsync(former, () => q.Client.SettleAsync(held, AcknowledgeType.Renew));
        await q.TryTakeAsync(waitSeconds: 5);
    }

    // A deposed leader gets the accept of a record that its successor has delivered.
    private static async Task AcceptAtDeposedAsync(QueueRun q)
    {
        await q.CreateAsync();
        await q.SendAsync();
        await q.HandleAsync();
        SimNode former = await q.DeposeAsync();
        await q.SendAsync();
        Delivery held = await q.TakeAsync();
        await q.AtDeposedAsync(former, () => q.Client.SettleAsync(held, AcknowledgeType.Accept));
    }

    // A deposed leader gets the redrive of a record that has died under its successor.
    private static async Task RedriveAtDeposedAsync(QueueRun q)
    {
        await q.CreateAsync();
        await q.SendAsync();
        Delivery held = await q.TakeAsync();
        SimNode former = await q.DeposeAsync();
        await q.Client.SettleAsync(held, AcknowledgeType.Reject);
        await q.AtDeposedAsync(former, () => q.RedriveAsync(0, 0, 0));
        await q.HandleAsync();
    }

    // A deposed leader gets a session's accept below its start offset, for a record that its successor has redriven.
    private static async Task AcceptRedrivenAsync(QueueRun q)
    {
        await q.CreateAsync();
        await q.SendAsync();
        await q.HandleAsync(AcknowledgeType.Reject);
        SimNode former = await q.DeposeAsync();
        await q.RedriveAsync(0, 0, 0);
        Delivery held = await q.TakeAsync();
        await q.AtDeposedAsync(former, () => q.Client.SettleAsync(held, AcknowledgeType.Accept, SettlementKind.Session));
    }

    // A deposed leader writes the cursor of a deleted queue. Both queues were loaded once, by a redrive that changes nothing.
    private static async Task RecreateAsync(QueueRun q)
    {
        await q.SendAsync();
        await q.CreateAsync("latest");
        await q.SendAsync();
        await q.WaitAsync(1.5);
        await q.RedriveAsync(0, 9, 9);
        SimNode former = await q.DeposeAsync();
        await q.DoAsync(b => b.Queues.DeleteAsync(QueueRun.Group, q.Topic.Id, default));
        await q.CreateAsync();
        await q.RedriveAsync(0, 9, 9);
        await q.AtDeposedAsync(former, () => q.TryTakeAsync());
    }

    // The write of a take fails, and later that of an accept, which the worker repeats. Then the server dies.
    private static async Task FailWritesAsync(QueueRun q)
    {
        await q.CreateAsync();
        await q.TryTakeAsync();
        await q.SendAsync();
        await q.WithoutMetadataAsync(() => q.TryTakeAsync());
        await q.SendAsync();
        Delivery once = await q.TakeAsync(), twice = await q.TakeAsync();
        await q.WithoutMetadataAsync(() => q.Client.SettleAsync(once, AcknowledgeType.Accept));
        await q.Client.SettleAsync(twice, AcknowledgeType.Renew);
        await q.WithoutMetadataAsync(() => q.Client.SettleAsync(twice, AcknowledgeType.Accept));
        await q.Client.SettleAsync(twice, AcknowledgeType.Accept);
        q.World.Nodes[0].Kill();
    }

    // The operator repeats a redrive after its record was accepted. Then the server dies while a letter waits for the bucket.
    private static async Task LoseLetterAsync(QueueRun q)
    {
        await q.AddLettersAsync(Durability.Object, copies: true);
        await q.CreateAsync();
        await q.SendAsync();
        await q.HandleAsync(AcknowledgeType.Reject);
        await q.Run.UntilAsync(() => q.Model.IsDead(q.Model.Jobs[0]), "the first letter");
        await q.RedriveAsync(0, 0, 0);
        await q.HandleAsync();
        await q.RedriveAsync(0, 0, 0);
        await q.SendAsync();
        q.World.Bucket.Faults = new() { FailsBefore = 1 };
        await q.HandleAsync(AcknowledgeType.Reject);
        await q.WaitAsync(0.1);
        q.World.Nodes[0].LosePower();
    }

    // Records arrive before the first take of a new queue and of a new partition. Then the idle queue is reset, and deleted.
    private static async Task StartAnewAsync(QueueRun q)
    {
        await q.CreateAsync("latest");
        await q.SendAsync();
        await q.HandleAsync();
        await q.DoAsync(b => b.TopicAdmin.AddPartitionsAsync(q.Topic.Id, 2, default));
        await q.SendAsync(partition: 1);
        await q.HandleAsync();

        await q.DoAsync(b => b.Queues.ResetAsync(QueueRun.Group, q.Topic.Id, new Dictionary<int, long> { [0] = 0 }, default));
        q.Model.Jobs[0].Forget();
        await q.HandleAsync();

        await q.DoAsync(b => b.Queues.DeleteAsync(QueueRun.Group, q.Topic.Id, default));
        Taken late = await q.AskAsync(b => Taken.FromAsync(b, q.Topic, new(QueueRun.Group, [], new(0, 1, 1), TimeSpan.Zero)));
        Require(late.Errors is [BrokerErrorCode.UnknownQueue], "A take has revived a deleted queue.");
        await q.CreateAsync("latest");
    }

    // The wall clock jumps past a record's time, and is corrected. Then the record outlives the topic's retention.
    private static async Task ScheduleAsync(QueueRun q)
    {
        await q.SetAsync((QueueRules.DelayMaxName, 60_000));
        await q.CreateAsync();
        await q.SendAsync(dueInSeconds: 40);
        q.World.Nodes[0].Process.Clock.Skew = TimeSpan.FromDays(7);
        await q.TryTakeAsync(waitSeconds: 1);
        q.Run.Heal();
        await q.DoAsync(b => b.TopicAdmin.SetConfigAsync(q.Topic.Id, q.Topic.Config.With("retention.ms", "5000"), default));
    }

    // The server restarts late in the lock of a worker that has died.
    private static async Task RestartLockAsync(QueueRun q)
    {
        await q.CreateAsync();
        await q.SendAsync();
        TakeTerms terms = new(0, 1, 1 << 20) { Lock = TimeSpan.FromSeconds(40) };
        Delivery held = (await q.Client.TakeAsync(terms, TimeSpan.FromSeconds(10), []))![0];
        await q.WaitAsync(25);
        q.World.Nodes[0].Kill();
        await q.Run.UntilAsync(() => q.Kernel.Now > held.LockedUntil, "the end of the lock");
        await q.HandleAsync();
    }

    // A record passes one of its key that is not due yet.
    private static async Task ScheduleKeyAsync(QueueRun q)
    {
        q.Model.OrderedSince = TimeSpan.Zero;
        await q.SetAsync((QueueRules.DelayMaxName, 60_000), (QueueRules.OrderName, "key"));
        await q.CreateAsync();
        await q.SendAsync(dueInSeconds: 20);
        await q.SendAsync();
        await q.HandleAsync();
    }

    // Retention deletes a dead record, and one that no take has reached. A redrive brings both back.
    private static async Task ExpireAsync(QueueRun q)
    {
        await q.AddLettersAsync(Durability.Local, copies: true);
        await q.CreateAsync();
        await q.SendAsync();
        await q.HandleAsync(AcknowledgeType.Reject);
        await q.SendAsync();
        await q.DoAsync(b => b.TopicAdmin.SetConfigAsync(q.Topic.Id, q.Topic.Config.With("retention.ms", "1000"), default));
        await q.Run.UntilAsync(() => q.World.Nodes[0].Broker?.Partitions.Describe(q.Topic.Id)[0].LogStartOffset == 2, "the retention");
        await q.DoAsync(b => b.TopicAdmin.SetConfigAsync(q.Topic.Id, q.Topic.Config, default));
        q.Model.Trims.Add((0, 2));
        await q.RedriveAsync(0, 0, 1);
        await q.HandleAsync();
        await q.HandleAsync();
    }

    // A worker writes the next record before it accepts one. That chain must continue after the restore of a checkpoint.
    private static async Task RestoreAsync(QueueRun q)
    {
        using RecoverySite site = new(q.World, Durability.Local);
        await q.PrepareAsync(1, Durability.Local);
        await q.CreateAsync();
        await q.SendAsync();
        Task<CheckpointInfo> checkpoint = q.AskAsync(b => b.Recovery!.CreateCheckpointAsync(default));
        while (!checkpoint.IsCompleted)
        {
            Delivery input = await q.TakeAsync();
            await q.SendAsync();
            await q.Client.SettleAsync(input, AcknowledgeType.Accept);
        }
        BranchRequest restore = new(BranchKind.Restore, q.Topic.Name, q.Topic.Name) { At = (await checkpoint).TakenAt };
        await q.AskAsync(b => b.Recovery!.BranchAsync(restore, default));
        q.Model.Jobs.ForEach(job => job.Forget());
        Require(await q.TryTakeAsync(waitSeconds: 10) is not null, "The restored queue skips a record whose output is missing.");
    }

    // Two replicas are lost with a finished record. After the recovery, a new record gets its offset.
    private static async Task ShortenAsync(QueueRun q)
    {
        using QuorumFleet fleet = new(q.Run) { Tick = TimeSpan.FromMilliseconds(100) };
        await fleet.StartAsync(3);
        await q.PrepareAsync(1, Durability.Quorum);
        await fleet.SettleAsync();
        await q.CreateAsync();
        TopicPartition partition = new(q.Topic.Id, 0);
        SimMachine survivor = fleet.Machines.First(machine => machine != fleet.LeaderOf(partition));
        List<SimMachine> lost = [.. fleet.Machines.Where(machine => machine != survivor)];
        fleet.Cluster.Wires.Isolate(survivor, TimeSpan.FromMinutes(1));
        q.World.Bucket.Faults = new() { FailsBefore = 1 };
        await q.SendAsync();
        await q.HandleAsync();
        lost.ForEach(machine => machine.IsHeld = true);
        lost.ForEach(machine => machine.LosePower());
        fleet.Heal();
        await q.Run.UntilAsync(() => fleet.View.Nodes.All(n => !lost.Exists(m => m.Name == n.AgentId)), "the end of the lost agents' sessions");
        fleet.Watch.Expect(partition, factor: 1);
        await fleet.AskAsync(b => b.Cluster.Replicas!.RecoverAsync(partition, dryRun: false, default));
        lost.ForEach(machine => machine.IsHeld = false);
        await q.FinishAsync();
        Require(q.Model.Jobs[1].Place == q.Model.Jobs[0].Place, "The recovery has not shortened the log.");
    }
}
