using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Remote;

/// <summary>A batch in a <see cref="ForwardLane"/>, until its client has an answer.</summary>
internal sealed class Forwarded
{
    public Forwarded(in AppendRequest request)
    {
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

    /// <summary>Prefers an earlier unknown outcome to a retriable refusal, because the earlier attempt may have stored the batch.</summary>
    public AppendResult Outcome(in AppendResult result) => Unknown is { } unknown && result.Error.IsRetriable() ? unknown : result;
}
