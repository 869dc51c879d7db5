using StreamHouse.Raft.Tests.Histories;
using StreamHouse.Raft.Tests.World;

namespace StreamHouse.Raft.Tests.Simulation;

/// <summary>One run of the simulation: a storm of faults, then calm, in which the group must recover. The seed decides everything.</summary>
internal sealed class Cluster
{
    private const int StormTicks = 600;
    private const int CalmTicksMax = 2000;

    private readonly PriorityQueue<Action, long> _events = new();
    private readonly Clients _clients;
    private long _scheduled;

    public Cluster(int seed)
    {
        Random = new Random(seed);
        Weather = new Weather(Random);
        Membership founding = new(Enumerable.Range(1, Weather.Founders).Select(n => new ReplicaId((uint)n, 1)));
        Invariants = new Invariants(founding, Weather.Options);
        (Cuts, Suspects) = (new bool[Weather.Nodes, Weather.Nodes], new bool[Weather.Nodes, Weather.Nodes]);
        Nodes =
        [
            .. Enumerable.Range(1, Weather.Nodes)
                .Select(n => new Node(this, NewHost(new ReplicaId((uint)n, 1), n <= Weather.Founders ? Snapshot.Founding(founding) : null))),
        ];
        (Faults, _clients) = (new Faults(this), new Clients(this));
    }

    public Random Random { get; }

    public Weather Weather { get; }

    public Invariants Invariants { get; }

    public Node[] Nodes { get; }

    public Faults Faults { get; }

    /// <summary>Whether messages from the first node to the second are lost.</summary>
    public bool[,] Cuts { get; }

    /// <summary>Whether the first node has reported the second as unreachable, and owes the report that it is back.</summary>
    public bool[,] Suspects { get; }

    public long Now { get; private set; }

    public bool IsCalm { get; private set; }

    /// <summary>How often things happened, so that a test can tell that the runs reach them.</summary>
    public Dictionary<string, long> Counts { get; } = [];

    public Node? Leader => Nodes.Where(n => n.Leads).MaxBy(n => n.Host.Node.Term);

    /// <summary>Runs a seed. Returns null if all is well, and otherwise what went wrong.</summary>
    public static string? FindFailure(int seed, Action<Cluster>? afterwards = null)
    {
        Cluster cluster = new(seed);
        try
        {
            cluster.Run();
            afterwards?.Invoke(cluster);
            return null;
        }
        catch (Exception e)
        {
            return $"Seed {seed}, tick {cluster.Now / Weather.Tick}: {(e is Violation ? e.Message : $"exception: {e}")}\n{cluster.Describe()}";
        }
    }

    public Host NewHost(ReplicaId id, Snapshot? founding) => new(id, founding, Weather.Options, Invariants, Send);

    public bool Chance(int percent) => Random.Next(100) < percent;

    public int Delay(int max) => 1 + Random.Next(IsCalm ? 20 : max);

    public void Count(string what) => Counts[what] = Counts.GetValueOrDefault(what) + 1;

    public void After(long delay, Action action) => _events.Enqueue(action, ((Now + delay) << 24) | _scheduled++);

    private void Run()
    {
        Array.ForEach(Nodes, Faults.Restart);
        Faults.Begin();
        _clients.Begin();
        WatchNodes();
        RunUntil(StormTicks * Weather.Tick);

        IsCalm = true;
        Faults.End();
        long deadline = Now + (CalmTicksMax * Weather.Tick);
        while (!_clients.HaveFinished() || !IsAtRest())
        {
            Violation.Unless(Now < deadline, "liveness", "the group does not recover, catch up and quiesce after the faults have ended");
            RunUntil(Now + (5 * Weather.Tick));
        }
        string? violation = Linearizability.FindViolation(_clients.History);
        Violation.Unless(violation is null, "linearizability", violation!);
    }

    private void RunUntil(long end)
    {
        while (_events.TryPeek(out Action? action, out long key) && key >> 24 <= end)
        {
            Now = key >> 24;
            _events.Dequeue();
            Violation.Unless(_scheduled < 1_000_000, "liveness", "the replicas answer each other without end");
            action();
        }
        Now = end;
    }

    private bool IsAtRest()
    {
        Membership membership = Invariants.MembershipAt(Invariants.Committed.Count);
        return !membership.IsJoint && Nodes.Select(n => n.Host).Where(h => membership.Contains(h.Id))
            .All(h => h.IsUp && h.Node.IsQuiesced && h.Machine.Index == Invariants.Committed.Count);
    }

    /// <summary>The hosts' liveness between pairs of nodes, on which quiesced groups depend.</summary>
    private void WatchNodes()
    {
        for (int a = 0; a < Nodes.Length; a++)
        {
            if (!Nodes[a].IsRunning)
            {
                continue;
            }
            RaftNode node = Nodes[a].Host.Node;
            foreach (ReplicaId member in (ReplicaId[])[.. node.Membership.Members, .. node.Leader.IsNone ? (ReplicaId[])[] : [node.Leader]])
            {
                int b = (int)member.Node - 1;
                bool isAway = !Nodes[b].IsRunning || Cuts[a, b] || Cuts[b, a];
                if (isAway || Nodes[b].Host.Id != member)
                {
                    node.ReportUnreachable(member);
                    Suspects[a, b] |= isAway;
                }
                else if (Suspects[a, b])
                {
                    node.ReportReachable(member);
                    Suspects[a, b] = false;
                }
            }
        }
        After(12 * Weather.Tick, WatchNodes);
    }

    private void Send(Message message)
    {
        Node sender = Nodes[message.From.Node - 1];
        bool isLost = Cuts[message.From.Node - 1, message.To.Node - 1] || (!IsCalm && Chance(Weather.LossPercent));
        if (message.Kind is MessageKind.Snapshot or MessageKind.TakeOver or MessageKind.Quiesce or MessageKind.AppendRejected)
        {
            Count(message.Kind.ToString());
        }
        if (message.Kind == MessageKind.Snapshot)
        {
            After(Delay(10 * Weather.Tick), () => WhenRunning(sender, () => sender.Host.Node.ReportSnapshot(message.To, !isLost)));
        }
        for (int copies = isLost ? 0 : !IsCalm && Chance(Weather.RepeatPercent) ? 2 : 1; copies > 0; copies--)
        {
            After(Delay(Chance(Weather.LatePercent) ? 40 * Weather.Tick : Weather.NetworkDelay), () => Deliver(message));
        }
    }

    private void Deliver(Message message)
    {
        Node receiver = Nodes[message.To.Node - 1];
        if (receiver.IsRunning)
        {
            StepResult result = receiver.Host.Step(message);
            if (result is not (StepResult.Accepted or StepResult.UnknownSender or StepResult.WrongReceiver))
            {
                throw new Violation("correct messages are accepted", $"{result} for {message}");
            }
            receiver.Work();
        }
        else if (receiver.Host.IsUp)
        {
            After(Math.Min(receiver.PausedUntil - Now, 20 * Weather.Tick) + Delay(Weather.Tick), () => Deliver(message));
        }
    }

    private void WhenRunning(Node node, Action action)
    {
        if (node.IsRunning)
        {
            action();
        }
        else if (node.Host.IsUp)
        {
            After(Weather.Tick, () => WhenRunning(node, action));
        }
    }

    private string Describe() => string.Join('\n', Nodes.Select(n => n.Host).Select(h => !h.IsUp ? $"{h.Id} is down" :
        $"{h.Id}: {h.Node.Role} in term {h.Node.Term}, leader {h.Node.Leader}, snapshot {h.Node.Snapshot.Index}, applied {h.Node.AppliedIndex}, "
        + $"commit {h.Node.CommitIndex}, last {h.Node.LastIndex}, {h.Node.Membership}{(h.Node.IsQuiesced ? ", quiesced" : "")}"));
}
