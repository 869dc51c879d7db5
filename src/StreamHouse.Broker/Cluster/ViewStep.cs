using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Cluster;

/// <summary>Links a view to earlier ones that differ from it only in leaders, replicas, settings, new or deleted topics and new quorum partitions.</summary>
/// <remarks>Every server reads each election and each new topic. Without these links, each would walk all partitions for it. Immutable.</remarks>
internal sealed class ViewStep
{
    /// <summary>Bounds the memory of a chain. A reader of an earlier chain walks all partitions once.</summary>
    private const int RowsMax = 20_000;

    public TopicPartition[] Partitions { get; private init; } = [];

    public TopicId[] Topics { get; private init; } = [];

    public DeletedRow[] Deleted { get; private init; } = [];

    private ViewStep? Earlier { get; init; }

    private int Rows { get; init; }

    /// <summary>Returns the step of the next view.</summary>
    public ViewStep Next(ClusterChanges changes, List<Lease> deleted) => Rows > RowsMax ? new() : new()
    {
        Earlier = this,
        Partitions = [.. changes.Leases.Select(static l => l.Partition)],
        Topics = [.. changes.Topics.Select(static t => t.Id)],
        Deleted = [.. deleted.Select(static l => new DeletedRow(l.Partition, l.GroupId))],
        Rows = Rows + changes.Leases.Count + changes.Topics.Count + deleted.Count + 1,
    };

    /// <summary>Lists the changed partitions or topics. Null if the chain does not reach back to that step.</summary>
    public HashSet<T>? Since<T>(ViewStep before, Func<ViewStep, T[]> changesOf)
    {
        HashSet<T> changed = [];
        for (ViewStep? step = this; step is not null; step = step.Earlier)
        {
            if (step == before)
            {
                return changed;
            }
            changed.UnionWith(changesOf(step));
        }
        return null;
    }
}

/// <summary>A partition of a deleted topic, with its last group.</summary>
internal readonly record struct DeletedRow(TopicPartition Partition, long GroupId);
