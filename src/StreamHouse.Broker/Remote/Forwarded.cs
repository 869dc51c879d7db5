using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Remote;

/// <summary>A batch in a <see cref="ForwardLane"/>, until its client has an answer.</summary>
internal sealed class Forwarded : IAppendTiming
{
    private readonly Forwarder _forwarder;
    private readonly long _arrivedAt;
    private long _acknowledgedAt;
    private (long Offset, int Records, AckDurability Durability) _acknowledged;
    private bool _isCounted;

    public Forwarded(in AppendRequest request, Forwarder forwarder)
    {
        (_forwarder, _arrivedAt) = (forwarder, forwarder.Clock.GetTimestamp());
        Request = request;
        Place = new LinkedListNode<Forwarded>(this);
    }

    public AppendRequest Request { get; }

    public LinkedListNode<Forwarded> Place { get; }

    public Task<PeerAnswer> Sent { get; set; } = null!;

    public AppendResult? Refusal { get; set; }

    /// <summary>The result of an attempt whose response was lost. If it is set, the batch may be stored.</summary>
    public AppendResult? Unknown { get; set; }

    public TaskCompletionSource<AppendResult> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>How long this process took to store the batch in a shared object, in microseconds.</summary>
    public long SharedUpload { get; set; }

    /// <summary>The upload and the commit are partly the leader's. All other time counts as the queue, with the way to the leader and back.</summary>
    public AppendSteps Steps
    {
        get
        {
            AppendSteps leader = Sent.IsCompletedSuccessfully ? Sent.Result.LeaderSteps : default;
            AppendSteps known = new(0, 0, SharedUpload + leader.Upload, leader.Commit, 0);
            return known with { Queue = Math.Max(0, ActivityLedger.Microseconds(_forwarder.Clock, _arrivedAt, _acknowledgedAt) - known.Total) };
        }
    }

    /// <summary>Answers the client.</summary>
    public void Complete(in AppendResult result)
    {
        (_acknowledgedAt, _acknowledged) = (_forwarder.Clock.GetTimestamp(), (result.BaseOffset, result.RecordCount, result.Durability));
        Answer.TrySetResult(result with { Timing = result.Error == BrokerErrorCode.None ? this : null });
    }

    public void Answered()
    {
        if (!Interlocked.Exchange(ref _isCounted, true))
        {
            long now = _forwarder.Clock.GetTimestamp();
            _forwarder.Activity.CountAnswered(new TimedAppend(
                Request.Partition, _acknowledged.Offset, _acknowledged.Records, Request.Batch.Length, _acknowledged.Durability,
                Steps with { Answer = ActivityLedger.Microseconds(_forwarder.Clock, _acknowledgedAt, now) }, now));
        }
    }

    /// <summary>Prefers an earlier unknown outcome to a retriable refusal, because the earlier attempt may have stored the batch.</summary>
    public AppendResult Outcome(in AppendResult result) => Unknown is { } unknown && result.Error.IsRetriable() ? unknown : result;
}
