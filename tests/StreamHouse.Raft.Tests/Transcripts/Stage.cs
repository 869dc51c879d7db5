using StreamHouse.Raft.Tests.World;

namespace StreamHouse.Raft.Tests.Transcripts;

/// <summary>What the network does with a message.</summary>
internal enum Fate
{
    Flow,
    Held,
    Lost,
}

/// <summary>The world of a transcript. Networks, disks and state machines work at once and without faults, until a sentence says otherwise.</summary>
internal sealed class Stage
{
    private readonly List<Host> _hosts = [];
    private readonly Queue<Message> _inFlight = [];
    private ulong _starts;

    public RaftOptions Options { get; set; } = new() { ClusterId = 17 };

    public Invariants Invariants { get; private set; } = null!;

    public IReadOnlyList<Host> Hosts => _hosts;

    /// <summary>The last rule that matches a message decides.</summary>
    public List<(Predicate<Message> Matches, Fate Fate)> Rules { get; } = [];

    public List<Message> Held { get; } = [];

    /// <summary>The messages that were sent since the last action.</summary>
    public List<Message> Sent { get; } = [];

    /// <summary>The messages that were refused since the last action.</summary>
    public List<(Host Host, StepResult Result)> Refusals { get; } = [];

    public HashSet<Host> StalledDisks { get; } = [];

    public HashSet<Host> StalledMachines { get; } = [];

    /// <summary>The paused hosts, and the ticks that each has missed.</summary>
    public Dictionary<Host, int> Paused { get; } = [];

    /// <summary>The answers to each host's reads: the last command that it had applied. Null until the answer.</summary>
    public Dictionary<Host, List<string?>> Reads { get; } = [];

    /// <summary>A is node 1 with its first disk, and A2 is the same node with its second.</summary>
    public static ReplicaId IdOf(string name) => new((uint)(name[0] - 'A' + 1), name.Length > 1 ? (uint)(name[1] - '0') : 1);

    public static string NameOf(ReplicaId id) => id.IsNone ? "nobody" : $"{(char)('A' + id.Node - 1)}{(id.Disk > 1 ? id.Disk : "")}";

    public static ReplicaId[] IdsOf(string names) => [.. names.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IdOf)];

    public Host this[string name] => _hosts.Find(h => h.Id == IdOf(name)) ?? throw new InvalidOperationException($"There is no replica {name}.");

    public void Found(Membership membership)
    {
        Invariants = new Invariants(membership, Options);
        foreach (ReplicaId id in membership.Members)
        {
            Add(id, Snapshot.Founding(membership));
        }
    }

    /// <summary>Starts a replica on an empty disk. It replaces the replica that its node had before.</summary>
    public void Add(ReplicaId id, Snapshot? founding)
    {
        _hosts.RemoveAll(h => h.Id.Node == id.Node);
        _hosts.Add(new Host(id, founding, Options, Invariants, Send));
        Start(_hosts[^1]);
    }

    public void Start(Host host, bool keepsMachine = false) => host.Start(++_starts, keepsMachine);

    public void Tick(IEnumerable<Host> hosts)
    {
        foreach (Host host in hosts.Where(h => h.IsUp))
        {
            if (Paused.TryGetValue(host, out int missed))
            {
                Paused[host] = missed + 1;
                continue;
            }
            host.Node.Tick();
            Settle();
        }
    }

    /// <summary>Hands a message to the node that it is addressed to, whatever the rules say.</summary>
    public void Deliver(Message message)
    {
        if (_hosts.Find(h => h.Id.Node == message.To.Node) is not { IsUp: true } host)
        {
            return;
        }
        if (host.Step(message) is not StepResult.Accepted and StepResult result)
        {
            Refusals.Add((host, result));
        }
        Work(host);
    }

    /// <summary>Applies the rules to the held messages again.</summary>
    public void Release()
    {
        Held.ForEach(_inFlight.Enqueue);
        Held.Clear();
    }

    /// <summary>Runs everything that is not stalled, held or paused, until nothing is left to do.</summary>
    public void Settle()
    {
        _hosts.ForEach(Work);
        for (int count = 0; _inFlight.TryDequeue(out Message message); count++)
        {
            Violation.Unless(count < 10_000, "liveness", "the replicas answer each other without end");
            Fate fate = Rules.FindLast(r => r.Matches(message)).Fate;
            if (fate == Fate.Held || (fate == Fate.Flow && Paused.Keys.Any(h => h.Id.Node == message.To.Node)))
            {
                Held.Add(message);
            }
            else if (fate == Fate.Flow)
            {
                Deliver(message);
            }
        }
    }

    private void Send(Message message)
    {
        Sent.Add(message);
        _inFlight.Enqueue(message);
    }

    private void Work(Host host)
    {
        while (host.IsUp && !Paused.ContainsKey(host))
        {
            host.TakeReady();
            if (host.Disk.Pending.Count > 0 && !StalledDisks.Contains(host))
            {
                host.Sync(int.MaxValue);
            }
            else if (host.HasUnapplied && !StalledMachines.Contains(host))
            {
                host.Apply(int.MaxValue);
            }
            else
            {
                return;
            }
        }
    }
}
