using System.Net;
using StreamHouse.ReleaseGuard.Running;

namespace StreamHouse.ReleaseGuard.Data;

/// <summary>The folders of a Raft cluster's three nodes: Raft logs, metadata, replicas of quorum partitions, and copies of objects.</summary>
/// <param name="host">The nodes' loopback address.</param>
public sealed class ClusterStorage(IPAddress host) : FolderStorage
{
    private readonly ClusterNodes _nodes = new(host, 3);

    /// <summary>Nodes call their stored addresses until they learn the new ones. So a recording uses an address that the tests do not.</summary>
    internal static IPAddress RecordingHost { get; } = IPAddress.Parse("127.0.77.1");

    public override string Name => "cluster";

    public override Task<RunningServer> StartAsync(Programs programs, Features features, string dataFolder, IEnumerable<string> settings) =>
        _nodes.StartAsync(programs, features, dataFolder, settings);

    public override Task SaveAsync(string dataFolder, Baseline baseline)
    {
        bool hasTail = CountNodesWithLateRecord("replicas") >= 2 && CountNodesWithLateRecord("objects") == 0;
        return hasTail
            ? base.SaveAsync(dataFolder, baseline)
            : throw new InvalidOperationException("The cluster has uploaded its tail. Record again.");

        int CountNodesWithLateRecord(string part) => Directory.EnumerateDirectories(dataFolder).Count(node =>
            Directory.EnumerateFiles(Path.Combine(node, part), "*", SearchOption.AllDirectories)
                .Any(file => File.ReadAllBytes(file).AsSpan().IndexOf("late-None"u8) >= 0));
    }
}
