using StreamHouse.Replication.Rosters;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Migrating;

namespace StreamHouse.Simulation.Clusters.Checks;

/// <summary>Checks what must hold for the folders of a cluster at any time.</summary>
internal sealed class FolderWatch(SimCluster cluster)
{
    /// <summary>The time-to-live of all sessions.</summary>
    public static readonly TimeSpan SessionLife = TimeSpan.FromSeconds(10);

    private readonly Dictionary<SimMachine, TimeSpan> _skews = [];
    private readonly Dictionary<(ClusterStamp, long Head), (long Hash, SimFolder Folder)> _tables = [];
    private readonly Dictionary<int, SimFolder> _ids = [];
    private Guid? _clusterId;

    public void Start() => cluster.Kernel.World.Start(async () =>
    {
        while (true)
        {
            await cluster.Kernel.DelayAsync(TimeSpan.FromSeconds(3));
            Check();
        }
    });

    public void Check()
    {
        foreach (SimMachine machine in cluster.Machines)
        {
            if (SimCluster.RecordOf(machine) is not { Cluster.IsKnown: true, Stage: FolderStage.Ready } record)
            {
                continue;
            }
            Require((_clusterId ??= record.Cluster.Id) == record.Cluster.Id, $"{machine.Name} belongs to a second cluster.");
            Require(record.Id == 0 || _ids.TryAdd(record.Id, machine.Folder) || _ids[record.Id] == machine.Folder, $"Two folders had id {record.Id}.");
            CheckTables(machine, record);
        }

        // A leader whose clock was set since the last look needs a moment to notice that.
        if (cluster.Leader is { } leader && leader.Process.Clock.Skew == _skews.GetValueOrDefault(leader, leader.Skew))
        {
            SqlSession tables = leader.Folder.Metadata!.Writer;
            long? ahead = tables.Scalar("SELECT max(expires_at) - @now FROM sessions");
            Require(!(ahead > SessionLife.TotalMilliseconds), $"By the clock of leader {leader.Name}, a session expires only after {ahead} ms.");
        }
        foreach (SimMachine machine in cluster.Machines)
        {
            _skews[machine] = machine.Process.Clock.Skew;
        }
    }

    // The sum does not depend on the order of the rows.
    private static long HashOf(SqlSession session) => MetadataTable.All.SelectMany(table => table.Read(session))
        .Sum(row => (long)row.Aggregate(0, (hash, value) => HashCode.Combine(hash, value is byte[] bytes ? Convert.ToHexString(bytes) : value)));

    private void CheckTables(SimMachine machine, NodeRecord record)
    {
        long head = SimCluster.HeadOf(machine);
        Require(head > 0 || machine.Node?.Inside.Replica?.Tables.Applied is null or 0, $"{machine.Name} has applied entries, but has no tables.");
        if (head > 0 && !(_tables.TryGetValue((record.Cluster, head), out (long Hash, SimFolder Folder) first) && first.Folder == machine.Folder))
        {
            long hash = HashOf(machine.Folder.Metadata!.Writer);
            Require(
                _tables.TryAdd((record.Cluster, head), (hash, machine.Folder)) || first.Hash == hash,
                $"The tables of {machine.Name} differ from those of {first.Folder?.Path} at entry {head}.");
        }
    }
}
