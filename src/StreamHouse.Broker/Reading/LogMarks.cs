using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reading;

/// <summary>The marks of a log at one moment, and what a fetch may read between them.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Epoch">The leader's epoch.</param>
/// <param name="Start">First readable offset.</param>
/// <param name="HighWatermark">End of the records that readers see.</param>
/// <param name="End">The next offset to assign. For a followed partition: the end of the acknowledged records.</param>
internal readonly record struct LogMarks(TopicPartition Partition, long Epoch, long Start, long HighWatermark, long End)
{
    /// <summary>See <see cref="PartitionStatus.FirstOpenOffset"/>.</summary>
    public long? FirstOpen { get; init; }

    /// <summary>See <see cref="PartitionStatus.AbortedEndOffset"/>.</summary>
    public long AbortedEnd { get; init; }

    /// <summary>See <see cref="PartitionStatus.LastStableOffset"/>.</summary>
    public long Stable => Math.Max(Start, FirstOpen ?? HighWatermark);

    /// <summary>The marks that a leader has reported.</summary>
    public static LogMarks Of(PartitionStatus status) =>
        new(status.Partition, status.LeaderEpoch, status.LogStartOffset, status.HighWatermark, status.LogEndOffset)
        {
            FirstOpen = status.FirstOpenOffset,
            AbortedEnd = status.AbortedEndOffset,
        };

    /// <summary>Checks whether a fetch can be served. Returns the reason if not.</summary>
    public (BrokerErrorCode Error, string? Message) Check(in FetchPartition request)
    {
        if (request.LeaderEpoch >= 0 && request.LeaderEpoch != Epoch)
        {
            return request.LeaderEpoch < Epoch
                ? (BrokerErrorCode.FencedLeaderEpoch,
                    $"Leader epoch {request.LeaderEpoch} has ended; the current one is {Epoch}. Refresh the metadata.")
                : (BrokerErrorCode.UnknownLeaderEpoch,
                    $"Leader epoch {request.LeaderEpoch} is unknown here; the current one is {Epoch}. Retry later.");
        }
        return request.Offset < Start || request.Offset > End
            ? (BrokerErrorCode.OffsetOutOfRange,
                $"Offset {request.Offset} is not in the log, which contains {Start} to {HighWatermark} (exclusive). Seek to one of its ends.")
            : (BrokerErrorCode.None, null);
    }

    /// <summary>Creates an answer without records.</summary>
    public PartitionFetch Answer(
        BrokerErrorCode error, string? message, FetchHold? hold = null, bool mayPass = false, IsolationLevel isolation = default) => new()
    {
        MayPass = mayPass,
        Hold = hold,
        Partition = Partition,
        Error = error,
        Message = message,
        HighWatermark = HighWatermark,
        LastStableOffset = Stable,
        ReadEnd = isolation == IsolationLevel.ReadCommitted ? Stable : long.MaxValue,
        LogEndOffset = End,
        LogStartOffset = Start,
        LeaderEpoch = Epoch,
    };
}
