using System.Globalization;
using System.Text;
using StreamHouse.Raft.Tests.World;

namespace StreamHouse.Raft.Tests.Transcripts;

/// <summary>The sentences that make something happen. README.md beside this file explains them to readers.</summary>
internal static class Actions
{
    private const string Refused = "(?:, but it is refused: (.+))?";
    private const string Route = "(?: from SOME)?(?: to SOME)?";

    public static IReadOnlyList<Sentence> All { get; } =
    [
        // The group
        new("leases last NUMBER ticks", l => l.Stage.Options = l.Stage.Options with { LeaseTicks = l.Number(1) }),
        new("an entry has at most NUMBER bytes", l => l.Stage.Options = l.Stage.Options with { EntryBytesMax = l.Number(1) }),
        new("an append carries one entry", l => l.Stage.Options = l.Stage.Options with { AppendBytesMax = 1 }),
        new("at most NUMBER appends are in flight", l => l.Stage.Options = l.Stage.Options with { InFlightAppendsMax = l.Number(1) }),
        new("at most NUMBER bytes are in flight", l => l.Stage.Options = l.Stage.Options with { InFlightBytesMax = l.Number(1) }),
        new("at most NUMBER bytes are unapplied", l => l.Stage.Options = l.Stage.Options with { UnappliedBytesMax = l.Number(1) }),
        new("the group has voters SOME(?: and learners SOME)?", l => l.Stage.Found(new Membership(Stage.IdsOf(l[1]), Stage.IdsOf(l[2])))),
        new("SOME starts? with an empty disk", l => Array.ForEach(Stage.IdsOf(l[1]), id => l.Stage.Add(id, founding: null))),
        new(@"SOME starts? in term NUMBER with entries of terms ([\d ]+)", l => l.Each(h => Preload(l, h))),

        // Requests
        new("SOME campaigns?", l => l.Each(h => h.Node.Campaign())),
        new("WHO is elected", Elect),
        new("SOME forgets? the leader", l => l.Each(h => h.Node.ForgetLeader())),
        new(
            "WHO proposes WORDS" + Refused,
            l => Array.ForEach(l[2].Split(' '), w => l.Outcome(3, l.Host().Propose(Encoding.UTF8.GetBytes(w)).Status))),
        new(
            "WHO changes the group to (?:voters SOME|no voters)(?: and learners SOME)?" + Refused,
            l => l.Outcome(4, l.Node().ProposeMembership(new Membership(Stage.IdsOf(l[2]), Stage.IdsOf(l[3]))).Status)),
        new(
            "WHO hands over(?: to WHO)?" + Refused,
            l => l.Outcome(3, l.Node().TransferLeadership(l[2].Length == 0 ? ReplicaId.None : Stage.IdOf(l[2])))),
        new("WHO reads( by lease)?", Read),
        new("SOME compacts? the log(?: and keeps NUMBER entries)?", l => l.Each(h => Line.Same(true, h.Compact(l[2].Length == 0 ? 0 : l.Number(2))))),
        new("WHO cannot compact the log", l => Line.Same(false, l.Host().Compact(0))),
        new("WHO (quiesces|cannot quiesce) the group", l => Line.Same(l[2] == "quiesces", l.Node().TryQuiesce())),
        new("SOME hears? that WHO is unreachable", l => l.Each(h => h.Node.ReportUnreachable(Stage.IdOf(l[2])))),
        new("SOME hears? that WHO is back", l => l.Each(h => h.Node.ReportReachable(Stage.IdOf(l[2])))),
        new("WHO hears that its snapshot for WHO (arrived|failed)", l => l.Node().ReportSnapshot(Stage.IdOf(l[2]), l[3] == "arrived")),

        // Time
        new("NUMBER ticks? pass(?:es)?(?: for SOME)?", l => Tick(l.Stage, l.Number(1), l[2].Length == 0 ? l.Stage.Hosts : l.Hosts(2))),
        new("SOME times? out unheard", TimeOut),
        new("WHO pauses", l => l.Stage.Paused[l.Host()] = 0),
        new("WHO resumes", Resume),

        // The network
        new($"KIND{Route} (flow|are held|are lost)", l => Rule(l.Stage, l.Messages(1, 2, 3), l[4])),
        new("SOME (?:is|are) cut off", CutOff),
        new("the network heals", Heal),
        new($"the held KIND{Route} (arrive|arrive in reverse order|arrive twice|are dropped)", DeliverHeld),
        new($"the first held KIND{Route} arrives(?: (with a flipped bit|from another cluster|from a stranger|and a copy stays held))?", DeliverFirst),
        new("WHO gets a snapshot at entry NUMBER of term NUMBER from WHO", Forge),

        // Disks and processes
        new("the disks? of SOME stalls?", l => l.Stage.StalledDisks.UnionWith(l.Hosts())),
        new("the disks? of SOME works? again", l => l.Stage.StalledDisks.ExceptWith(l.Hosts())),
        new("the disk of WHO finishes one write", l => l.Host().Sync(1)),
        new("SOME stops? applying", l => l.Stage.StalledMachines.UnionWith(l.Hosts())),
        new("SOME appl(?:y|ies) again", l => l.Stage.StalledMachines.ExceptWith(l.Hosts())),
        new("SOME crash(?:es)?", l => l.Each(h => h.Crash())),
        new("WHO crashes after storing only the term and the vote", l => l.Host().Crash(survivingSteps: 1)),
        new("SOME restarts?( with the state that it had applied)?", l => l.Each(h => Restart(l.Stage, h, l[2].Length > 0))),
        new(
            "WHO refuses to restart: (.+)",
            l => Should.Throw<DamagedStateException>(() => Restart(l.Stage, l.Host(), false)).Message.ShouldContain(l[2])),
        new("a bit flips in entry NUMBER on the disk of WHO", l => Flip(l.Host(2).Disk, l.Number(1))),
        new(
            "the disk of WHO loses its last NUMBER entries",
            l => l.Host().Disk.Entries.RemoveRange(l.Host().Disk.Entries.Count - l.Number(2), l.Number(2))),
    ];

    private static void Preload(Line line, Host host)
    {
        host.Crash();
        long[] terms = [.. line[3].Split(' ').Select(term => long.Parse(term, CultureInfo.InvariantCulture))];
        host.Disk.HardState = new HardState(line.Number(2), ReplicaId.None, 0);
        host.Disk.Entries.AddRange(terms.Select((term, i) => Entry.Create(i + 1, term, EntryKind.Empty, default)));
        line.Stage.Start(host);
    }

    private static void Elect(Line line)
    {
        line.Node().Campaign();
        line.Stage.Settle();
        Line.Same(Role.Leader, line.Node().Role);
    }

    private static void Read(Line line)
    {
        Host host = line.Host();
        List<string?> answers = line.Stage.Reads[host] = line.Stage.Reads.GetValueOrDefault(host) ?? [];
        int read = answers.Count;
        answers.Add(null);
        host.Read(line[2].Length > 0 ? ReadMode.Lease : ReadMode.Quorum, () => answers[read] = Expectations.Commands(line.Stage, host)[^1]);
    }

    private static void Tick(Stage stage, int ticks, IReadOnlyList<Host> hosts)
    {
        for (int i = 0; i < ticks; i++)
        {
            stage.Tick(hosts);
        }
    }

    private static void TimeOut(Line line)
    {
        line.Stage.Rules.Add((_ => true, Fate.Lost));
        Tick(line.Stage, 2 * line.Stage.Options.ElectionTicks, line.Hosts());
        line.Stage.Rules.RemoveAt(line.Stage.Rules.Count - 1);
    }

    private static void Resume(Line line)
    {
        line.Stage.Paused.Remove(line.Host(), out int missed);
        line.Node().Tick(Math.Max(1, missed));
        line.Stage.Release();
    }

    private static void Rule(Stage stage, Predicate<Message> matches, string fate)
    {
        stage.Rules.Add((matches, fate == "flow" ? Fate.Flow : fate == "are held" ? Fate.Held : Fate.Lost));
        if (fate == "flow")
        {
            stage.Release();
        }
    }

    private static void CutOff(Line line)
    {
        uint[] side = [.. Stage.IdsOf(line[1]).Select(id => id.Node)];
        line.Stage.Rules.Add((m => side.Contains(m.From.Node) != side.Contains(m.To.Node), Fate.Lost));
    }

    private static void Heal(Line line)
    {
        line.Stage.Rules.Clear();
        line.Stage.Release();
    }

    private static void DeliverHeld(Line line)
    {
        List<Message> held = line.Stage.Held.FindAll(line.Messages(1, 2, 3));
        held.ShouldNotBeEmpty("No such message is held.");
        line.Stage.Held.RemoveAll(line.Messages(1, 2, 3));
        held = line[4] switch
        {
            "arrive" => held,
            "arrive twice" => [.. held, .. held],
            "arrive in reverse order" => [.. Enumerable.Reverse(held)],
            _ => [],
        };
        held.ForEach(line.Stage.Deliver);
    }

    private static void DeliverFirst(Line line)
    {
        int position = line.Stage.Held.FindIndex(line.Messages(1, 2, 3));
        position.ShouldNotBe(-1, "No such message is held.");
        Message message = line.Stage.Held[position];
        line.Stage.Held.RemoveRange(position, line[4] == "and a copy stays held" ? 0 : 1);
        line.Stage.Deliver(line[4] switch
        {
            "from another cluster" => message with { ClusterId = message.ClusterId + 1 },
            "from a stranger" => message with { From = Stage.IdOf("Z") },
            "with a flipped bit" when message.Snapshot is { } snapshot => message with { Snapshot = snapshot with { Index = snapshot.Index ^ 8 } },
            "with a flipped bit" => message with { Entries = message.Entries.ToArray().Select(Disk.WithFlippedBit).ToArray() },
            _ => message,
        });
    }

    private static void Forge(Line line) => line.Stage.Deliver(new Message
    {
        Kind = MessageKind.Snapshot,
        ClusterId = line.Stage.Options.ClusterId,
        From = line.Host(4).Id,
        To = line.Host().Id,
        Term = line.Node(4).Term,
        Snapshot = Snapshot.Create(line.Number(2), line.Number(3), line.Node(4).Membership, default),
    });

    private static void Restart(Stage stage, Host host, bool keepsMachine)
    {
        host.Crash();
        stage.Reads.Remove(host);
        stage.Start(host, keepsMachine);
    }

    private static void Flip(Disk disk, int index)
    {
        int position = disk.Entries.FindIndex(e => e.Index == index);
        disk.Entries[position] = Disk.WithFlippedBit(disk.Entries[position]);
    }
}
