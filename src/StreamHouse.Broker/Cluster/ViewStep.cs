using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Cluster;

/// <summary>Links a view to the last ones that differ from it only in leaders and replicas. Immutable.</summary>
/// <remarks>Each election changes one row, and every server reads it. Without these links, each would walk all partitions for it.</remarks>
internal sealed class ViewStep
{
    /// <summary>Bounds the memory of a chain. A reader of an earlier chain walks all partitions once.</summary>
    private const int RowsMax = 20_000;

    private ViewStep? Earlier { get; init; }

    private TopicPartition[] Changed { get; init; } = [];

    private int Rows { get; init; }

    /// <summary>Returns the step of the next view.</summary>
    public ViewStep Next(IReadOnlyList<Lease> changed) =>
        Rows > RowsMax ? new() : new() { Earlier = this, Changed = [.. changed.Select(static l => l.Partition)], Rows = Rows + changed.Count + 1 };

    /// <summary>Lists the changed partitions. Null if the chain does not reach back to that step.</summary>
    public HashSet<TopicPartition>? Since(ViewStep before)
    {
        HashSet<TopicPartition> changed = [];
        for (ViewStep? step = this; step is not null; step = step.Earlier)
        {
            if (step == before)
            {
                return changed;
            }
            changed.UnionWith(step.Changed);
        }
        return null;
    }
}
