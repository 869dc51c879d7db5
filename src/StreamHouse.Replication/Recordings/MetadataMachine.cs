using System.Buffers.Binary;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;

namespace StreamHouse.Replication.Recordings;

/// <summary>The state machine of the metadata's group. A snapshot is only an index that the file has synced.</summary>
/// <param name="tables">This node's copy.</param>
/// <param name="images">Sends the file to nodes that lag.</param>
/// <param name="fetcher">Fetches the file when this node lags.</param>
/// <param name="leadershipChanged">Gets the leader and the term, on the group's thread.</param>
internal sealed class MetadataMachine(
    ReplicatedTables tables, ImageServer images, ImageFetcher fetcher, Action<NodeId?, long> leadershipChanged) : IStoredStateMachine
{
    public const long Group = 1;

    /// <summary>A copy of the file postpones compaction by at most this many bytes of entries.</summary>
    private const long PostponedBytesMax = 64 << 20;

    private long _bytesSinceSnapshot;

    public bool MayCompact => !images.IsInUse || _bytesSinceSnapshot > PostponedBytesMax;

    public static byte[] SnapshotOf(long index)
    {
        byte[] snapshot = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(snapshot, index);
        return snapshot;
    }

    public static long IndexOf(ReadOnlyMemory<byte> snapshot) => BinaryPrimitives.ReadInt64LittleEndian(snapshot.Span);

    /// <returns>The new <see cref="ReplicatedTables.Head"/>. Null if the recording was skipped.</returns>
    public object? Apply(long index, ReadOnlyMemory<byte> command)
    {
        _bytesSinceSnapshot += command.Length;
        return tables.Apply(index, command) ? tables.Head : null;
    }

    public ReadOnlyMemory<byte> TakeSnapshot()
    {
        _bytesSinceSnapshot = 0;
        return SnapshotOf(tables.Sync());
    }

    public void Restore(ReadOnlyMemory<byte> snapshot)
    {
        if (tables.Applied < IndexOf(snapshot))
        {
            throw new InvalidDataException(
                $"The metadata file ends at entry {tables.Applied}, but the log begins after entry {IndexOf(snapshot)}. "
                + "The file was deleted, or replaced by an older one.");
        }
    }

    public bool TryReach(ReadOnlyMemory<byte> snapshot, NodeId leader, Action fetched)
    {
        if (tables.Applied >= IndexOf(snapshot))
        {
            tables.Sync();
            return true;
        }
        fetcher.Begin(leader.Value, IndexOf(snapshot), fetched);
        return false;
    }

    public void OnLeadershipChanged(NodeId? leader, long term) => leadershipChanged(leader, term);
}
