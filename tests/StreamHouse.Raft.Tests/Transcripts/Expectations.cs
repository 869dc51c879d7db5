using System.Text;
using StreamHouse.Raft.Tests.World;

namespace StreamHouse.Raft.Tests.Transcripts;

/// <summary>The sentences that begin with "expect". README.md beside this file explains them to readers.</summary>
internal static class Expectations
{
    public static IReadOnlyList<Sentence> All { get; } =
    [
        new("expect WHO leads(?: in term NUMBER)?", l => Leads(l, l.Node())),
        new("expect one of SOME leads", l => Line.Same(1, l.Hosts().Count(h => h.Node.Role == Role.Leader))),
        new("expect SOME (?:does|do) not lead", l => l.Each(h => Line.Same(false, h.Node.Role == Role.Leader))),
        new("expect WHO is (not yet )?established", l => Line.Same(l[2].Length == 0, l.Node().IsEstablishedLeader)),
        new(
            "expect SOME follows? ([A-Z]\\d?|nobody)",
            l => l.Each(h => Line.Same($"Follower {l[2]}", $"{h.Node.Role} {Stage.NameOf(h.Node.Leader)}"))),
        new("expect SOME (?:is a|are) (candidate|pre-candidate)s?", l => l.Each(h => Line.Same(l[2].Replace('-', ' '), Line.Words(h.Node.Role)))),
        new("expect SOME (?:is|are) in term NUMBER", l => l.Each(h => Line.Same(l[2], h.Node.Term))),
        new("expect SOME (?:is|are) (quiesced|awake)", l => l.Each(h => Line.Same(l[2] == "quiesced", h.Node.IsQuiesced))),
        new(
            @"expect SOME (?:has|have) entries of terms ([\d ]+)",
            l => l.Each(h => Line.Same(l[2], string.Join(' ', h.Node.Entries.ToArray().Select(e => e.Term))))),
        new("expect the logs? of SOME ends? at entry NUMBER", l => l.Each(h => Line.Same(l[2], h.Node.LastIndex))),
        new("expect the disks? of SOME ends? at entry NUMBER", l => l.Each(h => Line.Same(l[2], h.Disk.LastIndex))),
        new("expect SOME (?:has|have) committed NUMBER entr(?:y|ies)", l => l.Each(h => Line.Same(l[2], h.Node.CommitIndex))),
        new("expect SOME (?:has|have) applied WORDS", l => l.Each(h => Line.Same(l[2], Applied(l.Stage, h)))),
        new("expect SOME (?:has|have) a snapshot at entry NUMBER", l => l.Each(h => Line.Same(l[2], h.Disk.SnapshotIndex))),
        new("expect SOME sees? (.+)", l => l.Each(h => Line.Same(l[2], Describe(h.Node.Membership)))),
        new("expect WHO (probes|replicates to|awaits a snapshot for) WHO", l => Line.Same(ModeOf(l[2]), Progress(l).Mode)),
        new("expect WHO (counts) WHO up to entry NUMBER", l => Line.Same(l[4], Progress(l).Match)),
        new(
            @"expect WHO sent (no|\d+) KIND(?: to SOME)?",
            l => Line.Same(l[2] == "no" ? 0 : l.Number(2), l.Stage.Sent.FindAll(l.Messages(3, 1, 4)).Count)),
        new(
            "expect WHO refused a message: (.+)",
            l => l.Stage.Refusals.Where(r => r.Host == l.Host()).Select(r => Line.Words(r.Result)).ShouldContain(l[2])),
        new("expect the read of WHO waits", l => Line.Same("no answer", l.Stage.Reads[l.Host()][^1] ?? "no answer")),
        new(
            "expect the reads? of WHO returns? WORDS",
            l => Line.Same(l[2], string.Join(' ', l.Stage.Reads[l.Host()].TakeLast(l[2].Split(' ').Length)))),
    ];

    /// <summary>The word "nothing", and then the commands in a host's state machine. The invariants have checked it against the log.</summary>
    public static string[] Commands(Stage stage, Host host) =>
    [
        "nothing",
        .. stage.Invariants.Committed.Take((int)host.Machine.Index).Where(c => c.Entry.Kind == EntryKind.Command)
            .Select(c => Encoding.UTF8.GetString(c.Entry.Data.Span)),
    ];

    private static string Applied(Stage stage, Host host) => Commands(stage, host) is [_, _, ..] all ? string.Join(' ', all[1..]) : "nothing";

    private static void Leads(Line line, RaftNode node) =>
        Line.Same($"Leader {line[2]}", $"{node.Role} {(line[2].Length == 0 ? "" : node.Term)}");

    private static ReplicaProgress Progress(Line line) =>
        line.Node().ProgressOf(Stage.IdOf(line[3])) ?? throw new InvalidOperationException($"{line[1]} does not lead {line[3]}.");

    private static ReplicationMode ModeOf(string words) =>
        words == "probes" ? ReplicationMode.Probe : words == "replicates to" ? ReplicationMode.Replicate : ReplicationMode.Snapshot;

    private static string Describe(Membership membership)
    {
        (string Part, IReadOnlyList<ReplicaId> Ids)[] parts =
            [("voters", membership.Voters), ("outgoing voters", membership.OutgoingVoters), ("learners", membership.Learners)];
        return !membership.HasVoters
            ? "no group"
            : string.Join(" and ", parts.Where(p => p.Ids.Count > 0).Select(p => $"{p.Part} {string.Join(' ', p.Ids.Select(Stage.NameOf))}"));
    }
}
