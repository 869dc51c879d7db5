using System.Text;
using StreamHouse.Raft.Tests.Histories;
using StreamHouse.Raft.Tests.World;

namespace StreamHouse.Raft.Tests.Simulation;

/// <summary>Writes to any replica that believes it leads, reads from any replica, and records what it sees.</summary>
internal sealed class Clients(Cluster cluster)
{
    private readonly List<Operation?> _calls = [];

    // Orders the starts and ends of calls exactly, also within one instant of the simulation.
    private long _clock;
    private bool _hasWrittenInCalm;
    private readonly Dictionary<ReplicaId, bool> _lastReads = [];

    public IEnumerable<Operation> History => _calls.OfType<Operation>();

    public void Begin()
    {
        if (cluster.IsCalm)
        {
            return;
        }
        cluster.After(cluster.Delay(2 * cluster.Weather.RequestGap), Begin);
        if (cluster.Faults.LullUntil > cluster.Now)
        {
            return;
        }
        foreach (Node node in cluster.Nodes.Where(n => n.IsRunning))
        {
            for (int count = node.Leads && cluster.Chance(70) ? 1 + cluster.Random.Next(2) : 0; count > 0; count--)
            {
                Write(node);
            }
            if (cluster.Chance(node.Leads ? 60 : 15))
            {
                Read(node);
            }
        }
    }

    /// <summary>After the storm: one write must succeed, and then a read on every member.</summary>
    public bool HaveFinished()
    {
        if (!_hasWrittenInCalm)
        {
            if (cluster.Leader is { IsRunning: true } leader)
            {
                Write(leader);
            }
            return false;
        }
        Membership membership = cluster.Invariants.MembershipAt(cluster.Invariants.Committed.Count);
        Node[] members = [.. cluster.Nodes.Where(n => membership.Contains(n.Host.Id))];
        foreach (Node node in members.Where(n => n.IsRunning && _lastReads.TryAdd(n.Host.Id, false)))
        {
            Read(node, served: () => _lastReads[node.Host.Id] = true);
        }
        return members.All(n => _lastReads.GetValueOrDefault(n.Host.Id));
    }

    private static string KeyOf(int register) => ((char)('b' + register)).ToString();

    private void Write(Node node)
    {
        (string key, int call, bool isCalm) = (KeyOf(cluster.Random.Next(Machine.Registers)), _calls.Count, cluster.IsCalm);
        var write = Operation.Write(key, $"{key}{call}", ++_clock);
        Proposal proposal = node.Host.Propose(Encoding.UTF8.GetBytes(write.Value!), committed =>
        {
            _calls[call] = committed ? write with { End = ++_clock } : null;
            _hasWrittenInCalm |= committed && isCalm;
            cluster.Count(committed ? "write" : "lost write");
            cluster.After(0, () => ReadAfterWrite(node));
        });
        _calls.Add(proposal.IsAccepted ? write : null);
        node.Work();
    }

    /// <summary>The worst moment for a stale answer: just after a write, from another replica that believes it leads.</summary>
    private void ReadAfterWrite(Node writer)
    {
        foreach (Node node in cluster.Nodes.Where(n => n != writer && n.IsRunning && n.Leads))
        {
            Read(node);
        }
    }

    private void Read(Node node, Action? served = null)
    {
        (int register, long start, long began) = (cluster.Random.Next(Machine.Registers), ++_clock, cluster.Now);
        ReadMode mode = cluster.Chance(60) ? ReadMode.Lease : ReadMode.Quorum;
        bool leads = node.Leads;
        node.CatchUp();
        node.Host.Read(mode, () =>
        {
            _calls.Add(Operation.Read(KeyOf(register), node.Host.Machine.Values[register], start, ++_clock));
            cluster.Count(!leads ? "read on a follower" : mode == ReadMode.Lease && cluster.Now == began ? "read by lease" : "read by quorum");
            served?.Invoke();
        });
        node.Work();
    }
}
