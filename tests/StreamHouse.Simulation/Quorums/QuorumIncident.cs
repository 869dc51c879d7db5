using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Quorums;

/// <summary>One incident of a quorum partition that random faults rarely cause.</summary>
internal sealed class QuorumIncident(string name, int agents, Func<QuorumScript, Task> play) : Scenario
{
    private const int UntieredBytesMax = 4 << 20;

    public static IReadOnlyList<Scenario> All { get; } =
    [
        new QuorumIncident("late messages", 3, LateMessagesAsync),
        new QuorumIncident("refused entries", 3, RefusedEntriesAsync),
        new QuorumIncident("slow followers", 3, SlowFollowersAsync),
        new QuorumIncident("unaware leader", 3, UnawareLeaderAsync) { Tick = TimeSpan.FromMilliseconds(5) },
        new QuorumIncident("short stall", 3, ShortStallAsync) { Tick = TimeSpan.FromMilliseconds(5) },
        new QuorumIncident("two epochs", 3, TwoEpochsAsync),
        new QuorumIncident("large batches", 3, LargeBatchesAsync),
        new QuorumIncident("unable leader", 3, UnableLeaderAsync),
        new QuorumIncident("one cut link", 3, OneCutLinkAsync) { Tick = TimeSpan.FromMilliseconds(5) },
        new QuorumIncident("distant move", 6, DistantMoveAsync),
        new QuorumIncident("remote readers", 3, RemoteReadersAsync),
        new QuorumIncident("lost majority", 5, LostMajorityAsync),
        new QuorumIncident("lost founders", 5, LostFoundersAsync),
    ];

    public override string Name => name;

    /// <summary>A silent leader of a sleeping group is suspected after about 100 ticks.</summary>
    private TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(40);

    public override async Task RunAsync(SimRun run)
    {
        using QuorumFleet fleet = new(run) { Tick = Tick };
        fleet.Options = fleet.Options with { Tail = fleet.Options.Tail with { UntieredBytesMax = UntieredBytesMax } };
        await fleet.StartAsync(agents);
        QuorumScript script = await QuorumScript.CreateAsync(run, fleet, "topic", fleet.Machines.Take(3));
        await script.AppendAsync();
        await play(script);
        await script.FinishAsync();
    }

    // The claim and the Open of a former leader arrive when its successor has opened. Neither may disturb that one.
    private static async Task LateMessagesAsync(QuorumScript s)
    {
        Lease old = s.Row;
        await s.MoveAsync(s.Fleet.Machines.Reverse());
        await s.Fleet.AskAsync(b => b.Cluster.Replicas!.ElectPreferredAsync([s.Partition], CancellationToken.None));
        await s.AppendAsync();
        Lease row = s.Row;
        await SimMetadataStore.Connect(s.Run.World.Database, s.Run.Kernel.World)
            .TakeQuorumLeasesAsync(old.Holder!.Value, [new(s.Partition, old.GroupId, old.Term)], CancellationToken.None);
        Require(s.Row.Epoch == row.Epoch, "A deposed leader has fenced its successor.");
        s.Fleet.HostOf(s.Leader).Replicas[row.GroupId].Propose(new TailEntry(TailEntryKind.Open, old.Epoch, old.EndOffset).Encode(), row.Term);
        await s.AppendAsync();
    }

    // The host refuses one batch and takes the next. Later it refuses the last Tiered of the idle partition.
    private static async Task RefusedEntriesAsync(QuorumScript s)
    {
        s.Fleet.HostOf(s.Leader).Refuses = TailEntryKind.Batch;
        await s.SendAsync(s.Leader, batches: 2);
        await s.AppendAsync();
        s.Fleet.HostOf(s.Leader).Refuses = TailEntryKind.Tiered;
        await s.Fleet.AwaitEmptyTailsAsync();
    }

    // Batches wait for their majority while an upload is due. Then the leader dies before its followers know of its last commit.
    private static async Task SlowFollowersAsync(QuorumScript s)
    {
        SimMachine first = s.Leader;
        s.Fleet.Machines.Skip(1).ToList().ForEach(m => m.Folder.SyncTimeMax = TimeSpan.FromMilliseconds(300));
        for (int i = 0; i < 10; i++)
        {
            await s.SendAsync(first, batches: 3, bytes: 40 << 10);
        }
        await s.SendAsync(first);
        first.IsHeld = true;
        first.LosePower();
        for (int i = 0; i < 100; i++, await s.WaitAsync(0.02))
        {
            await EndProbeActor.AskAsync(s.Run, (s.Leader ?? first).Engine!, s.Partition);
        }
        first.IsHeld = false;
    }

    // A leader has a batch in flight, and hears neither from Raft nor from the metadata that its successor has given that offset to another one.
    private static async Task UnawareLeaderAsync(QuorumScript s)
    {
        SimMachine first = s.Leader;
        s.StopBucket();
        s.Fleet.HostOf(first).HidesLostLeadership = true;
        s.Fleet.Cluster.Wires.Isolate(first, TimeSpan.FromMinutes(1));
        s.Run.World.Database.Links[first.Process.Name] = BrokenLink.Refuses;
        Task lost = s.SendAsync(first);
        await s.AwaitLeaderAsync(except: first);
        await s.AppendAsync();
        // A read that begins at the instant of the acknowledgement could still come first.
        await s.WaitAsync(0.001);
        s.Run.World.Database.Links.Clear();
        await EndProbeActor.AskAsync(s.Run, first.Engine!, s.Partition);
        s.Run.World.Database.Links[first.Process.Name] = BrokenLink.Refuses;
        s.Fleet.Cluster.Wires.Heal();
        await lost;
    }

    // Batches with acks=1 wait in the sockets of a stalled leader, while its followers elect another. Later a leader loses its followers.
    private static async Task ShortStallAsync(QuorumScript s)
    {
        await s.SendAsync(s.Leader, acks: Acks.LeaderOrMajority);
        Require(s.AnsweredEarly == 0, "Kafka's acks=1 has not waited for the majority.");
        TopicConfigChange change = new(TopicConfig.AsyncWritesName, TopicConfigOperation.Set, "true");
        await s.Fleet.AskAsync(b => b.TopicAdmin.ChangeConfigAsync(s.Partition.Topic, [change], CancellationToken.None));
        await s.WaitAsync(2);
        await s.SendAsync(s.Leader, acks: Acks.LeaderOrMajority);
        await s.SendAsync(s.Leader, acks: Acks.Leader);
        Require(s.AnsweredEarly == 2, "A leader that hears its majority has not answered asynchronous writes at once.");

        await s.WaitAsync(0.1);
        SimMachine first = s.Leader;
        first.Process.Pause();
        Task[] waiting = [s.SendAsync(first, acks: Acks.LeaderOrMajority), s.SendAsync(first, acks: Acks.Leader)];
        await s.AwaitLeaderAsync(except: first);
        await s.AppendAsync();
        first.Process.Resume();
        await waiting[0];
        await waiting[1];
        Require(s.AnsweredEarly == 2, "A deposed leader has answered from its memory after a stall.");

        await s.WaitAsync(3);
        await s.Fleet.SettleAsync();
        SimMachine second = s.Leader;
        s.Fleet.Cluster.Wires.Isolate(second, TimeSpan.FromSeconds(2));
        await s.WaitAsync(0.4);
        await s.SendAsync(second, acks: Acks.Leader);
        Require(s.AnsweredEarly == 2, "A leader that hears no follower has answered from its memory.");
    }

    // The Open of a new epoch trims a tail that keeps a batch of the old one. Then two replicas start from that snapshot.
    private static async Task TwoEpochsAsync(QuorumScript s)
    {
        SimMachine first = s.Leader;
        (s.Fleet.HostOf(first).Refuses, s.Fleet.HostOf(first).KeepsRefusing) = (TailEntryKind.Tiered, true);
        await s.Run.UntilAsync(() => s.Row.EndOffset > 0, "an upload");
        await s.AppendAsync();
        s.StopBucket();
        first.IsHeld = true;
        first.Kill();
        await s.AppendAsync();
        await s.WaitAsync(0.5);
        await s.AppendAsync();
        s.Fleet.Machines.ToList().ForEach(m => m.LosePower());
        s.Fleet.Heal();
        await s.AppendAsync();
        first.IsHeld = false;
    }

    // The limits of an entry, of the tails without a bucket, and of the batches that only a leader has.
    private static async Task LargeBatchesAsync(QuorumScript s)
    {
        const int Bytes = 60 << 10;
        BrokerErrorCode error = (await s.SendAsync(s.Leader, bytes: 2 * s.Fleet.HostOf(s.Leader).EntryBytesMax))[0];
        Require(error == BrokerErrorCode.BatchTooLarge, $"A batch that fits into no entry has got {error}.");
        QuorumScript other = await QuorumScript.CreateAsync(s.Run, s.Fleet, "other", s.Fleet.Machines.Reverse());
        s.StopBucket();
        for (int sent = 0; sent < 0.6 * UntieredBytesMax; sent += Bytes)
        {
            await s.AppendAsync(Bytes);
            await other.AppendAsync(Bytes);
        }
        s.Fleet.Cluster.Wires.Isolate(s.Leader, TimeSpan.FromMinutes(1));
        int taken = (await s.SendAsync(s.Leader, batches: 6, Bytes, Acks.Leader)).Count(e => e == BrokerErrorCode.None);
        Require((taken - 1) * Bytes <= s.Fleet.Options.Quorum.PendingBytesMax, $"A leader without a majority has acknowledged {taken} batches.");
    }

    // Raft's leadership goes to an agent that has lost the metadata.
    private static async Task UnableLeaderAsync(QuorumScript s)
    {
        (SimMachine unable, Lease row) = (s.Fleet.Machines[1], s.Row);
        s.Run.World.Database.Links[unable.Process.Name] = BrokenLink.Refuses;
        await s.Run.UntilAsync(() => !s.Fleet.HostOf(unable).CanServe, "an agent that knows it cannot lead");
        await s.Fleet.HostOf(s.Leader).Replicas[row.GroupId].TransferAsync(row.Replicas!.Wanted[1]);
        await s.WaitAsync(2);
        await s.AppendAsync();
    }

    // One follower of a sleeping group loses the leader, and asks the other for its vote.
    private static async Task OneCutLinkAsync(QuorumScript s)
    {
        await s.Fleet.AwaitEmptyTailsAsync();
        await s.WaitAsync(1);
        (SimMachine follower, long term) = (s.Fleet.Machines.First(m => m != s.Leader), s.Row.Term);
        s.Fleet.Cluster.Wires.Cut(s.Leader, follower, TimeSpan.FromSeconds(5));
        s.Fleet.Cluster.Wires.Cut(follower, s.Leader, TimeSpan.FromSeconds(5));
        await s.WaitAsync(5);
        Require(s.Row.Term == term, $"A leader with a majority was deposed: term {term} became {s.Row.Term}.");
    }

    // All replicas move to agents that reach only each other at first, and then back. Only the tail has the records.
    private static async Task DistantMoveAsync(QuorumScript s)
    {
        (SimMachine[] near, SimMachine[] far) = ([.. s.Fleet.Machines.Take(3)], [.. s.Fleet.Machines.Skip(3)]);
        s.StopBucket();
        foreach ((SimMachine a, SimMachine b) in near.SelectMany(_ => far, (a, b) => (a, b)))
        {
            s.Fleet.Cluster.Wires.Cut(a, b, TimeSpan.FromSeconds(3));
            s.Fleet.Cluster.Wires.Cut(b, a, TimeSpan.FromSeconds(3));
        }
        await s.MoveAsync(far);
        await s.WaitAsync(2);
        await s.AppendAsync();
        await s.Fleet.SettleAsync();
        await s.MoveAsync(near);
    }

    // Fetches wait at the API server, the second while its leader is already being asked. Then the partition has no leader, and so no known end.
    private static async Task RemoteReadersAsync(QuorumScript s)
    {
        s.StopBucket();
        QuorumScript other = await QuorumScript.CreateAsync(s.Run, s.Fleet, "other", s.Fleet.Machines);
        _ = FetchAsync(other.Partition, 0, ReadConsistency.Eventual);
        await s.WaitAsync(0.03);
        Task<Fetched> waiting = FetchAsync(s.Partition, 1, ReadConsistency.Eventual);
        await s.WaitAsync(0.03);
        await s.AppendAsync();
        await s.WaitAsync(0.03);
        Require(waiting.IsCompleted && (await waiting).HighWatermark == 2, "A waiting fetch has not got a new record within 30 ms.");

        s.Fleet.Machines.ToList().ForEach(m => m.Process.Pause());
        await s.WaitAsync(1.1);
        foreach (ReadConsistency level in new[] { ReadConsistency.Eventual, ReadConsistency.Strong, ReadConsistency.Linearizable })
        {
            BrokerErrorCode error = (await FetchAsync(s.Partition, 2, level)).Error;
            Require(error == BrokerErrorCode.NotLeader, $"A read at the level {level} has got {error}, although no leader answers.");
        }
        PartitionStatus status = (await s.Fleet.AskAsync(b => b.Partitions.ReadAsync([s.Partition], CancellationToken.None)))[0];
        Require(status.LacksTail, $"A description passes the end of the objects for that of the log: {status}");

        Task<Fetched> FetchAsync(TopicPartition partition, long offset, ReadConsistency level) =>
            s.Fleet.AskAsync(b => Requests.FetchAsync(b, partition, offset, 1 << 20, TimeSpan.FromSeconds(0.5), consistency: level));
    }

    // Topics are placed on two folders that were just wiped, so their first groups can never elect a leader.
    private static async Task LostFoundersAsync(QuorumScript s)
    {
        SimMachine[] wiped = [.. s.Fleet.Machines.Skip(3)];
        int[] holders = s.Fleet.NumbersOf([.. wiped, s.Fleet.Machines[0]]);
        foreach (SimMachine machine in wiped)
        {
            machine.IsHeld = true;
            machine.LosePower();
            machine.Wipe();
        }
        int factor = s.Run.Random.Between(1, 3);
        TopicPartition partition = (await s.Fleet.CreateAsync("late", 1, new(Lists: [holders[..factor]])))[0];
        s.Fleet.Watch.Expect(partition, factor);
        Array.ForEach(wiped, machine => machine.IsHeld = false);
        await s.Fleet.SettleAsync();
        QuorumScript late = new(s.Run, s.Fleet, partition);
        await late.AppendAsync();
        Require(late.Row.Replicas!.Founders.Count == factor, "The new group has begun with fewer voters than its factor.");
    }

    // Two replicas go on without the third, and are lost. An operator recovers the partition. They return, with their disks or without.
    private static async Task LostMajorityAsync(QuorumScript s)
    {
        SimRandom random = s.Run.Random;
        await s.WaitAsync(3 * random.NextDouble());
        await s.AppendAsync();
        await s.WaitAsync(0.1);
        SimMachine survivor = s.Fleet.Machines[random.Next(3)];
        List<SimMachine> lost = [.. s.Fleet.Machines.Take(3).Where(m => m != survivor)];
        s.Fleet.Cluster.Wires.Isolate(survivor, TimeSpan.FromMinutes(1));
        await s.SendAsync(s.Leader, batches: 2, mayBeLost: true);
        foreach (SimMachine machine in lost)
        {
            machine.IsHeld = true;
            machine.LosePower();
        }
        s.Fleet.Cluster.Wires.Heal();
        await s.Run.UntilAsync(() => s.Fleet.View.Nodes.All(n => !lost.Exists(m => m.Name == n.AgentId)), "the end of the lost agents' sessions");
        s.Fleet.Watch.Expect(s.Partition, factor: 1);
        s.Run.Kernel.Schedule(s.Run.Kernel.World, TimeSpan.FromMilliseconds(random.Between(40, 300)), _ => survivor.LosePower(), null);
        PartitionRecovery kept = await s.Fleet.AskAsync(b => b.Cluster.Replicas!.RecoverAsync(s.Partition, dryRun: false, CancellationToken.None));
        foreach (SimMachine machine in lost)
        {
            if (random.Chance(0.5))
            {
                machine.Wipe();
            }
            machine.IsHeld = false;
        }
        await s.WaitAsync(0.3);
        await s.Fleet.SettleAsync();
        long end = s.Leader.Engine!.Broker!.Partitions.Describe(s.Partition).HighWatermark;
        Require(end == kept.EndOffset, $"The recovery has promised the records below {kept.EndOffset}, but the log ends at {end}.");
        Require(s.Row.Replicas!.Wanted.Count == 3, "The recovered partition has not got its factor back.");
    }
}
