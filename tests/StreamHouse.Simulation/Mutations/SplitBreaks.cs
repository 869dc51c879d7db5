using StreamHouse.Simulation.Mutations.Patching;
using static StreamHouse.Simulation.Mutations.EngineBreak;

namespace StreamHouse.Simulation.Mutations;

/// <summary>The deliberate breaks of splits.</summary>
internal static class SplitBreaks
{
    public static IReadOnlyList<Patch> Patches { get; } =
    [
        new(OpenChildEarly, "PartitionSplits", "_wasOpened |= «own.IsOpen»;", "true"),
        new(HoldChildAppends, "AppendSequencer", "«»if (partition.Splits.IsSplit &&",
            "if (partition.Splits.AwaitedParent is not null) { return false; }"),
        new(HoldChildAppends, "PartitionSplits", "LineageOf(Number));\n        }\n«»", "partition.SequenceWaiting();"),
        new(ForgetSplit, "PartitionSplits", "lease.Splits is not null", "false"),
        new(RefuseStoredRetry, "AppendSequencer", "«»if (!partition.IsPlain && AnswerAtGate(",
            "if (partition.Splits.IsSplit && !view.IsControl && AnswerForSplits(request, null) is { } moved) "
            + "{ answer = moved; return true; }"),
        new(ChildWithoutOffset, "SplitSql", "groups.Union(readers)", "groups.Take(0)"),
        new(ChildWithoutOffset, "JoinedEnds", "c.Child >= _partitionsAtJoin[topic.Id]", "false"),
        new(AssignChildEarly, "ChildJudge", "positions.GetValueOrDefault(split.Parent)", "long.MaxValue"),
        new(ForgetRefusedProducer, "PartitionSplits", "if («awaitsRetry»)", "false"),
        new(WaitForMarker, "ChildJudge", "!filter.Hides(batches.Current)", "true"),
    ];

    public static IReadOnlyList<DeliberateBreak> All { get; } =
    [
        DeliberateBreak.Engine(OpenChildEarly, "opens a child before its parent has ended", "splits", 2, 30),
        DeliberateBreak.Engine(HoldChildAppends, "lets the appends to a closed child wait", "calm split", 1, 10),
        DeliberateBreak.Engine(ForgetSplit, "takes a lease without reading the splits", "split unseen", 1, 10),
        DeliberateBreak.Engine(RefuseStoredRetry, "checks the keys before it recognizes a retry", "splits", 6, 100),
        DeliberateBreak.Engine(ChildWithoutOffset, "gives groups no offsets in the children", "idle parent", 1, 10),
        DeliberateBreak.Engine(AssignChildEarly, "assigns a child before the group has finished its parent", "splits", 15, 100),
        DeliberateBreak.Engine(ForgetRefusedProducer, "ends a parent before a refused producer has retried", "slow retry", 1, 10),
        DeliberateBreak.Engine(WaitForMarker, "waits for a commit beyond the markers of a parent", "idle parent", 1, 10),
    ];
}
