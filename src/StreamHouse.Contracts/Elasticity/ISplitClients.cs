using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Elasticity;

/// <summary>Learns what a front end has seen of clients whose rights it has checked, so that a split keeps the order of their keys.</summary>
public interface ISplitClients
{
    /// <summary>Reports that the caller has refused a batch for a split topic, so that the split waits for the retry. It never fails.</summary>
    /// <param name="parent">The batch's partition.</param>
    /// <param name="producerId">Its producer, or -1 if that is not idempotent.</param>
    /// <param name="isPassedOn">Whether the retry goes to <see cref="ISplits.AppendLateAsync"/>.</param>
    Task AwaitRetryAsync(TopicPartition parent, long producerId, bool isPassedOn);

    /// <summary>Reports where a client begins to read a partition. A group that begins beyond a split offset needs no commit there.</summary>
    void NoteStart(TopicPartition partition, string clientId, long offset);
}
