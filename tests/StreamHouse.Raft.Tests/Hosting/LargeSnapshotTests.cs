using System.Net;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Raft.Tests.Hosting;

[Full]
public sealed class LargeSnapshotTests
{
    private const int Groups = 20, SnapshotBytes = 16 << 20;

    /// <summary>A write is one frame of the file log, and a frame cannot hold 2 GiB.</summary>
    [Fact]
    public async Task Snapshots_that_many_groups_take_at_once_are_split_over_several_writes()
    {
        RaftHostOptions options = new()
        {
            ClusterId = "test", Node = new(1), Listen = FreePorts.Take(), Peers = new Dictionary<NodeId, EndPoint>(), Workers = 1,
            SnapshotAfterBytes = 1, DiskStallTimeout = TimeSpan.FromMinutes(5),
        };
        MeasuredLog log = new();
        LargeState state = new();
        await using RaftHost host = await RaftHost.StartAsync(options, log, CancellationToken.None);

        for (int group = 1; group <= Groups; group++)
        {
            host.AddGroup(group, TestCluster.Ids(1), state);
        }

        await Eventually.TrueAsync(() => log.Bytes >= Groups * SnapshotBytes, "all snapshots are written");
        log.WriteBytesMax.ShouldBeLessThan(6 * SnapshotBytes);
    }

    private sealed class LargeState : IStateMachine
    {
        private readonly byte[] _snapshot = new byte[SnapshotBytes];

        public object? Apply(long index, ReadOnlyMemory<byte> command) => null;

        public ReadOnlyMemory<byte> TakeSnapshot() => _snapshot;

        public void Restore(ReadOnlyMemory<byte> snapshot) => snapshot.CopyTo(_snapshot);
    }

    private sealed class MeasuredLog : IRaftLog
    {
        public int Bytes { get; private set; }

        public int WriteBytesMax { get; private set; }

        public IReadOnlyCollection<StoredGroup> Recover() => [];

        public void Write(ReadOnlySpan<LogRecord> records)
        {
            int bytes = records.ToArray().Sum(r => r.Payload.Length);
            WriteBytesMax = Math.Max(WriteBytesMax, bytes);
            Bytes += bytes;
        }

        public void Dispose()
        {
        }
    }
}
