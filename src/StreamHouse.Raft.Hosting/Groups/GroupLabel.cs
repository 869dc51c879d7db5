using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>What the log of a managed host stores about a replica besides Raft's state.</summary>
/// <param name="Number">The replica's <see cref="ReplicaId.Disk"/>, from 1.</param>
/// <param name="Name">The application's name for the group.</param>
internal sealed record GroupLabel(long Group, uint Number, ReadOnlyMemory<byte> Name)
{
    /// <summary>The founder that should lead. None on a replica that has joined.</summary>
    public ReplicaId First { get; init; }

    /// <summary>Whether the replica is deleted, and only this label remains.</summary>
    public bool IsTombstone { get; init; }

    public static GroupLabel Of(in LogRecord record) =>
        new(record.Group, (uint)record.Index, record.Payload) { First = ReplicaId.FromValue((ulong)record.Detail), IsTombstone = record.Term == 1 };

    public LogRecord ToRecord() => new(Group, LogRecordKind.Label, IsTombstone ? 1 : 0, Number, (long)First.Value, Name);
}
