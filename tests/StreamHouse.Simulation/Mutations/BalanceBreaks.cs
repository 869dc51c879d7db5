using StreamHouse.Simulation.Mutations.Patching;
using static StreamHouse.Simulation.Mutations.EngineBreak;

namespace StreamHouse.Simulation.Mutations;

/// <summary>The deliberate breaks of the balancer.</summary>
internal static class BalanceBreaks
{
    public static IReadOnlyList<Patch> Patches { get; } =
    [
        new(AssignByLiveLoad, "LoadBoard", "«»if (cluster?.View.Find(leadership.Incarnation) is not null",
            "Mutant.LiveLoads[leadership.Incarnation] = load.LedBytesPerSecond;"),
        new(AssignByLiveLoad, "Assignment", "List<ClusterNode> able = «reachable.Count > 0 ? reachable : nodes»;",
            "nodes.FindAll(n => Mutant.LiveLoads.GetValueOrDefault(n.Incarnation) <= 1.2 * nodes.Average("
            + "other => Mutant.LiveLoads.GetValueOrDefault(other.Incarnation)))"),
        new(BalanceByPins, "Assignment", "ignorePreferences ? null : «view.FindLease(partition)?.PreferredAgent»",
            "view.FindLease(partition)?.PreferredAgent ?? view.FindLease(partition)?.BalancedAgent"),
        new(BalanceWithoutLease, "BalanceSql", "if (!«IsByBalancer(session, plan)»", "true"),
        new(PlanFromStaleLoad, "LoadPicture", ": !«AreReportsCurrent()» ?", "true"),
        new(MoveWithoutGain, "ReliefPlan", "move.TargetLevel < Math.Min(limit, source.Level)", "true"),
    ];

    public static IReadOnlyList<DeliberateBreak> All { get; } =
    [
        DeliberateBreak.Engine(AssignByLiveLoad, "assigns partitions by the present loads", "hot spot", 1, 3),
        DeliberateBreak.Engine(BalanceByPins, "counts the balancer's choices as pins", "hot spot", 1, 3),
        DeliberateBreak.Engine(BalanceWithoutLease, "stores the plan of a former balancer", "deposed balancer", 3, 10),
        DeliberateBreak.Engine(PlanFromStaleLoad, "plans again from the reports before its last moves", "hot spot", 1, 3),
        DeliberateBreak.Engine(MoveWithoutGain, "moves a partition that overloads its target", "huge partition", 1, 3),
    ];
}
