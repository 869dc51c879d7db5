using System.Diagnostics;
using StreamHouse.Raft.Benchmarks.Clusters;
using StreamHouse.Raft.Benchmarks.Nodes;

namespace StreamHouse.Raft.Benchmarks;

/// <summary>The three measurements: proposals, elections and idle groups.</summary>
internal sealed class Measurements(Figures figures)
{
    public const string Ours = "StreamHouse.Raft";
    public const string Etcd = "etcd";
    public const string Dotnext = "DotNext";

    private const int IdleGroups = 10_000;
    private static readonly TimeSpan IdleWindow = TimeSpan.FromSeconds(3);

    /// <summary>Lets the work of the start end.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(5);

    public static string[] Systems => [Ours, Etcd, Dotnext];

    /// <summary>The clusters take turns. They live through all rounds, so that no round measures the compiler.</summary>
    public async Task ProposalsAsync(int rounds)
    {
        using Cluster one = Create(Ours, isLoaded: true), many = Create(Ours, groups: 1000, isLoaded: true);
        using Cluster etcd = Create(Etcd), dotNext = Create(Dotnext, isLoaded: true);
        (Cluster Cluster, string System, string Name)[] turns =
            [(one, Ours, "one group"), (many, Ours, "1,000 groups"), (etcd, Etcd, "one group"), (dotNext, Dotnext, "one group")];
        foreach ((Cluster cluster, string system, _) in turns)
        {
            await cluster.LoadAsync(await cluster.StartAsync(), system == Etcd ? 1000 : 8000);
        }
        for (int round = 0; round < rounds; round++)
        {
            foreach ((Cluster cluster, string system, string name) in round % 2 == 0 ? turns : turns.Reverse())
            {
                int leader = await cluster.FindLeaderAsync();
                long term = await cluster.TermAsync(leader);
                double busy = cluster.ProcessorSeconds;
                var watch = Stopwatch.StartNew();
                long committed = await cluster.LoadAsync(leader, 2000);
                figures.Add($"{name}, proposals a second", system, committed / watch.Elapsed.TotalSeconds);
                figures.Add($"{name}, proposals a processor second", system, committed / (cluster.ProcessorSeconds - busy));
                if (cluster != many)
                {
                    figures.Add($"{name}, elections during a round", system, await cluster.TermAsync(leader) - term);
                }
            }
            figures.Add("1,000 groups against one, by processor time, %", Ours,
                100 * figures.Last("1,000 groups, proposals a processor second", Ours)
                / figures.Last("one group, proposals a processor second", Ours));
        }
    }

    /// <summary>Measures the time from SIGKILL of the leader until another node has committed a write.</summary>
    public async Task ElectionsAsync(string system, int kills)
    {
        using Cluster cluster = Create(system, electsFast: true);
        for (int kill = 0; kill < kills; kill++)
        {
            await cluster.StartAsync();
            await Task.Delay(500);
            int leader = await cluster.FindLeaderAsync();
            var watch = Stopwatch.StartNew();
            cluster.Kill(leader);
            await cluster.FindLeaderAsync();
            figures.Add($"election after a kill, ms, {kills} kills", system, watch.Elapsed.TotalMilliseconds);
        }
    }

    /// <summary>The peers have one group in a cluster, so this is what compares with their idle cost.</summary>
    public Task OneIdleGroupAsync() => Task.WhenAll(Systems.Select(async system =>
    {
        using Cluster cluster = Create(system);
        await cluster.StartAsync();
        await Task.Delay(WarmUp);
        figures.Add("one idle group, three processes, % of a core", system, await PercentOfCoreAsync(() => cluster.ProcessorSeconds));
        figures.Add("one idle group, three processes, resident MiB", system, cluster.ResidentBytes / 1048576.0);
    }));

    public async Task ManyIdleGroupsAsync()
    {
        string folder = Directory.CreateTempSubdirectory("raft-bench-").FullName;
        int[] ports = Cluster.FreePorts(3);
        StreamHouseNode[] nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(n => StreamHouseNode.StartAsync(0, n, ports, $"{folder}/{n}")));
        await UntilAsync(() => nodes.All(n => n.Host.Peers.All(p => p.IsAlive)));
        long empty = GC.GetTotalMemory(forceFullCollection: true);
        Array.ForEach(nodes, n => n.AddGroups(IdleGroups));
        await MeasureIdleAsync("", nodes);
        figures.Add("10,000 idle groups, bytes a group and node", Ours, (GC.GetTotalMemory(forceFullCollection: true) - empty) / 3.0 / IdleGroups);
        await UntilAsync(() => nodes.All(n => n.Host.AwakeGroups == 0));

        var watch = Stopwatch.StartNew();
        Task stopping = nodes[2].Host.DisposeAsync().AsTask();
        await UntilAsync(() => Enumerable.Range(0, IdleGroups).All(g => nodes[0].Groups[g].IsLeader || nodes[1].Groups[g].IsLeader));
        figures.Add("10,000 idle groups, all led again after a node has stopped, ms", Ours, watch.Elapsed.TotalMilliseconds);
        await stopping;
        await MeasureIdleAsync(", one node down", nodes[..2]);
        await Task.WhenAll(nodes[..2].Select(n => n.Host.DisposeAsync().AsTask()));
        Directory.Delete(folder, recursive: true);
    }

    private async Task MeasureIdleAsync(string remark, StreamHouseNode[] nodes)
    {
        await UntilAsync(() => nodes.All(n => n.KnowsLeaders && n.Host.AwakeGroups == 0));
        await Task.Delay(WarmUp);
        for (int window = 0; window < 3; window++)
        {
            double percent = await PercentOfCoreAsync(() => Environment.CpuUsage.TotalTime.TotalSeconds);
            figures.Add($"10,000 idle groups, three nodes in one process{remark}, % of a core", Ours, percent);
        }
    }

    private static Cluster Create(string system, bool electsFast = false, int groups = 1, bool isLoaded = false) => system switch
    {
        Ours => new LibraryCluster("streamhouse", $"{groups}") { Recompiles = isLoaded },
        Etcd => new EtcdCluster(electsFast),
        _ => new LibraryCluster("dotnext", electsFast ? "fast" : "slow") { Recompiles = isLoaded },
    };

    private static async Task<double> PercentOfCoreAsync(Func<double> processorSeconds)
    {
        double before = processorSeconds();
        await Task.Delay(IdleWindow);
        return 100 * (processorSeconds() - before) / IdleWindow.TotalSeconds;
    }

    private static async Task UntilAsync(Func<bool> condition)
    {
        using CancellationTokenSource patience = new(TimeSpan.FromMinutes(1));
        while (!condition())
        {
            await Task.Delay(10, patience.Token);
        }
    }
}
