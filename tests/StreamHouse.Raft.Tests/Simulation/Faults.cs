using StreamHouse.Raft.Tests.World;

namespace StreamHouse.Raft.Tests.Simulation;

/// <summary>Breaks machines and the network, and plays an operator who changes the group at the worst moments.</summary>
internal sealed class Faults(Cluster cluster)
{
    // Replicas whose disk is wiped, or damaged so that it will be.
    private readonly HashSet<ReplicaId> _lost = [];
    private readonly List<(long Index, Membership Target)> _changes = [];
    private int _cuts;

    /// <summary>The clients send nothing until then, so that the group can quiesce.</summary>
    public long LullUntil { get; private set; }

    private Random Random => cluster.Random;

    private Node AnyNode => cluster.Nodes[Random.Next(cluster.Nodes.Length)];

    private int AWhile => 1 + Random.Next((cluster.Chance(50) ? 5 : 50) * Weather.Tick);

    public void Begin() => cluster.After(cluster.Delay(2 * cluster.Weather.FaultGap), () =>
    {
        if (!cluster.IsCalm)
        {
            Fault fault = cluster.Weather.Faults[Random.Next(cluster.Weather.Faults.Length)];
            bool hitsLeader = fault is Fault.CrashLeader or Fault.IsolateLeader or Fault.ChangeMembership or Fault.Transfer or Fault.Coup
                || cluster.Chance(20);
            Strike(fault, (hitsLeader ? cluster.Leader : null) ?? AnyNode);
            Begin();
        }
    });

    public void End()
    {
        Array.Clear(cluster.Cuts);
        foreach (Node node in cluster.Nodes)
        {
            node.PausedUntil = node.DiskStalledUntil = node.ApplyStalledUntil = 0;
            Restart(node);
        }
    }

    public void Ambush(Node node)
    {
        if (cluster.Chance(cluster.Weather.AmbushPercent))
        {
            Fault[] faults = [Fault.Crash, Fault.IsolateLeader, Fault.IsolateLeader, Fault.Partition, Fault.ChangeMembership];
            Fault fault = faults[Random.Next(faults.Length)];
            cluster.After(Random.Next(2 * (cluster.Weather.NetworkDelay + cluster.Weather.DiskDelay)), () => Strike(fault, node));
        }
    }

    public void Restart(Node node)
    {
        try
        {
            if (!node.Host.IsUp)
            {
                node.PausedUntil = 0;
                node.Host.Start((ulong)Random.NextInt64(), keepsMachine: cluster.Chance(30));
            }
        }
        catch (DamagedStateException) when (_lost.Contains(node.Host.Id))
        {
            cluster.Count("refused start");
            ReplaceDisk(node);
            Restart(node);
        }
    }

    private void Strike(Fault fault, Node node)
    {
        if (!cluster.IsCalm && node.Host.IsUp && (StrikeFromOutside(fault, node) || (node.IsRunning && Operate(fault, node))))
        {
            cluster.Count(fault.ToString());
        }
    }

    private bool StrikeFromOutside(Fault fault, Node node)
    {
        int position = (int)node.Host.Id.Node - 1;
        switch (fault)
        {
            case Fault.Crash or Fault.CrashLeader:
                Crash(node);
                return true;
            case Fault.Wipe when MayLose(node.Host.Id):
                _lost.Add(node.Host.Id);
                Crash(node);
                ReplaceDisk(node);
                return true;
            case Fault.FlipBit when node.Host.Disk.Entries.Count > 0 && MayLose(node.Host.Id):
                node.Host.Disk.Crash(0);
                _lost.Add(node.Host.Id);
                Crash(node);
                int entry = Random.Next(node.Host.Disk.Entries.Count);
                node.Host.Disk.Entries[entry] = Disk.WithFlippedBit(node.Host.Disk.Entries[entry]);
                return true;
            case Fault.Pause:
                node.PausedUntil = cluster.Now + AWhile;
                return true;
            case Fault.StallDisk:
                node.DiskStalledUntil = cluster.Now + AWhile;
                return true;
            case Fault.StallApply:
                node.ApplyStalledUntil = cluster.Now + (3 * AWhile);
                return true;
            case Fault.Lull:
                LullUntil = cluster.Now + AWhile;
                return true;
            case Fault.OneWayCut:
                (int other, int shape) = (Random.Next(cluster.Nodes.Length), Random.Next(3));
                Cut((from, to) => shape == 0 ? from == position : to == position && (shape == 1 || from == other), keepsOthers: true);
                return true;
            case Fault.Partition:
                int side = Random.Next();
                Cut((from, to) => ((side >> from) & 1) != ((side >> to) & 1), keepsOthers: false);
                return true;
            case Fault.IsolateLeader:
                Cut((from, to) => from == position || to == position, keepsOthers: false);
                return true;
            case Fault.Coup:
                Coup(node);
                return true;
            case Fault.Reshuffle:
                Reshuffle();
                return true;
            case Fault.Heal:
                Array.Clear(cluster.Cuts);
                return true;
            default:
                return false;
        }
    }

    private bool Operate(Fault fault, Node node)
    {
        RaftNode replica = node.Host.Node;
        bool happened = true;
        switch (fault)
        {
            case Fault.ChangeMembership:
                Membership? target = NextMembership(replica.Membership);
                happened = target is not null && replica.ProposeMembership(target).IsAccepted;
                _changes.AddRange(happened ? [(replica.LastIndex, target!)] : []);
                if (happened && cluster.Chance(50))
                {
                    cluster.After(Random.Next(5 * Weather.Tick), () => Strike(fault, cluster.Leader ?? node));
                }
                break;
            case Fault.Transfer:
                happened = replica.TransferLeadership(cluster.Chance(30) ? ReplicaId.None : AnyNode.Host.Id) == ProposalStatus.Accepted;
                break;
            case Fault.ForgetLeader:
                Array.ForEach([.. cluster.Nodes.Where(n => n.IsRunning && cluster.Chance(70))], n => n.Host.Node.ForgetLeader());
                break;
            case Fault.Campaign:
                replica.Campaign();
                break;
            case Fault.Compact:
                happened = false;
                foreach (Node each in cluster.Nodes)
                {
                    happened |= each.IsRunning && cluster.Chance(60) && each.Host.Compact(Random.Next(3));
                }
                break;
            case Fault.FalseAlarm:
                ReplicaId suspect = AnyNode.Host.Id;
                replica.ReportUnreachable(suspect);
                cluster.Suspects[replica.Id.Node - 1, suspect.Node - 1] = true;
                break;
            default:
                return false;
        }
        node.Work();
        return happened;
    }

    private void Coup(Node leader)
    {
        Strike(Fault.Heal, leader);
        int way = Random.Next(3);
        if (way == 0)
        {
            Strike(Fault.Transfer, leader);
        }
        cluster.After(Random.Next(2 * cluster.Weather.NetworkDelay), () =>
        {
            Strike(Fault.IsolateLeader, leader);
            foreach (Node other in cluster.Nodes.Where(n => n != leader && n.IsRunning && way > 0 && !cluster.IsCalm))
            {
                if (way == 1)
                {
                    other.Host.Crash();
                    Restart(other);
                }
                other.Host.Node.ForgetLeader();
                Strike(Fault.Campaign, other);
            }
        });
    }

    private void Reshuffle()
    {
        Node[] behind = [.. cluster.Nodes.Where(n => !n.Leads && cluster.Chance(50))];
        Array.Clear(cluster.Cuts);
        Array.ForEach(behind, n => n.ApplyStalledUntil = cluster.Now + (80 * Weather.Tick));
        for (int i = 0; i < 5; i++)
        {
            cluster.After(i * 4 * Weather.Tick, () => Strike(Fault.ChangeMembership, cluster.Leader ?? AnyNode));
        }
        cluster.After(20 * Weather.Tick, () =>
            Cut((from, to) => !cluster.IsCalm && behind.Contains(cluster.Nodes[from]) != behind.Contains(cluster.Nodes[to]), keepsOthers: false));
    }

    private void Crash(Node node)
    {
        node.Host.Crash(survivingSteps: cluster.Chance(50) ? 0 : Random.Next(1 + node.Host.Disk.Pending.Sum(w => w.Steps)));
        cluster.After(cluster.Chance(40) ? 1 : AWhile, () => Restart(node));
    }

    private void ReplaceDisk(Node node) => node.Host = cluster.NewHost(node.Host.Id with { Disk = node.Host.Id.Disk + 1 }, founding: null);

    private void Cut(Func<int, int, bool> isCut, bool keepsOthers)
    {
        for (int from = 0; from < cluster.Nodes.Length; from++)
        {
            for (int to = 0; to < cluster.Nodes.Length; to++)
            {
                cluster.Cuts[from, to] = from != to && (isCut(from, to) || (keepsOthers && cluster.Cuts[from, to]));
            }
        }

        // Most cuts end by themselves. A group that is stuck for the whole storm would show little.
        int cut = ++_cuts;
        if (cluster.Chance(80))
        {
            int duration = AWhile + (cluster.Chance(50) ? 20 * Weather.Tick : 0);
            cluster.After(duration, () => Array.Clear(cluster.Cuts, 0, cut == _cuts ? cluster.Cuts.Length : 0));
        }
    }

    /// <summary>Changes the parts of one or several replicas, and usually removes those that are lost.</summary>
    private Membership? NextMembership(Membership present)
    {
        Membership target = cluster.Chance(80) ? _lost.Aggregate(present, (m, id) => m.Without(id)) : present;
        for (int changes = cluster.Chance(50) ? 1 : Random.Next(2, 6); changes > 0; changes--)
        {
            ReplicaId id = AnyNode.Host.Id;
            target = !target.IsVoter(id) && cluster.Chance(80) ? target.WithVoter(id)
                : cluster.Chance(50) ? target.WithLearner(id) : target.Without(id);
        }
        return !target.IsJoint && Invariants.IsQuorum(target, id => !_lost.Contains(id)) ? target : null;
    }

    /// <summary>No protocol survives the loss of a majority's disks. So each membership that may still matter must keep a quorum.</summary>
    private bool MayLose(ReplicaId id)
    {
        IEnumerable<Membership> proposed = _changes.Where(c => c.Index > cluster.Invariants.Committed.Count).Select(c => c.Target);
        IEnumerable<Membership> lastTwo = cluster.Invariants.Committed.Select(c => c.Membership).Prepend(cluster.Invariants.MembershipAt(0))
            .Distinct<Membership>(ReferenceEqualityComparer.Instance).TakeLast(2);
        return proposed.Concat(lastTwo).All(m => Invariants.IsQuorum(m, member => member != id && !_lost.Contains(member)));
    }
}
