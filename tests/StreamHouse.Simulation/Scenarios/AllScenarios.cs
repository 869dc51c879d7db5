using StreamHouse.Simulation.Balancing;
using StreamHouse.Simulation.Clusters.Runs;
using StreamHouse.Simulation.Cold;
using StreamHouse.Simulation.Leftovers;
using StreamHouse.Simulation.Mixed;
using StreamHouse.Simulation.Queues;
using StreamHouse.Simulation.Quorums;
using StreamHouse.Simulation.Recovery;
using StreamHouse.Simulation.Regions;
using StreamHouse.Simulation.Scenarios.Owners;
using StreamHouse.Simulation.Splits;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>All scenarios by name.</summary>
internal static class AllScenarios
{
    /// <summary>The scenarios that run with each seed.</summary>
    public static IReadOnlyList<Scenario> Every { get; } =
    [
        new CompactedTopic(),
        new SingleNode(), new SharedCluster(), new ManyProducers(), new Moves(), new AbsentMetadata(), new ApiServers(), new ZoneReaders(),
        new Forwarding(), new References(), new Transactions(isLocal: false), new Transactions(isLocal: true),
        new GroupProtocols(), new LostStores(), new RaftNodes(), new RaftEngines(), new QuorumTopics(), new PlannedQuorum(), new LongWrites(),
        new RecoveryScenario(), new MirrorScenario(), new ActiveScenario(), new LateSchemas(), new DeadBytes(),
        .. BalanceScenarios.Every, .. ColdScenarios.Every, .. SplitScenarios.Every, new QueueScenario(), new ShareMembers(),
        new MixedScenario(), SixtyDays.Every,
    ];

    /// <summary>Finds a scenario by name, including those that run only in tests or on request.</summary>
    public static Scenario? Find(string name) => Every
        .Concat([
            new UnsyncedBitFlips(), new ProvenBitFlips(), new LostLogFiles(), new Refusals(), new ForgottenProducers(), new SlowLine(),
            new UnnoticedMoves(), new FormerCoordinators(), new RestoredMetadata(isFleet: true), new RestoredMetadata(isFleet: false),
            .. OwnerScenarios.All,
            new RecoveredCluster(), new DisksInTurn(), new NodesFromCopies(), new LoneReplica(), new OneWrongClock(), new LeanCluster(),
            .. NodeIncident.All, .. QuorumIncident.All, new LastingCut(), QuorumScale.Small, QuorumScale.Large, .. QuorumTraffic.All,
            .. RecoveryIncident.All, .. MirrorScenario.Incidents, .. ActiveScenario.Incidents,
            .. BalanceScenarios.Incidents, .. ColdScenarios.Incidents, .. SplitScenarios.Incidents, MixedScenario.Wipes,
            MixedScenario.Snapshots, MixedScenario.Failovers,
            MixedScenario.WithoutQueues, .. QueueIncident.All, SixtyDays.OfCluster,
        ])
        .FirstOrDefault(s => s.Name == name);
}
