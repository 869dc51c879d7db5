using System.Globalization;

namespace StreamHouse.Raft;

/// <summary>Names one replica: a node together with the disk that holds its votes and entries.</summary>
/// <remarks>
/// The host stores the id on that disk. A host that finds the disk empty must choose a <paramref name="Disk"/> that the node has never used.
/// The new replica then refuses messages for the old one, and counts in no majority until a membership change adds it.
/// </remarks>
/// <param name="Node">The node, from 1. The host routes messages by this number.</param>
/// <param name="Disk">Tells the disks of one node apart.</param>
public readonly record struct ReplicaId(uint Node, uint Disk)
{
    /// <summary>No replica: no vote, or no known leader.</summary>
    public static ReplicaId None => default;

    /// <summary>Whether this is <see cref="None"/>.</summary>
    public bool IsNone => Node == 0;

    /// <summary>Both parts as one number, for files and messages.</summary>
    public ulong Value => ((ulong)Node << 32) | Disk;

    /// <summary>The id with the given <see cref="Value"/>.</summary>
    public static ReplicaId FromValue(ulong value) => new((uint)(value >> 32), (uint)value);

    /// <inheritdoc/>
    public override string ToString() => IsNone ? "none" : string.Create(CultureInfo.InvariantCulture, $"{Node}.{Disk}");
}
