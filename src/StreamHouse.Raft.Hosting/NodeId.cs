using System.Globalization;

namespace StreamHouse.Raft.Hosting;

/// <summary>Names a node together with its log. A node that has lost its log needs a new id.</summary>
/// <param name="Value">A number from 1.</param>
public readonly record struct NodeId(int Value)
{
    /// <summary>The node's replica in any group. A cluster admits only one disk for each node, so the number of the disk is constant.</summary>
    internal ReplicaId Replica => new((uint)Value, Disk: 1);

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);

    internal static NodeId Of(ReplicaId replica) => new((int)replica.Node);
}
