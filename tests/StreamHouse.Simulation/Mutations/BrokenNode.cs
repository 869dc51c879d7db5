using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Mutations;

/// <summary>One node with a deliberate break, for tests that play a single case step by step.</summary>
internal static class BrokenNode
{
    private const long ProducerId = 7;

    /// <summary>Runs a test in a world of its own. With a break, it repeats the whole test method on the mutated engine.</summary>
    /// <param name="what">The break.</param>
    /// <param name="test">The test.</param>
    /// <param name="shared">Whether the node contends for leases, as one of several.</param>
    /// <param name="options">The node's options.</param>
    public static void Run(EngineBreak what, Func<SimKernel, SimWorld, SimNode, Task> test, bool shared = false, BrokerOptions? options = null)
    {
        if (what != EngineBreak.None && MutatedEngine.TryRunTest())
        {
            return;
        }
        SimKernel kernel = new(1);
        kernel.Run(async () =>
        {
            await using SimWorld world = await SimWorld.CreateAsync(kernel);
            MutatedEngine.Activate(what);
            options ??= EngineOptions.Small;
            SimNode node = shared ? world.AddNode(options, name => new ClusterMembership { AgentId = name }) : world.AddNode(options);
            await StartAsync(kernel, node);
            await test(kernel, world, node);
        });
    }

    public static async Task StartAsync(SimKernel kernel, SimNode node)
    {
        node.Start();
        await UntilAsync(kernel, () => node.Broker is not null);
    }

    public static async Task UntilAsync(SimKernel kernel, Func<bool> condition)
    {
        while (!condition())
        {
            await kernel.DelayAsync(TimeSpan.FromMilliseconds(10));
        }
    }

    public static async Task<TopicPartition> CreateAsync(SimNode node, Durability durability, string name = "t") =>
        new((await node.Broker!.TopicAdmin.CreateAsync(name, 1, durability, EngineOptions.Topic, CancellationToken.None)).Id, 0);

    /// <summary>The number of records in the log.</summary>
    public static async Task<long> FinalLogAsync(SimNode node, TopicPartition partition) =>
        (await Checkers.FinalAudit.ReadAsync(node.Broker!, partition)).Records.Count;

    /// <summary>Appends one record of the same idempotent producer, or without a sequence of a plain one.</summary>
    public static Task<AppendResult> AppendAsync(SimNode node, TopicPartition partition, int? sequence)
    {
        long next = sequence ?? -1;
        long now = node.Process.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        byte[] batch = RecordMaker.Make(
            "test", ref next, 1, 100, now, new SimRandom((ulong)next), sequence is null ? -1 : ProducerId, sequence ?? -1).Bytes;
        return node.Broker!.AppendAsync(partition, batch);
    }
}
