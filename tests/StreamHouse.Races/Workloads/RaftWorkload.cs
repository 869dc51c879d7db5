using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Races.Workloads;

/// <summary>
/// Three hosts with several groups take proposals, reads and transfers of leadership, and take snapshots. Every call must end. All replicas must
/// apply the same commands, and a read must see every proposal that was acknowledged before it.
/// </summary>
internal sealed class RaftWorkload(string folder, Load load)
{
    private const int Groups = 4;

    private static readonly NodeId[] Nodes = [new(1), new(2), new(3)];

    private readonly Dictionary<NodeId, IPEndPoint> _addresses =
        Nodes.ToDictionary(n => n, _ => new IPEndPoint(IPAddress.Loopback, FreePorts.Next()));

    public async Task RunAsync()
    {
        RaftHost[] hosts = await Task.WhenAll(Nodes.Select(StartAsync));
        for (int id = 1; id <= Groups; id++)
        {
            ConcurrentDictionary<long, long> sums = [];
            Counter[] counters = [.. hosts.Select(_ => new Counter(sums))];
            RaftGroup[] replicas = [.. hosts.Select((host, i) => host.AddGroup(id, Nodes, counters[i]))];
            load.Add("propose and read", () => ProposeAndReadAsync(replicas, counters));
            load.Add("transfer", () => TransferAsync(replicas));
        }
        foreach (RaftHost host in hosts)
        {
            _ = host.Completion.ContinueWith(
                ended => WorkloadProcess.Fail($"A host has failed: {ended.Exception}"),
                default, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        }
        await load.RunAsync();
        await Task.WhenAll(hosts.Select(host => host.DisposeAsync().AsTask())).WaitAsync(Eventually.Limit);
    }

    private static async Task ProposeAndReadAsync(RaftGroup[] replicas, Counter[] counters)
    {
        long[] counts = await Task.WhenAll(Enumerable.Range(0, Random.Shared.Next(1, 6)).Select(_ => ProposeAsync(replicas)));
        counts.ShouldBeUnique();
        int reader = Random.Shared.Next(replicas.Length);
        await RetryAsync(() => replicas[reader].ReadBarrierAsync(CancellationToken.None));
        counters[reader].Count.ShouldBeGreaterThanOrEqualTo(counts.Max());
    }

    private static async Task<long> ProposeAsync(RaftGroup[] replicas)
    {
        long count = 0;
        byte[] command = Values.Of(0, Random.Shared.NextInt64());
        await RetryAsync(async () => count = (long)(await LeaderOf(replicas).ProposeAsync(command, CancellationToken.None))!);
        return count;
    }

    private static async Task TransferAsync(RaftGroup[] replicas)
    {
        await RealTime.PassAsync(Random.Shared.Next(500));
        try
        {
            await LeaderOf(replicas).TransferLeadershipAsync(Nodes[Random.Shared.Next(Nodes.Length)], CancellationToken.None);
        }
        catch (ReplicaException e) when (e.Error != ReplicaError.Stopped)
        {
            // A transfer may fail, but it must end.
        }
    }

    private static RaftGroup LeaderOf(RaftGroup[] replicas) => Array.Find(replicas, replica => replica.IsLeader) ?? replicas[0];

    private static Task RetryAsync(Func<Task> call) => Eventually.TrueAsync(async () =>
    {
        try
        {
            await call();
            return true;
        }
        catch (ReplicaException e) when (e.Error is ReplicaError.NotLeader or ReplicaError.OutcomeUnknown or ReplicaError.Busy)
        {
            return false;
        }
    });

    private Task<RaftHost> StartAsync(NodeId node)
    {
        RaftHostOptions options = new()
        {
            ClusterId = "races",
            Node = node,
            Listen = _addresses[node],
            Peers = Nodes.Where(peer => peer != node).ToDictionary(peer => peer, EndPoint (peer) => _addresses[peer]),
            Tick = TimeSpan.FromMilliseconds(20),
            Workers = 2,
            SnapshotAfterBytes = 20_000,
            DiskStallTimeout = TimeSpan.FromMinutes(5),
        };
        return RaftHost.StartAsync(options, new FileLog(Path.Combine(folder, $"{node.Value}"), fileBytes: 1 << 20), CancellationToken.None);
    }

    /// <summary>Counts its commands and sums them up. The replicas of a group share <paramref name="sums"/>, and must agree on each.</summary>
    private sealed class Counter(ConcurrentDictionary<long, long> sums) : IStateMachine
    {
        private long _count;
        private long _sum;

        public long Count => Volatile.Read(ref _count);

        public object Apply(long index, ReadOnlyMemory<byte> command)
        {
            long number = BinaryPrimitives.ReadInt64BigEndian(command.Span[4..]);
            Values.Check(command.Span, 0, number);
            _sum = (_sum * 31) + number;
            Values.Expect(_sum, sums.GetOrAdd(_count + 1, _sum), "the sum of a replica");
            return Interlocked.Increment(ref _count);
        }

        public ReadOnlyMemory<byte> TakeSnapshot() => (byte[])[.. BitConverter.GetBytes(_count), .. BitConverter.GetBytes(_sum)];

        public void Restore(ReadOnlyMemory<byte> snapshot)
        {
            _sum = BitConverter.ToInt64(snapshot.Span[8..]);
            Volatile.Write(ref _count, BitConverter.ToInt64(snapshot.Span));
        }
    }
}
