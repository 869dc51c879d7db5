using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Partitions;

/// <summary>
/// Tells this cluster's leader epochs from those of a lost history. After a restore, an epoch can repeat with other records. A mark never repeats.
/// </summary>
public interface IHistoryMarks
{
    /// <summary>Returns a mark from after some epochs began. Only the first call for an epoch reads the metadata.</summary>
    /// <param name="seen">Epochs that this server has seen.</param>
    /// <param name="known">A mark of this history, or null. The result is never earlier. It is this mark while the metadata does not answer.</param>
    /// <param name="ct">Cancels the wait.</param>
    ValueTask<string?> MarkAsync(IReadOnlyList<(TopicPartition Partition, long Epoch)> seen, string? known, CancellationToken ct);

    /// <summary>Whether a mark is from a history that this cluster has lost.</summary>
    /// <exception cref="BrokerException">The metadata is needed, and does not answer.</exception>
    ValueTask<bool> IsLostAsync(string mark, CancellationToken ct);
}
